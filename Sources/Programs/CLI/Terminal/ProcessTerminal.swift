import CorbelAPI
import Glibc
import Reports
import Synchronization

/// The standard streams of this process.
struct ProcessTerminal: Terminal {
    private static let firstFailure = Mutex<String?>(nil)
    private static let hasBrokenPipe = Mutex(false)

    var writeFailure: String? { Self.firstFailure.withLock { $0 } }

    var isOutputClosed: Bool { Self.hasBrokenPipe.withLock { $0 } }

    var isTTY: Bool { isatty(STDERR_FILENO) == 1 }

    var isInteractive: Bool { isatty(STDIN_FILENO) == 1 }

    var columns: Int {
        var size = winsize()
        let isKnown = ioctl(STDERR_FILENO, UInt(TIOCGWINSZ), &size) == 0
        return isKnown && size.ws_col > 0 ? Int(size.ws_col) : 80
    }

    func write(_ text: String, to stream: TerminalStream) {
        write(Array(text.utf8), to: stream == .results ? STDOUT_FILENO : STDERR_FILENO)
    }

    func readInput(limit: Int) async throws -> [UInt8] {
        var content: [UInt8] = []
        while true {
            let chunk = try await Self.readChunk()
            if chunk.isEmpty { return content }
            content += chunk
            if content.count > limit { throw UserFacingError("standard input is longer than \(limit) bytes") }
        }
    }

    /// A terminal delivers one line at a time.
    func readLine() async throws -> String { String(repairing: try await Self.readChunk()) }

    func readSecret(after prompt: String) async throws -> String {
        var original = termios()
        guard tcgetattr(STDIN_FILENO, &original) == 0 else { throw UserFacingError("standard input is not a terminal") }
        var hidden = original
        hidden.c_lflag = hidden.c_lflag & ~tcflag_t(ECHO) | tcflag_t(ECHONL)
        _ = tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden)
        // Ctrl-C cancels the task, so this runs then too.
        defer { _ = tcsetattr(STDIN_FILENO, TCSANOW, &original) }
        writeProgress(prompt)
        return try await readLine()
    }

    /// Returns what has arrived on standard input; empty at its end.
    static func readChunk(limit: Int = 64 << 10) async throws -> [UInt8] {
        var buffer = [UInt8](repeating: 0, count: limit)
        while true {
            guard try await isInputReady() else { continue }
            let count = read(STDIN_FILENO, &buffer, buffer.count)
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            guard count >= 0 else { throw UserFacingError("standard input cannot be read") }
            return Array(buffer[..<count])
        }
    }

    /// Polls for input with a short timeout, so that Ctrl-C also ends a command that is waiting for it.
    static func isInputReady() async throws -> Bool {
        try Task.checkCancellation()
        await Task.yield()
        var input = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        return poll(&input, 1, 50) != 0
    }

    func write(_ bytes: [UInt8], to descriptor: Int32) {
        var remaining = bytes[...]
        while !remaining.isEmpty {
            let written = remaining.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if written > 0 {
                remaining = remaining.dropFirst(written)
                continue
            }
            switch written < 0 ? errno : EIO {
            case EINTR: continue
            case EAGAIN:
                // Another program has made the terminal non-blocking.
                var output = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = poll(&output, 1, -1)
            case EPIPE:
                // Not an error: readers such as `head` close the pipe early.
                if descriptor == STDOUT_FILENO { Self.hasBrokenPipe.withLock { $0 = true } }
                return
            case let reason:
                guard descriptor == STDOUT_FILENO else { return }
                return Self.firstFailure.withLock { $0 = $0 ?? String(cString: strerror(reason)) }
            }
        }
    }
}
