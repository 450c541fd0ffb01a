import Effects
import Glibc
import Synchronization
import SystemPackage

extension LinuxFiles {
    static func replace(_ path: AbsolutePath, with bytes: [UInt8], mode: UInt16) throws {
        let temporary = temporaryPath(for: path)
        do {
            try write(bytes, toNew: temporary.string, mode: mode)
            try Errno.check { Glibc.rename(temporary.string, path.string) }
        } catch {
            _ = unlink(temporary.string)
            throw error
        }
        try FileDescriptor.synchronize(directory: path.parent)
    }

    static func overwrite(_ path: AbsolutePath, with bytes: [UInt8]) throws {
        let descriptor = try FileDescriptor.open(path.string, .writeOnly, options: [.noFollow, .closeOnExec])
        try descriptor.closeAfter {
            let size = try descriptor.stat().size
            guard size >= bytes.count else {
                throw EffectError(.invalid, "cannot write \(bytes.count) bytes into \(path): it has only \(size) bytes")
            }
            try descriptor.writeAll(toAbsoluteOffset: 0, bytes)
            try descriptor.synchronize()
        }
    }

    static func extend(_ path: AbsolutePath, by bytes: [UInt8], mode: UInt16, isDurable: Bool) throws {
        let descriptor = try FileDescriptor.open(
            path.string, .writeOnly, options: [.append, .create, .noFollow, .closeOnExec],
            permissions: FilePermissions(rawValue: CInterop.Mode(mode)))
        try descriptor.closeAfter {
            let size = try descriptor.stat().size
            do {
                try descriptor.writeAll(bytes)
                if isDurable { try descriptor.synchronize() }
                if size == 0 { try FileDescriptor.synchronize(directory: path.parent) }
            } catch {
                // Cut off the partial bytes: a torn record in the middle of a journal would hide all later ones, and
                // callers retry after an error. If truncating fails too, the first error still says more.
                _ = ftruncate(descriptor.rawValue, off_t(size))
                throw error
            }
        }
    }

    static func synchronize(_ path: AbsolutePath) throws {
        do {
            let descriptor = try FileDescriptor.open(path.string, .writeOnly, options: [.noFollow, .closeOnExec])
            try descriptor.closeAfter { try descriptor.synchronize() }
        } catch Errno.noSuchFileOrDirectory {
            return
        }
    }

    static func move(_ path: AbsolutePath, to other: AbsolutePath) throws {
        let directory = path.parent
        guard other.parent == directory, other.isEntry else {
            throw EffectError(.invalid, "cannot rename \(path) to \(other): that is in another directory")
        }
        try Errno.check { Glibc.rename(path.string, other.string) }
        try FileDescriptor.synchronize(directory: directory)
    }

    static func makeDirectories(_ path: AbsolutePath, mode: UInt16) throws {
        if let stat = try status(at: path, followingLinks: true) {
            guard stat.type == .directory else {
                throw EffectError(.alreadyExists, "cannot create directory \(path): it is another kind of file")
            }
            return
        }
        let parent = path.parent
        try makeDirectories(parent, mode: mode)
        do {
            try Errno.check { mkdir(path.string, mode_t(mode)) }
            // The umask of the process may have cleared requested bits.
            try Errno.check { chmod(path.string, mode_t(mode)) }
        } catch Errno.fileExists {
            // Another process or task has created it meanwhile.
            return
        }
        try FileDescriptor.synchronize(directory: parent)
    }

    /// Creates an empty file that only its owner can read, unless there is a file already. A library that creates the
    /// file itself may let everyone read it.
    public static func createPrivateFile(_ path: String) throws {
        try EffectError.mapping("create", path) {
            do {
                try write([], toNew: path, mode: 0o600)
            } catch Errno.fileExists {
                // The file keeps its content.
                return
            }
        }
    }

    private static func write(_ bytes: [UInt8], toNew path: String, mode: UInt16) throws {
        let permissions = FilePermissions(rawValue: CInterop.Mode(mode))
        let descriptor = try FileDescriptor.open(
            path, .writeOnly, options: [.create, .exclusiveCreate, .noFollow, .closeOnExec], permissions: permissions)
        try descriptor.closeAfter {
            try Errno.check { fchmod(descriptor.rawValue, permissions.rawValue) }
            try descriptor.writeAll(bytes)
            try descriptor.synchronize()
        }
    }

    private static let temporaryCount = Atomic<UInt64>(0)

    /// Returns a path that no other writer uses, from the process ID and a counter. A leftover of a killed process
    /// with the same ID is removed.
    private static func temporaryPath(for path: AbsolutePath) -> AbsolutePath {
        let count = temporaryCount.wrappingAdd(1, ordering: .relaxed).newValue
        let temporary = AbsolutePath("\(path.parent)/.\(path.name).\(getpid())-\(count).tmp")
        _ = unlink(temporary.string)
        return temporary
    }
}
