import ResourceStore
import StoreConformance
import Testing

@Suite("HistoryChecker")
struct HistoryCheckerTests {
    struct Case: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var operations: [History.Operation]
        var watches: [History.Watch] = []

        init(_ name: String, _ operations: [History.Operation], watches: [History.Watch] = []) {
            testDescription = name
            self.operations = operations
            self.watches = watches
        }

        func check() throws { try HistoryChecker(History(operations, watches: watches)).check() }
    }

    @Test("Possible histories are accepted", arguments: possible)
    func acceptsLinearizableHistories(_ example: Case) throws { try example.check() }

    @Test("Impossible histories are refused", arguments: impossible)
    func rejectsImpossibleHistories(_ example: Case) {
        #expect(throws: ConformanceFailure.self) { try example.check() }
    }

    private static let possible: [Case] = [
        Case("an empty history", []),
        Case(
            "one after the other",
            [create("1", 2, 1...2), get("1", 2, 3...4), delete(2, .committed(3), 5...6), none(7...8)]),
        Case(
            "a read concurrent with a write: the old value",
            [create("1", 2, 1...2), update("2", 2, 3, 3...6), get("1", 2, 4...5)]),
        Case(
            "a read concurrent with a write: the new value",
            [create("1", 2, 1...2), update("2", 2, 3, 3...6), get("2", 3, 4...5)]),
        Case(
            "concurrent writes complete in any order",
            [create("1", 3, 1...4), create("1", 2, 2...3, of: "b")]),
        Case(
            "a mismatch reports the current entry",
            [create("1", 2, 1...2), put("2", .absent, .mismatch(current: entry("1", 2)), 3...4)]),
        Case("an unacknowledged put that was never applied", [put("1", .absent, nil, 1...2), none(3...4)]),
        Case(
            "an unacknowledged put that is applied late",
            [put("1", .absent, nil, 1...2), none(3...4), get("1", 2, 5...6)]),
        Case(
            "an unacknowledged delete that only the next create reveals",
            [create("1", 2, 1...2), delete(2, nil, 3...4), get("1", 2, 5...6), create("2", 4, 7...8)]),
        Case(
            "an unacknowledged delete at the end, revealed by a read",
            [create("1", 2, 1...2), delete(2, nil, 3...4), get("1", 2, 5...6), none(7...8)]),
        Case(
            "absence before and after",
            [none(1...9), create("1", 2, 2...3), delete(2, .committed(3), 4...5), none(6...7)]),
        Case("a watch", lifetime, watches: [watch([created, updated, deleted])]),
        Case("a watch that starts later", lifetime, watches: [watch(after: 2, [updated, deleted])]),
        Case("a watch that ends earlier", lifetime, watches: [watch([created, updated], through: 3)]),
        Case("a watch of another key", lifetime, watches: [History.Watch("b", after: 1, [], through: 4)]),
        Case(
            "an unacknowledged delete that a watch reveals",
            [create("1", 2, 1...2), delete(2, nil, 3...4), create("2", 4, 5...6)],
            watches: [
                watch([created, .delete(revision: 3, last: entry("1", 2)), .put(entry("2", 4), previous: nil)])
            ]),
    ]

    private static let impossible: [Case] = [
        Case("a lost update", [create("1", 2, 1...2), update("2", 2, 3, 3...5), update("3", 2, 4, 4...6)]),
        Case("a create of an existing object", [create("1", 2, 1...2), create("2", 3, 3...4)]),
        Case("a stale read", [create("1", 2, 1...2), update("2", 2, 3, 3...4), get("1", 2, 5...6)]),
        Case("a read that misses an object", [create("1", 2, 1...2), none(3...4)]),
        Case(
            "a read of an older value than an earlier read",
            [create("1", 2, 1...2), update("2", 2, 3, 3...8), get("2", 3, 4...5), get("1", 2, 6...7)]),
        Case("a read of the future", [create("1", 2, 1...2), get("2", 3, 3...4), update("2", 2, 3, 5...6)]),
        Case("a read of a value that was never written", [create("1", 2, 1...2), get("2", 2, 3...4)]),
        Case(
            "an unacknowledged put that is applied before its call",
            [get("1", 2, 1...2), put("1", .absent, nil, 3...4)]),
        Case(
            "an unacknowledged put that is applied twice",
            [put("1", .absent, nil, 1...2), get("1", 2, 3...4), get("1", 3, 5...6)]),
        Case(
            "a read of the absence between two objects, after the second create",
            [
                create("1", 2, 1...2), delete(2, .committed(3), 3...4), create("2", 4, 5...6), none(7...8),
            ]),
        Case(
            "a read of the absence after a read of the object",
            [create("1", 2, 1...8), get("1", 2, 2...3), none(4...5)]),
        Case("acknowledgements in the wrong order", [create("1", 3, 1...2), create("1", 2, 3...4, of: "b")]),
        Case("two writes with one revision", [create("1", 2, 1...3), create("1", 2, 2...4, of: "b")]),
        Case(
            "a mismatch although the revision matches",
            [create("1", 2, 1...2), put("2", .revision(2), .mismatch(current: entry("1", 2)), 3...4)]),
        Case(
            "a mismatch although the object is absent", [put("1", .absent, .mismatch(current: nil), 1...2)]),
        Case(
            "a mismatch that reports an overwritten entry",
            [
                create("1", 2, 1...2), update("2", 2, 3, 3...4), delete(3, .mismatch(current: entry("1", 2)), 5...6),
            ]),
        Case("a watch that repeats an event", lifetime, watches: [watch([created, updated, updated, deleted])]),
        Case("a watch that repeats the last event", lifetime, watches: [watch([created, updated, deleted, deleted])]),
        Case("a watch that misses an event", lifetime, watches: [watch([created, deleted])]),
        Case("a watch that misses the last event", lifetime, watches: [watch([created, updated])]),
        Case("a watch in the wrong order", lifetime, watches: [watch([updated, created, deleted])]),
        Case(
            "a watch with events from before its start", lifetime,
            watches: [watch(after: 2, [created, updated, deleted])]),
        Case(
            "a watch that omits the previous entry", lifetime,
            watches: [watch([created, .put(entry("2", 3), previous: nil), deleted])]),
        Case(
            "a watch that misses an unacknowledged delete",
            [create("1", 2, 1...2), delete(2, nil, 3...4), create("2", 4, 5...6)],
            watches: [watch([created, .put(entry("2", 4), previous: nil)])]),
        Case(
            "a watch with a delete that never happened", [create("1", 2, 1...2)],
            watches: [watch([created, .delete(revision: 3, last: entry("1", 2))])]),
    ]
}

