import CorbelAPI
import ResourceStore

extension StoreCheck {
    private static let clients = 8
    private static let rounds = 60

    /// Eight clients write four objects concurrently, and each of them resumes a watch again and again. The history
    /// that results must pass the ``HistoryChecker``. Some requests and some responses are lost.
    ///
    /// A seed determines the operations of each client, but not how they interleave. The store keeps only a few
    /// events in memory, so some watches resume from its history.
    public static let histories = StoreCheck(
        "the responses to concurrent clients are linearizable", limits: WatchLimits(tailEvents: 20)
    ) { store in
        let recorder = HistoryRecorder()
        let start = try await store.currentRevision()
        var watches = try await withThrowingTaskGroup(of: History.Watch.self) { group in
            for number in 0..<clients {
                group.addTask {
                    var client = HistoryClient(number: number, store: store, recorder: recorder, start: start)
                    for _ in 0..<rounds { try await client.act() }
                    return client.watch
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        for index in watches.indices { try await watches[index].advance(in: store) }
        try HistoryChecker(History(recorder.operations, watches: watches)).check()
    }
}

extension History.Watch {
    /// Resumes the watch after the last event that was seen, and follows it to the current revision.
    fileprivate mutating func advance(in store: any ResourceStore) async throws {
        let present = try await store.currentRevision()
        var reader = WatchReader(try await store.watch(prefix, after: events.last?.revision ?? after))
        events += try await reader.events(through: present)
        through = max(present, events.last?.revision ?? present)
    }
}

/// A client that relies on what it saw last, however stale that is.
private struct HistoryClient {
    private static let keys = (0..<4).map { key("shared/\($0)") }
    private static let watched = [root, key("shared/"), keys[0], keys[1]]

    let number: Int
    let store: any ResourceStore
    let recorder: HistoryRecorder
    private var rng: SeededGenerator
    private var known: [StoreKey: StoreRevision] = [:]
    private var puts = 0
    private(set) var watch: History.Watch

    init(number: Int, store: any ResourceStore, recorder: HistoryRecorder, start: StoreRevision) {
        self.number = number
        self.store = store
        self.recorder = recorder
        rng = SeededGenerator(seed: UInt64(number))
        watch = History.Watch(Self.watched[number % Self.watched.count], after: start, through: start)
    }

    /// Writes a random key, usually after reading it, and occasionally resumes the watch.
    mutating func act() async throws {
        let key = Self.keys[Int.random(in: Self.keys.indices, using: &rng)]
        if Int.random(in: 0..<4, using: &rng) > 0 { try await get(key) }
        // Let other clients write between this read and the next write.
        await Task.yield()
        switch Int.random(in: 0..<6, using: &rng) {
        case 0: break
        case 1: if let revision = known[key] { try await delete(key, revision) }
        default: try await put(key)
        }
        if Int.random(in: 0..<8, using: &rng) == 0 { try await watch.advance(in: store) }
        await Task.yield()
    }

    private mutating func get(_ key: StoreKey) async throws {
        let start = recorder.start()
        let entry = try await store.get(key)
        recorder.end(key, .get(entry), since: start)
        known[key] = entry?.revision
    }

    private mutating func put(_ key: StoreKey) async throws {
        puts += 1
        let value = bytes("\(number).\(puts)")
        let expectation = known[key].map { StoreExpectation.revision($0) } ?? .absent
        let lossRoll = Int.random(in: 0..<16, using: &rng)
        let start = recorder.start()
        let outcome = try await send(lossRoll) { try await store.put(key, value, expecting: expectation) }
        recorder.end(key, .put(value, expectation, outcome), since: start)
        learn(key, outcome, isDeletion: false)
    }

    private mutating func delete(_ key: StoreKey, _ revision: StoreRevision) async throws {
        let lossRoll = Int.random(in: 0..<16, using: &rng)
        let start = recorder.start()
        let outcome = try await send(lossRoll) { try await store.delete(key, expecting: revision) }
        recorder.end(key, .delete(revision, outcome), since: start)
        learn(key, outcome, isDeletion: true)
    }

    /// Sends a write. One request in sixteen is lost on the way, and so is one response in sixteen.
    private func send(_ lossRoll: Int, _ write: () async throws -> StoreOutcome) async throws -> StoreOutcome? {
        if lossRoll == 0 { return nil }
        let outcome = try await write()
        return lossRoll == 1 ? nil : outcome
    }

    private mutating func learn(_ key: StoreKey, _ outcome: StoreOutcome?, isDeletion: Bool) {
        switch outcome {
        case .committed(let revision)?: known[key] = isDeletion ? nil : revision
        case .mismatch(let current)?: known[key] = current?.revision
        case nil: break
        }
    }
}
