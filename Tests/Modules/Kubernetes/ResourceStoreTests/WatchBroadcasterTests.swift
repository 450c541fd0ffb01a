import CorbelAPI
import ResourceStore
import TestSupport
import Testing

@Suite("WatchBroadcaster", .timeLimit(.minutes(10)))
struct WatchBroadcasterTests {
    private let noHistory: StoreHistoryReader = { _, _ in throw StatusError.revisionTooOld() }

    private func put(_ revision: Int64, _ key: StoreKey = "/a", bytes: Int = 1) -> StoreEvent {
        .put(StoreEntry(key, [UInt8](repeating: 0, count: bytes), StoreRevision(revision)), previous: nil)
    }

    @Test("A watch that is dropped is released")
    func releasesDroppedWatch() async throws {
        let broadcaster = WatchBroadcaster(at: 1)
        do {
            let watch = try await broadcaster.watch("/", history: noHistory)
            #expect(broadcaster.watchCount == 1)
            withExtendedLifetime(watch) {}
        }
        #expect(broadcaster.watchCount == 0)
    }

    @Test("A watch that starts ahead of the broadcaster receives nothing up to its revision")
    func skipsChangesBeforeStart() async throws {
        let broadcaster = WatchBroadcaster(at: 1)
        let events = try await broadcaster.watch("/", after: 3, history: noHistory).makeAsyncIterator()
        broadcaster.publish([put(2), put(3), put(4)])
        #expect(try await events.next()?.revision == 4)
    }

    /// Waking a reader while holding a lock that its cancellation needs would deadlock here, and block a thread.
    @Test("A reader can be cancelled at the moment when a change is published")
    func cancelsDuringPublish() async throws {
        for _ in 0..<20_000 {
            let broadcaster = WatchBroadcaster(at: 1)
            let watch = try await broadcaster.watch("/", history: noHistory)
            let reader = Task { try? await watch.makeAsyncIterator().next() }
            await Task.yield()
            await runConcurrently({ broadcaster.publish([put(2)]) }, { reader.cancel() })
            let seen = await reader.value
            #expect(seen == nil || seen == put(2))
        }
    }

    @Test("Ending a watch releases a waiting reader, and a later one")
    func endingResumesReader() async throws {
        let watch = try await WatchBroadcaster(at: 1).watch("/", history: noHistory)
        let reader = Task { try await watch.makeAsyncIterator().next() }
        await Task.yield()
        watch.ending()
        await #expect(throws: CancellationError.self) { try await reader.value }
        await #expect(throws: CancellationError.self) { try await watch.makeAsyncIterator().next() }
    }

    @Test("A watch that is ended while it reads the history does not join the broadcaster")
    func endedWatchNeverJoins() async throws {
        let broadcaster = WatchBroadcaster(at: 5)
        let past = StoreHistory(events: [put(2)], through: 5)
        let watch = try await broadcaster.watch("/", after: 1) { _, _ in past }
        watch.ending()
        let events = watch.makeAsyncIterator()
        #expect(try await events.next()?.revision == 2)
        await #expect(throws: CancellationError.self) { try await events.next() }
        #expect(broadcaster.watchCount == 0)
    }

    @Test("Waiting events can be read without suspending")
    func readsQueuedEventsWithoutSuspending() async throws {
        let broadcaster = WatchBroadcaster(at: 1)
        let events = try await broadcaster.watch("/", history: noHistory).makeAsyncIterator()
        #expect(events.nextIfAvailable() == nil)
        broadcaster.publish([put(2), put(3)])
        #expect(try await events.next() == put(2))
        #expect(events.nextIfAvailable() == put(3))
        #expect(events.nextIfAvailable() == nil)
    }

    @Test("Progress is reported once, after the changes before it")
    func reportsProgressOnce() async throws {
        let broadcaster = WatchBroadcaster(at: 1)
        let watch = try await broadcaster.watch("/", history: noHistory)
        broadcaster.publish([put(2)])
        watch.requestProgress()
        watch.requestProgress()
        broadcaster.publish([put(3)])
        let events = watch.makeAsyncIterator()
        #expect(try await events.next() == put(2))
        #expect(try await events.next() == .progress(2))
        #expect(try await events.next() == put(3))
    }

    @Test("Progress of a watch that starts ahead names no older revision")
    func progressNeverPrecedesStart() async throws {
        let watch = try await WatchBroadcaster(at: 1).watch("/", after: 9, history: noHistory)
        watch.requestProgress()
        #expect(try await watch.makeAsyncIterator().next() == .progress(9))
    }

    @Test("A watch ends when too many bytes are waiting, and one large event always fits")
    func enforcesByteLimit() async throws {
        let broadcaster = WatchBroadcaster(at: 1, limits: WatchLimits(queuedBytes: 100))
        let one = try await broadcaster.watch("/a", history: noHistory).makeAsyncIterator()
        let two = try await broadcaster.watch("/", history: noHistory).makeAsyncIterator()
        broadcaster.publish([put(2, "/a", bytes: 1000), put(3, "/b", bytes: 1000)])
        #expect(try await one.next()?.revision == 2)
        let error = await #expect(throws: StatusError.self) { try await two.next() }
        #expect(error?.reason == .expired)
        #expect(broadcaster.watchCount == 1)
    }

    @Test("A restart ends every watch with its error, and the broadcaster continues after the new revision")
    func restartEndsAllWatches() async throws {
        let broadcaster = WatchBroadcaster(at: 1)
        let events = try await broadcaster.watch("/", history: noHistory).makeAsyncIterator()
        broadcaster.restart(at: 10, ending: .revisionTooOld())
        let error = await #expect(throws: StatusError.self) { try await events.next() }
        #expect(error?.reason == .expired)
        await #expect(throws: StatusError.self) { _ = try await broadcaster.watch("/", after: 9, history: noHistory) }
        let later = try await broadcaster.watch("/", after: 10, history: noHistory).makeAsyncIterator()
        broadcaster.publish([put(11)])
        #expect(try await later.next()?.revision == 11)
    }

    @Test("A compaction ahead of the broadcaster applies to new watches, and the changes up to it still arrive")
    func compactsAheadOfPublishedRevision() async throws {
        let broadcaster = WatchBroadcaster(at: 1)
        let events = try await broadcaster.watch("/", history: noHistory).makeAsyncIterator()
        broadcaster.compact(3)
        await #expect(throws: StatusError.self) { _ = try await broadcaster.watch("/", after: 2, history: noHistory) }
        broadcaster.publish([put(2), put(3), put(4)])
        for revision in 2...4 { #expect(try await events.next()?.revision.rawValue == Int64(revision)) }
    }

    @Test("A watch reads the history in parts until it reaches the events in memory")
    func readsHistoryInBatches() async throws {
        let broadcaster = WatchBroadcaster(at: 6)
        broadcaster.publish([put(7)])
        let events = try await broadcaster.watch("/", after: 1) { _, position in
            StoreHistory(events: [put(position.next.rawValue)], through: position.next)
        }.makeAsyncIterator()
        for revision in 2...7 { #expect(try await events.next()?.revision.rawValue == Int64(revision)) }
    }
}
