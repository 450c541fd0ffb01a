import CorbelAPI
import HostStateMachine
import Testing

@Suite("Journal")
struct JournalTests {
    private static let progress: TaskProgress = {
        var progress = TaskProgress(
            task: CrashWorld.task(parameters: TaskParameters { $0.member = "m" }), step: .validating,
            previous: CrashWorld.old, newSlot: .b,
            bootID: "x")
        progress.clock = ValidationClock(bootID: "x", uptime: .milliseconds(1500))
        progress.since = Timestamp(seconds: 5)
        progress.cause = .cluster
        progress.reason = .notHealthy
        progress.message = "because\nof this"
        progress.cannotBeUndone = ["one"]
        progress.result = SnapshotResult(json: ["k": 1])
        progress.boots = 2
        return progress
    }()

    private static let entries: [JournalEntry] = [
        .fencingToken(FencingToken(epoch: 3, leaseTransitions: 4)), .running(CrashWorld.old), .committed(.b),
        .failedImage(digest: "x"), .failedImage(digest: "y"), .clearedImage(digest: "x"),
        .finished(HostTaskStatus(id: "t0", phase: .reverted, cause: .host)), .progress(progress),
    ]

    @Test("Every entry survives encoding and decoding")
    func roundTrip() {
        let replay = HostJournal.replay(HostJournal.encode(Self.entries))
        #expect(replay.damage == nil && replay.entries == Self.entries.count)
        #expect(replay.record.current == Self.progress)
        #expect(replay.record.failedImages == ["y"])
        #expect(replay.record.committed == .b)
        #expect(replay.record.fencingToken == FencingToken(epoch: 3, leaseTransitions: 4))
        #expect(replay.record.finished.map(\.id) == ["t0"])
        #expect(replay.record.running == CrashWorld.old)
    }

    private static let left = JournalEntry.leftCluster(HostTaskStatus(id: "reset-1", phase: .done))

    @Test("A compacted journal has the same content", arguments: [[], [left]])
    func compactionKeepsContent(more: [JournalEntry]) {
        let record = HostJournal.replay(HostJournal.encode(Self.entries + more)).record
        #expect(HostJournal.replay(HostJournal.encode(record.entries)).record == record)
    }

    @Test("A host that has left its cluster keeps its slots and failed images, but nothing from the cluster")
    func resetClearsClusterState() {
        let record = HostJournal.replay(HostJournal.encode(Self.entries + [Self.left])).record
        #expect(record.current == nil && record.running == nil && record.fencingToken == FencingToken())
        #expect(record.finished.map(\.id) == ["reset-1"])
        #expect(record.failedImages == ["y"] && record.committed == .b)
    }

    @Test("A torn last line is dropped, wherever it tears")
    func dropsTornLastLine() {
        let whole = HostJournal.encode(Array(Self.entries.dropLast()))
        let last = HostJournal.encode([Self.progress].map(JournalEntry.progress))
        for length in 1..<last.count {
            let replay = HostJournal.replay(whole + last.prefix(length))
            #expect(replay.damage == .tornTail && replay.record.current == nil, "torn at \(length)")
        }
    }

    @Test("A damaged line is skipped and reported, and the others are kept")
    func skipsDamagedLine() {
        var bytes = HostJournal.encode(Self.entries)
        bytes[20] ^= 1
        let replay = HostJournal.replay(bytes)
        #expect(replay.damage == .lines(1))
        #expect(replay.record.fencingToken == FencingToken() && replay.record.current == Self.progress)
    }

    @Test("A long wait does not grow the journal without limit")
    func compactsDuringLongWait() {
        var world = CrashWorld(.clusterFails, task: CrashWorld.task(validateLimit: .seconds(1_000_000)))
        world.boot()
        // A checkpoint is due every third round.
        world.run(rounds: 6 * HostJournal.compactionLimit)
        let replay = HostJournal.replay(world.journal)
        #expect(replay.damage == nil && replay.entries < HostJournal.compactionLimit + 50, "\(replay.entries) entries")
        #expect(replay.record.current?.step == .validating && replay.record.running == CrashWorld.old)
        #expect(world.performed.contains("rewriteJournal"))
    }

    private static let reset = CrashWorld.task(.reset)

    @Test(
        "With any one line damaged, a host still knows what it runs, or that it has left its cluster",
        arguments: [(CrashWorld.task(), CrashWorld.new), (reset, nil)])
    func runningStateSurvivesDamagedLine(task: HostTask, running: HostState?) {
        var world = CrashWorld(.good, task: task)
        world.boot()
        world.run()
        let lines = world.journal.split(separator: UInt8(ascii: "\n"))
        #expect(lines.count > 3 && world.status?.phase == .done)
        for damaged in lines.indices {
            var rest = lines
            rest[damaged] = [0]
            let record = HostJournal.replay(rest.flatMap { $0 + [UInt8(ascii: "\n")] }).record
            #expect(record.running == running, "without \(String(decoding: lines[damaged], as: UTF8.self))")
            #expect(running != nil || record.fencingToken == FencingToken())
        }
    }

    @Test("With any line break damaged, a host still knows that an image has failed on it")
    func failedImageSurvivesDamagedLine() {
        var world = CrashWorld(.panics)
        #expect(run(&world)?.phase == .reverted)
        let lines = world.journal.split(separator: UInt8(ascii: "\n"))
        for damaged in lines.indices.dropLast() {
            var rest = lines
            // Two lines that become one are both lost.
            rest.removeSubrange(damaged...damaged + 1)
            let record = HostJournal.replay(rest.flatMap { $0 + [UInt8(ascii: "\n")] }).record
            #expect(
                record.failedImages == [CrashWorld.newDigest],
                "without \(String(decoding: lines[damaged], as: UTF8.self))")
        }
    }

    @Test("With any line break of a compacted journal damaged, a host still knows what it runs and has finished")
    func compactedJournalSurvivesDamagedLine() {
        let record = HostJournal.replay(HostJournal.encode(Array(Self.entries.dropLast()))).record
        for damaged in record.entries.indices.dropLast() {
            var rest = record.entries
            // Two lines that become one are both lost.
            rest.removeSubrange(damaged...damaged + 1)
            let left = HostJournal.replay(HostJournal.encode(rest)).record
            #expect(left.running == record.running && left.finished == record.finished, "without line \(damaged)")
            #expect(left.failedImages == record.failedImages, "without line \(damaged)")
        }
    }

    @Test("Garbage counts as an empty journal", arguments: ["", "\n\n", "x", "00000000 {}\n", "no\njournal\nat all\n"])
    func garbageIsEmptyJournal(_ text: String) {
        #expect(HostJournal.replay(Array(text.utf8)).record == HostRecord())
    }

    @Test("An older fencing token does not replace a newer one, and the list of finished tasks is limited")
    func keepsHighestTokenAndLimitsFinishedTasks() {
        var entries: [JournalEntry] = [
            .fencingToken(FencingToken(epoch: 2, leaseTransitions: 0)),
            .fencingToken(FencingToken(epoch: 1, leaseTransitions: 9)),
        ]
        entries += (0..<40).map { .finished(HostTaskStatus(id: "t\($0)", phase: .done)) }
        let record = HostJournal.replay(HostJournal.encode(entries)).record
        #expect(record.fencingToken == FencingToken(epoch: 2, leaseTransitions: 0))
        #expect(record.finished.count == HostRecord.finishedLimit && record.finished.last?.id == "t39")
    }
}
