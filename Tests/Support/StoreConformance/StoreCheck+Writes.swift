import ResourceStore

extension StoreCheck {
    static let writes: [StoreCheck] = [
        StoreCheck("a key that was never written is absent") { store in
            try expect("get", try await store.get(key("nothing")), is: nil)
            try expect("count", try await store.count(root), is: 0)
            try expect("list", try await store.list(root).entries, is: [])
        },
        StoreCheck("an empty store has a revision above zero") { store in
            let revision = try await store.currentRevision()
            try expect("the revision", revision >= .initial, "at least 1", seen: revision)
        },
        StoreCheck("a get returns what was put") { store in
            let entry = try await store.create(key("a"), "first")
            try expect("get", try await store.get(key("a")), is: entry)
            let changed = try await store.update(entry, "second")
            try expect("get after an update", try await store.get(key("a")), is: changed)
            try expect("the revision", try await store.currentRevision(), is: changed.revision)
        },
        StoreCheck("every write gets a new revision, higher than all before", strictOrder),
        StoreCheck("a put that expects no object does not replace one", putOntoObject),
        StoreCheck("a put that expects one revision does not replace another", putOntoOtherRevision),
        StoreCheck("a put that expects a revision does not create an object") { store in
            let outcome = try await store.put(key("a"), bytes("x"), expecting: .revision(1))
            try expect("the outcome", outcome, is: .mismatch(current: nil))
            try expect("get", try await store.get(key("a")), is: nil)
        },
        StoreCheck("a put that depends on another object succeeds only while that object is unchanged", dependentPut),
        StoreCheck("a deleted object is gone, and its key can be used again", deletion),
        StoreCheck("a delete that expects another revision keeps the object") { store in
            let old = try await store.create(key("a"))
            let new = try await store.update(old, "newer")
            let outcome = try await store.delete(key("a"), expecting: old.revision)
            try expect("the outcome", outcome, is: .mismatch(current: new))
            try expect("get", try await store.get(key("a")), is: new)
            let missing = try await store.delete(key("b"), expecting: old.revision)
            try expect("the outcome for a missing key", missing, is: .mismatch(current: nil))
        },
        StoreCheck("a refused write uses no revision") { store in
            let entry = try await store.create(key("a"))
            _ = try await store.put(key("a"), bytes("x"), expecting: .absent)
            _ = try await store.delete(key("a"), expecting: 1)
            try expect("the revision", try await store.currentRevision(), is: entry.revision)
        },
        StoreCheck("a new object under the same key does not match the revision of a deleted one") { store in
            let old = try await store.create(key("a"), "same")
            try await store.remove(old)
            let new = try await store.create(key("a"), "same")
            let outcome = try await store.put(key("a"), bytes("x"), expecting: .revision(old.revision))
            try expect("the outcome", outcome, is: .mismatch(current: new))
        },
        StoreCheck("values from 0 bytes to 1.5 MB are stored byte for byte", values),
        StoreCheck("keys are compared by their bytes", keys),
    ]

    private static func strictOrder(_ store: any ResourceStore) async throws {
        var last = try await store.currentRevision()
        for round in 0..<5 {
            var entry = try await store.create(key("a"), "\(round)")
            let other = try await store.create(key("b-\(round)"))
            entry = try await store.update(entry, "again")
            let removal = try await store.remove(entry)
            for revision in [other.revision, entry.revision, removal] {
                try expect("a later revision", revision > last, "above \(last)", seen: revision)
                last = revision
            }
        }
    }

    private static func putOntoObject(_ store: any ResourceStore) async throws {
        let entry = try await store.create(key("a"), "mine")
        let outcome = try await store.put(key("a"), bytes("yours"), expecting: .absent)
        try expect("the outcome", outcome, is: .mismatch(current: entry))
        try expect("get", try await store.get(key("a")), is: entry)
    }

    private static func putOntoOtherRevision(_ store: any ResourceStore) async throws {
        let old = try await store.create(key("a"), "1")
        let new = try await store.update(old, "2")
        let outcome = try await store.put(key("a"), bytes("3"), expecting: .revision(old.revision))
        try expect("the outcome", outcome, is: .mismatch(current: new))
        try expect("get", try await store.get(key("a")), is: new)
    }

    private static func dependentPut(_ store: any ResourceStore) async throws {
        let old = try await store.create(key("house"), "1")
        func putDependent(_ name: String, _ revision: StoreRevision) async throws -> StoreOutcome {
            try await store.put(key(name), bytes("x"), expecting: .absentWhile(key("house"), revision))
        }
        let chair = try await putDependent("chair", old.revision)
        try expect("the outcome", chair, is: .committed(try await store.currentRevision()))
        let there = try await store.get(key("chair"))
        try expect(
            "a second object under the same key", try await putDependent("chair", old.revision),
            is: .mismatch(current: there))
        let new = try await store.update(old, "2")
        try expect("after a change", try await putDependent("table", old.revision), is: .mismatch(current: nil))
        try await store.remove(new)
        try expect("after a deletion", try await putDependent("table", new.revision), is: .mismatch(current: nil))
        try expect("get", try await store.get(key("table")), is: nil)
    }

    private static func deletion(_ store: any ResourceStore) async throws {
        let entry = try await store.create(key("a"))
        let removal = try await store.remove(entry)
        try expect("get", try await store.get(key("a")), is: nil)
        try expect("the revision", try await store.currentRevision(), is: removal)
        let outcome = try await store.delete(key("a"), expecting: entry.revision)
        try expect("a second delete", outcome, is: .mismatch(current: nil))
        let again = try await store.create(key("a"))
        try expect("get", try await store.get(key("a")), is: again)
    }

    private static func values(_ store: any ResourceStore) async throws {
        let large = (0..<1_500_000).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 8) }
        let values: [String: [UInt8]] = ["empty": [], "every": Array(0...255), "large": large]
        var reader = WatchReader(try await store.watch(root, after: nil))
        for name in values.keys.sorted() {
            let value = values[name] ?? []
            let outcome = try await store.put(key(name), value, expecting: .absent)
            let entry = StoreEntry(key(name), value, try await store.currentRevision())
            try expect("the outcome", outcome, is: .committed(entry.revision))
            let events = try await reader.events(through: entry.revision)
            try expect("the event of \(name)", events == [.put(entry, previous: nil)], "the value", seen: "another")
            try expect("get of \(name)", try await store.get(key(name)) == entry, "the value", seen: "another")
        }
        let lengths = try await store.list(root).entries.map(\.value.count)
        try expect("the lengths in a list", lengths, is: [0, 256, 1_500_000])
    }

    private static func keys(_ store: any ResourceStore) async throws {
        let names = ["e\u{301}", "\u{e9}", "日本", "🗻", "E", "Σίσυφος", "a b", "a%2Fb", "\u{10FFFF}"]
        for name in names { try await store.create(key(name), name) }
        for name in names {
            try expect("get of \(name)", try await store.get(key(name))?.value, is: bytes(name))
        }
        let listed = try await store.list(root).entries.map { Array($0.value) }
        let expected = names.map(bytes).sorted { $0.lexicographicallyPrecedes($1) }
        try expect("the order of keys", listed, is: expected)
    }
}
