import Effects
import Glibc
import HubSync

/// Connects this process's terminal to a remote shell, as ssh does: keys and output pass unchanged.
enum RawTerminal {
    /// Ctrl-D.
    private static let endOfFile: UInt8 = 4

    /// Returns when the shell has ended.
    static func attach(to shell: ByteConnection, time: any TimeSource) async throws {
        var original = termios()
        let isTerminal = tcgetattr(STDIN_FILENO, &original) == 0
        var raw = original
        cfmakeraw(&raw)
        if isTerminal { _ = tcsetattr(STDIN_FILENO, TCSANOW, &raw) }
        defer { if isTerminal { _ = tcsetattr(STDIN_FILENO, TCSADRAIN, &original) } }

        try await runTogether([
            { for try await chunk in shell.received { ProcessTerminal().write(chunk, to: STDOUT_FILENO) } },
            {
                try await type(into: shell)
                // Input that is no terminal has ended. Each program that reads it needs an end of file of its own.
                try await shell.sendAll(TerminalInput.keys([UInt8(ascii: "\n")]).frame)
                while true {
                    try await shell.sendAll(TerminalInput.keys([endOfFile]).frame)
                    try await time.sleep(for: .milliseconds(500))
                }
            },
        ])
    }

    /// Sends keys, and each new size of the window, until standard input ends.
    private static func type(into shell: ByteConnection) async throws {
        var sent: TerminalInput?
        while true {
            var size = winsize()
            if ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0,
                case let resize = TerminalInput.resize(columns: Int(size.ws_col), rows: Int(size.ws_row)),
                resize != sent
            {
                try await shell.sendAll(resize.frame)
                sent = resize
            }
            guard try await ProcessTerminal.isInputReady() else { continue }
            let keys = try await ProcessTerminal.readChunk(limit: 32 << 10)
            guard !keys.isEmpty, try await shell.sendAll(TerminalInput.keys(keys).frame) else { return }
        }
    }
}
