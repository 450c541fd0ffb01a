import CorbelAPI

/// Follows the trace of a run for the situations that its script names.
struct ScriptProgress: Sendable {
    static let invariant = "the run goes as its script expects"

    /// The entries whose situations have not arisen yet.
    private(set) var pending: [Script.Entry] = []
    private var expected: [Situation] = []
    private var forbidden: [Situation] = []
    /// When the last event that has been scheduled is due.
    var lastEvent = SimulatedWorld.start

    init() {}

    init(of script: Script, at start: Timestamp) {
        pending = script.entries.filter { $0.situation != nil }
        (expected, forbidden) = (script.expected, script.forbidden)
        lastEvent = start + script.end
    }

    var readsTrace: Bool { !(pending.isEmpty && expected.isEmpty && forbidden.isEmpty) }

    /// Reads a line of the trace, and returns the entries whose situations have arisen with it.
    mutating func read(_ line: String) -> [Script.Entry] {
        for index in expected.indices { expected[index].read(line) }
        for index in forbidden.indices { forbidden[index].read(line) }
        for index in pending.indices { pending[index].situation?.read(line) }
        defer { pending.removeAll { $0.situation?.hasArisen == true } }
        return pending.filter { $0.situation?.hasArisen == true }
    }

    /// What has not gone as the script says, so far.
    var failures: [String] {
        (pending.compactMap(\.situation) + expected).compactMap(\.shortfall)
            + forbidden.filter(\.hasArisen).map { "\"\($0)\" has happened" }
    }
}
