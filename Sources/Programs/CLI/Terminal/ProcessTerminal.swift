import Glibc
import Synchronization

/// The standard streams of this process.
struct ProcessTerminal: Terminal {
    private static let firstFailure = Mutex<String?>(nil)
    private static let isReaderGone = Mutex(false)

    var writeFailure: String? { Self.firstFailure.withLock { $0 } }

    var hasLostReader: Bool { Self.isReaderGone.withLock { $0 } }

    var isLive: Bool { isatty(STDERR_FILENO) == 1 }

    var canAsk: Bool { isLive && isatty(STDIN_FILENO) == 1 }

    var columns: Int {
        var size = winsize()
        let isKnown = ioctl(STDERR_FILENO, UInt(TIOCGWINSZ), &size) == 0
        return isKnown && size.ws_col > 0 ? Int(size.ws_col) : 80
    }

    func write(_ text: String, to stream: TerminalStream) {
        write(text, to: stream == .results ? STDOUT_FILENO : STDERR_FILENO)
    }

    func readInput(limit: Int) async throws -> [UInt8] {
        var content: [UInt8] = []
        while true {
            let piece = try await Self.readPiece()
            if piece.isEmpty { return content }
            content += piece
            if content.count > limit { throw CommandFailure("standard input is longer than \(limit) bytes") }
        }
    }

    /// A terminal delivers one line at a time.
    func readLine() async throws -> String { String(decoding: try await Self.readPiece(), as: UTF8.self) }

    /// Returns what has arrived on standard input; empty at its end.
    private static func readPiece() async throws -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            guard try await isInputReady() else { continue }
            let count = read(STDIN_FILENO, &buffer, buffer.count)
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            guard count >= 0 else { throw CommandFailure("standard input cannot be read") }
            return Array(buffer[..<count])
        }
    }

    /// Polls for input with a short timeout, so that Ctrl-C also ends a command that is waiting for it.
    private static func isInputReady() async throws -> Bool {
        try Task.checkCancellation()
        await Task.yield()
        var input = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        return poll(&input, 1, 50) != 0
    }

    private func write(_ text: String, to descriptor: Int32) {
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let written = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if written > 0 {
                rest = rest.dropFirst(written)
                continue
            }
            switch written < 0 ? errno : EIO {
            case EINTR: continue
            case EAGAIN:
                // Another program has made the terminal non-blocking.
                var output = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&output, 1, -1)
            case EPIPE:
                // A reader that has closed the stream, such as `head`, needs no more.
                if descriptor == STDOUT_FILENO { Self.isReaderGone.withLock { $0 = true } }
                return
            case let reason:
                guard descriptor == STDOUT_FILENO else { return }
                return Self.firstFailure.withLock { $0 = $0 ?? String(cString: strerror(reason)) }
            }
        }
    }
}
