/// The input and output of a command: results go to standard output, progress to standard error.
protocol Terminal: Sendable {
    /// Whether standard error is a TTY.
    var isTTY: Bool { get }
    /// Whether standard input and standard error are TTYs, so that the user can be prompted.
    var isInteractive: Bool { get }
    /// The width of the terminal.
    var columns: Int { get }
    /// Why some of the results could not be written, such as a full disk; `nil` if nothing is missing.
    var writeFailure: String? { get }
    /// Whether the reader of standard output, such as `head`, has closed it.
    var isOutputClosed: Bool { get }

    /// Writes text unchanged, including control sequences. Use ``writeResult(_:)`` or ``writeProgress(_:)`` instead.
    func write(_ text: String, to stream: TerminalStream)

    /// Reads a line that the user types at the terminal.
    func readLine() async throws -> String

    /// Writes a prompt, and reads a line that the terminal does not display.
    func readSecret(after prompt: String) async throws -> String

    /// Reads all of standard input.
    ///
    /// - Throws: ``UserFacingError`` if it has more than `limit` bytes.
    func readInput(limit: Int) async throws -> [UInt8]
}

enum TerminalStream: Sendable {
    case results, progress
}

extension Terminal {
    var writeFailure: String? { nil }
    var isOutputClosed: Bool { false }

    func readSecret(after prompt: String) async throws -> String {
        writeProgress(prompt)
        return try await readLine()
    }

    func writeResult(_ text: String) { write(TerminalText.visible(text), to: .results) }
    func writeProgress(_ text: String) { write(TerminalText.visible(text), to: .progress) }
}
