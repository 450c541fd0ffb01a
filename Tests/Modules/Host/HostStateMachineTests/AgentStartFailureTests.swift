import CorbelAPI
import HostStateMachine
import Testing

@Suite("A machine whose agent cannot start")
struct AgentStartFailureTests {
    struct Row: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var restarts: Bool
        var minutes = 10
        var booted: Slot? = .b
        var first: Slot? = .b
        var journal: [JournalEntry] = []
        var isGood = false
    }

    private static let trial = JournalEntry.progress(
        TaskProgress(
            task: CrashWorld.task(), step: .rebooting, previous: CrashWorld.old, newSlot: .b, bootID: "boot-1"))

    /// In every row that has boot variables, slot A is committed.
    private static let rows = [
        Row(testDescription: "on trial", restarts: true),
        Row(testDescription: "on trial, soon after the boot", restarts: false, minutes: 9),
        Row(testDescription: "on trial, after the task's short timeout", restarts: true, minutes: 1, journal: [trial]),
        Row(testDescription: "on trial, slot unknown", restarts: true, booted: nil),
        Row(testDescription: "committed", restarts: false, booted: .a, first: .a),
        Row(
            testDescription: "good, after a fallback from the committed one", restarts: false, first: .a, isGood: true),
        Row(testDescription: "rolled back from a trial", restarts: false, booted: .a),
        Row(testDescription: "committed, slot unknown", restarts: false, booted: nil, first: .a),
        Row(
            testDescription: "unreadable boot variables, on trial according to the journal", restarts: true, first: nil,
            journal: [trial]),
        Row(
            testDescription: "unreadable boot variables, rolled back according to the journal", restarts: false,
            booted: .a, first: nil, journal: [trial]),
        Row(
            testDescription: "unreadable boot variables, committed according to the journal", restarts: false,
            first: nil,
            journal: [.committed(.b)]),
        Row(testDescription: "nothing is known", restarts: false, booted: nil, first: nil),
    ]

    @Test("The machine restarts only if that ends a trial", arguments: rows)
    func rebootsOnlyToEndTrial(_ row: Row) {
        var blocks = BootBlocks(first: [], second: [])
        if let first = row.first {
            var variables = BootVariables(committed: .a)
            variables.first = first
            variables.b.isSuccessful = row.isGood
            blocks.apply(blocks.write(variables))
        }
        let failure = AgentStartFailure(
            uptime: .seconds(row.minutes * 60), booted: row.booted, bootBlocks: blocks,
            journal: HostJournal.encode(row.journal))
        #expect(failure.restartsMachine == row.restarts)
    }
}
