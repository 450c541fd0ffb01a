import Synchronization

@testable import CLI

/// A terminal that records its output.
final class RecordingTerminal: Terminal {
    private struct Written {
        var results = ""
        var progress = ""
    }

    let isLive: Bool
    let canAsk: Bool
    let columns = 80
    private let input: String
    private let losesReader: Bool
    private let written = Mutex(Written())

    /// - Parameters:
    ///   - input: The answer to a question if the terminal can ask, and otherwise standard input.
    ///   - losesReader: Whether the reader of the results leaves after the first ones.
    init(input: String = "", isLive: Bool = false, canAsk: Bool = false, losesReader: Bool = false) {
        self.input = input
        self.losesReader = losesReader
        self.isLive = isLive
        self.canAsk = canAsk
    }

    var hasLostReader: Bool { losesReader && !results.isEmpty }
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
