import Synchronization

@testable import CLI

/// A terminal that records its output.
final class RecordingTerminal: Terminal {
    private struct Written {
        var results = ""
        var progress = ""
    }

    let isTTY: Bool
    let isInteractive: Bool
    let columns = 80
    private let input: String
    private let closesOutput: Bool
    private let written = Mutex(Written())

    /// - Parameters:
    ///   - input: Standard input, which is also the reply to a prompt.
    ///   - closesOutput: Whether standard output is closed after the first write.
    init(input: String = "", isTTY: Bool = false, isInteractive: Bool = false, closesOutput: Bool = false) {
        self.input = input
        self.closesOutput = closesOutput
        self.isTTY = isTTY
        self.isInteractive = isInteractive
    }

    var isOutputClosed: Bool { closesOutput && !results.isEmpty }
    var results: String { written.withLock { $0.results } }
    var progress: String { written.withLock { $0.progress } }

    func write(_ text: String, to stream: TerminalStream) {
        written.withLock { written in
            switch stream {
            case .results: written.results += text
            case .progress: written.progress += text
            }
        }
    }
    func readLine() async throws -> String { input }
    func readInput(limit: Int) async throws -> [UInt8] { Array(input.utf8) }
}