// MARK: Building blocks of the examples

private func entry(_ value: String, _ revision: StoreRevision, of key: StoreKey = "a") -> StoreEntry {
    StoreEntry(key, Array(value.utf8), revision)
}

private func get(_ value: String, _ revision: StoreRevision, _ span: ClosedRange<Int>) -> History.Operation {
    History.Operation("a", .get(entry(value, revision)), span)
}

private func none(_ span: ClosedRange<Int>) -> History.Operation { History.Operation("a", .get(nil), span) }

private func put(
    _ value: String, _ expectation: StoreExpectation, _ outcome: StoreOutcome?, _ span: ClosedRange<Int>,
    of key: StoreKey = "a"
) -> History.Operation {
    History.Operation(key, .put(Array(value.utf8), expectation, outcome), span)
}

private func create(
    _ value: String, _ revision: StoreRevision, _ span: ClosedRange<Int>, of key: StoreKey = "a"
) -> History.Operation {
    put(value, .absent, .committed(revision), span, of: key)
}

private func update(
    _ value: String, _ old: StoreRevision, _ new: StoreRevision, _ span: ClosedRange<Int>
) -> History.Operation {
    put(value, .revision(old), .committed(new), span)
}

private func delete(
    _ revision: StoreRevision, _ outcome: StoreOutcome?, _ span: ClosedRange<Int>
) -> History.Operation {
    History.Operation("a", .delete(revision, outcome), span)
}

/// The operations on an object that is created, changed and deleted, and their events.
private let lifetime = [create("1", 2, 1...2), update("2", 2, 3, 3...4), delete(3, .committed(4), 5...6)]
private let created = StoreEvent.put(entry("1", 2), previous: nil)
private let updated = StoreEvent.put(entry("2", 3), previous: entry("1", 2))
private let deleted = StoreEvent.delete(revision: 4, last: entry("2", 3))

private func watch(
    after revision: StoreRevision = 1, _ events: [StoreEvent], through end: StoreRevision = 4
) -> History.Watch {
    History.Watch("a", after: revision, events, through: end)
}
