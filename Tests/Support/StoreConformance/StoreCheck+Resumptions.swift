import ResourceStore

extension StoreCheck {
    /// Keeps so few events in memory that watches are served from the store's history.
    private static let shortMemory = WatchLimits(tailEvents: 5)

    static let resumptions: [StoreCheck] = [
        StoreCheck("a watch resumes from any revision without gaps or duplicates", resumption),
        StoreCheck(
            "a watch resumes from the stored history when memory does not reach back far enough", limits: shortMemory,
            resumption),
        StoreCheck("a long history is delivered completely", limits: shortMemory, longHistory),
        StoreCheck("a watch that starts in the past of a quiet prefix catches up", limits: shortMemory) { store in
            let first = try await store.create(key("quiet"))
            for index in 0..<20 { try await store.create(key("loud/\(index)")) }
            var reader = WatchReader(try await store.watch(key("quiet"), after: first.revision))
            let changed = try await store.update(first, "changed")
            let events = try await reader.events(through: changed.revision)
            try expect("the events", events, is: [.put(changed, previous: first)])
        },
        StoreCheck(
            "a watch that catches up during writes sees each change once", limits: shortMemory, catchingUp),
        StoreCheck("a watch that starts now does not see its client's earlier writes") { store in
            for round in 0..<20 {
                let entry = try await store.create(key("own/\(round)"))
                var reader = WatchReader(try await store.watch(root, after: nil))
                let next = try await store.update(entry, "next")
                let events = try await reader.events(through: next.revision)
                try expect("the events", events, is: [.put(next, previous: entry)])
            }
        },
    ]

    private static func resumption(_ store: any ResourceStore) async throws {
        let start = try await store.currentRevision()
        var entry = try await store.create(key("a"), "0")
        for round in 1..<12 {
            entry = try await store.update(entry, "\(round)")
            try await store.create(key("b/\(round)"))
        }
        let end = try await store.remove(entry)
        var reader = WatchReader(try await store.watch(root, after: start))
        let all = try await reader.events(through: end)
        try expect("the number of events", all.count, is: 24)
        for (index, event) in all.enumerated() {
            var resumed = WatchReader(try await store.watch(root, after: event.revision))
            let remaining = try await resumed.events(through: end)
            try expect("the events after \(event.revision)", remaining, is: Array(all[(index + 1)...]))
        }
    }

    private static func longHistory(_ store: any ResourceStore) async throws {
        let start = try await store.currentRevision()
        var expected: [StoreRevision] = []
        for index in 0..<1200 {
            let entry = try await store.create(key("\(index % 3)/\(index)"))
            if index % 3 == 1 { expected.append(entry.revision) }
        }
        let end = try await store.currentRevision()
        var reader = WatchReader(try await store.watch(key("1/"), after: start))
        let events = try await reader.events(through: end)
        try expect("the revisions", events.map(\.revision), is: expected)
    }

    private static func catchingUp(_ store: any ResourceStore) async throws {
        let start = try await store.currentRevision()
        for index in 0..<100 { try await store.create(key("past/\(index)")) }
        var reader = WatchReader(try await store.watch(root, after: start))
        let seen = try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                for index in 0..<100 { try await store.create(key("new/\(index)")) }
            }
            var events: [StoreEvent] = []
            for _ in 0..<20 { events += try await reader.events(through: try await store.currentRevision()) }
            try await group.waitForAll()
            return try await events + reader.events(through: try await store.currentRevision())
        }
        let written = try await store.list(root).entries.map(\.revision).sorted()
        try expect("the revisions", seen.map(\.revision), is: written)
    }
}
