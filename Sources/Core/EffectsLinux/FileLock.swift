import APICore
import Effects
import Glibc
import SystemPackage

/// Restricts a directory to one process at a time, with `flock(2)` on a file in it.
///
/// The kernel releases the lock when the process ends, however it ends. The file stays, and means nothing by itself.
/// Two owners in one process exclude each other as well.
public struct FileLock: Sendable {
    /// A lock that is held until the last reference to it is gone.
    public final class Held: Sendable {
        private let descriptor: FileDescriptor

        fileprivate init(_ descriptor: FileDescriptor) { self.descriptor = descriptor }

        /// Unlocks the file before closing it: a child that is being started has a copy of the descriptor until it
        /// calls `exec`, and closing ours alone would leave the lock with it.
        deinit {
            _ = flock(descriptor.rawValue, LOCK_UN)
            _ = Glibc.close(descriptor.rawValue)
        }
    }

    private let directory: String
    private let path: String

    /// - Parameter name: The name of the file. Locks on different files of a directory are independent.
    public init(directory: String, name: String = "lock") {
        self.directory = directory
        path = "\(directory)/\(name)"
    }

    /// Acquires the lock.
    ///
    /// Throws `busy` at once if another process holds it, with a message that names the directory and, if readable,
    /// the process. Throws `notFound` if the directory does not exist.
    public func acquire() throws -> Held { try EffectError.mapping("lock", directory) { Held(try openAndLock()) } }

    /// Runs `body` while this process holds the lock. Throws the errors of ``acquire()``, and those of `body`.
    public func hold<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> sending Value
    ) async throws -> sending Value {
        let held = try acquire()
        defer { withExtendedLifetime(held) {} }
        return try await body()
    }

    private func openAndLock() throws -> FileDescriptor {
        let descriptor = try FileDescriptor.open(
            FilePath(path), .readWrite, options: [.create, .noFollow, .closeOnExec], permissions: [.ownerReadWrite])
        do {
            try Errno.check { flock(descriptor.rawValue, LOCK_EX | LOCK_NB) }
        } catch {
            let holder = holder(of: descriptor)
            _ = Glibc.close(descriptor.rawValue)
            guard error as? Errno == .wouldBlock else { throw error }
            throw EffectError(.busy, "\(directory) is in use by \(holder)")
        }
        // Only the message above needs the PID. The agent of a host has to start even if the disk is full.
        try? descriptor.resize(to: 0)
        _ = try? descriptor.writeAll(toAbsoluteOffset: 0, Array("\(getpid())\n".utf8))
        return descriptor
    }

    private func holder(of descriptor: FileDescriptor) -> String {
        var buffer = [UInt8](repeating: 0, count: 32)
        let count = buffer.withUnsafeMutableBytes { pread(descriptor.rawValue, $0.baseAddress, $0.count, 0) }
        let text = String(repairing: buffer.prefix(max(count, 0)).prefix { $0 != UInt8(ascii: "\n") })
        return Int32(text).map { "process \($0)" } ?? "another process"
    }
}
