public import Effects
import Glibc
import SystemPackage

/// A pseudo-terminal of this machine.
public final class LinuxPseudoTerminal: PseudoTerminal {
    // From asm-generic/ioctls.h, whose macros Swift does not import.
    private static let unlockRequest: UInt = 0x4004_5431
    private static let numberRequest: UInt = 0x8004_5430
    /// How long one wait blocks a thread, in milliseconds.
    private static let pollTimeout: Int32 = 100

    public let path: String
    private let controller: Int32
    /// Kept open, since the controller reports a hangup while no program has the device open.
    private let device: Int32

    public init() throws {
        (controller, device, path) = try EffectError.mapping("open", "/dev/ptmx") {
            let controller = try Errno.check { open("/dev/ptmx", O_RDWR | O_NOCTTY | O_CLOEXEC | O_NONBLOCK) }
            do {
                var (lock, number) = (Int32(0), Int32(0))
                try Errno.check { ioctl(controller, Self.unlockRequest, &lock) }
                try Errno.check { ioctl(controller, Self.numberRequest, &number) }
                let path = "/dev/pts/\(number)"
                return (controller, try Errno.check { open(path, O_RDWR | O_NOCTTY | O_CLOEXEC) }, path)
            } catch {
                close(controller)
                throw error
            }
        }
    }

    deinit {
        close(device)
        close(controller)
    }

    public func read() async throws -> [UInt8] {
        guard try await isReady(for: POLLIN) else { return [] }
        var buffer = [UInt8](repeating: 0, count: 32 << 10)
        var count = 0
        // The kernel passes on 4 KiB at a time, and each chunk costs a round trip to the hub.
        while count < buffer.count {
            let received = buffer[count...].withUnsafeMutableBytes { Glibc.read(controller, $0.baseAddress, $0.count) }
            guard received > 0 else { break }
            count += received
        }
        return Array(buffer[..<count])
    }

    public func write(_ bytes: [UInt8]) async throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            guard try await isReady(for: POLLOUT) else { continue }
            let written = rest.withUnsafeBytes { Glibc.write(controller, $0.baseAddress, $0.count) }
            guard written >= 0 || errno == EAGAIN else { throw EffectError(.ioError, "cannot write to \(path)") }
            rest = rest.dropFirst(max(written, 0))
        }
    }

    public func resize(columns: Int, rows: Int) {
        var size = winsize(
            ws_row: UInt16(clamping: rows), ws_col: UInt16(clamping: columns), ws_xpixel: 0, ws_ypixel: 0)
        _ = ioctl(controller, UInt(TIOCSWINSZ), &size)
    }

    private func isReady(for event: Int32) async throws -> Bool {
        try Task.checkCancellation()
        return try await BlockingWork.run { [self] in
            var request = pollfd(fd: controller, events: Int16(event), revents: 0)
            return poll(&request, 1, Self.pollTimeout) > 0
        }
    }
}
