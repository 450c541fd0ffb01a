import ResourceStore

extension StoreCheck {
    static let lists: [StoreCheck] = [
        StoreCheck("a list is at the latest revision, and ordered by the bytes of the keys") { store in
            for name in ["b", "a", "c/2", "c/10", "B"] { try await store.create(key(name), name) }
            let page = try await store.list(root)
            try expect("the keys", page.entries.map(\.key), is: ["B", "a", "b", "c/10", "c/2"].map(key))
            try expect("the revision", page.revision, is: try await store.currentRevision())
            try expect("the number of remaining entries", page.remaining, is: 0)
        },
        StoreCheck("a prefix matches by bytes, not by path components", prefixes),
        StoreCheck("the pages of a list add up to the whole, and each counts the remaining entries", paging),
        StoreCheck("pages at one revision do not see later writes", pagingUnderChange),
        StoreCheck("a limited page of large values ends early, and the next one continues from there", longValues),
        StoreCheck("a list at an earlier revision shows the store as it was", history),
        StoreCheck("a list at a future revision is refused as too large") { store in
            let future = StoreRevision(try await store.currentRevision().rawValue + 1000)
            try await expectTooLarge("a list") { _ = try await store.list(root, at: future, limit: nil, after: nil) }
        },
        StoreCheck("a count reflects creations and deletions") { store in
            let first = try await store.create(key("x/1"))
            try await store.create(key("x/2"))
            try await store.create(key("y/1"))
            try expect("count of x/", try await store.count(key("x/")), is: 2)
            try await store.remove(first)
            try expect("count of x/", try await store.count(key("x/")), is: 1)
            try expect("count of all", try await store.count(root), is: 2)
        },
    ]

    private static func prefixes(_ store: any ResourceStore) async throws {
        for name in ["a", "a/", "a/b", "a/b/c", "a/b0", "a/bé", "a/c", "a0", "b"] {
            try await store.create(key(name))
        }
        let cases: [(String, [String])] = [
            ("a/b/", ["a/b/c"]),
            ("a/b", ["a/b", "a/b/c", "a/b0", "a/bé"]),
            ("a/", ["a/", "a/b", "a/b/c", "a/b0", "a/bé", "a/c"]),
            ("a/b0", ["a/b0"]),
            ("a/bé", ["a/bé"]),
            ("a/d", []),
            ("c", []),
        ]
        for (prefix, names) in cases {
            let page = try await store.list(key(prefix))
            try expect("the list of \(prefix)", page.entries.map(\.key), is: names.map(key))
            try expect("the count of \(prefix)", try await store.count(key(prefix)), is: names.count)
        }
    }

    private static func paging(_ store: any ResourceStore) async throws {
        for index in 0..<23 { try await store.create(key("p/\(index)"), "\(index)") }
        try await store.create(key("q"))
        let whole = try await store.list(key("p/"))
        for limit in [1, 5, 22, 23, 24] {
            let pages = try await store.pages(key("p/"), limit: limit)
            try expect("the pages of \(limit)", pages.flatMap(\.entries), is: whole.entries)
            let remaining = (1...pages.count).map { max(0, 23 - $0 * limit) }
            try expect("the number of entries after pages of \(limit)", pages.map(\.remaining), is: remaining)
        }
        let behind = try await store.list(key("p/"), at: nil, limit: 5, after: key("p/zzz"))
        try expect("a page past the end", behind.entries, is: [])
        let between = try await store.list(key("p/"), at: nil, limit: 1, after: key("p/2a"))
        try expect("a page after a missing key", between.entries.map(\.key), is: [key("p/3")])
    }

    private static func pagingUnderChange(_ store: any ResourceStore) async throws {
        var entries: [StoreEntry] = []
        for name in "abcdefgh" { entries.append(try await store.create(key("\(name)"))) }
        let first = try await store.list(root, at: nil, limit: 3, after: nil)
        try await store.remove(entries[0])
        try await store.remove(entries[4])
        let changed = try await store.update(entries[5], "changed")
        try await store.create(key("cc"))
        try await store.remove(changed)
        try await store.create(key("f"), "again")
        let second = try await store.list(root, at: first.revision, limit: 3, after: first.entries.last?.key)
        let third = try await store.list(root, at: first.revision, limit: 3, after: second.entries.last?.key)
        let seen = first.entries + second.entries + third.entries
        try expect("the pages", seen, is: entries)
        try expect("the number of remaining entries", [first, second, third].map(\.remaining), is: [5, 2, 0])
        try expect("the revisions", Set([first, second, third].map(\.revision)), is: [first.revision])
    }

    private static func longValues(_ store: any ResourceStore) async throws {
        let text = String(repeating: "x", count: 1 << 20)
        let room = PageBudget.bytes / text.utf8.count
        var entries: [StoreEntry] = []
        for index in 10..<(13 + room) { entries.append(try await store.create(key("\(index)"), text)) }
        let first = try await store.list(root, at: nil, limit: 100, after: nil)
        // Replaced values count towards the size of a page at an old revision.
        for entry in entries.dropFirst(2) { try await store.update(entry, "short") }
        let again = try await store.list(root, at: first.revision, limit: 100, after: nil)
        for page in [first, again] {
            try expect("the page", page.entries.map(\.revision), is: entries.prefix(room).map(\.revision))
            try expect("the number of remaining entries", page.remaining, is: 3)
        }
        let last = try await store.list(root, at: first.revision, limit: 100, after: first.entries.last?.key)
        try expect("the last page", last.entries.map(\.revision), is: entries.suffix(3).map(\.revision))
        try expect("the number of entries after the last page", last.remaining, is: 0)
        let whole = try await store.list(root, at: first.revision, limit: nil, after: nil)
        try expect("a list without a limit", whole.entries.map(\.revision), is: entries.map(\.revision))
    }

    private static func history(_ store: any ResourceStore) async throws {
        var states: [(StoreRevision, [StoreEntry])] = []
        func remember() async throws {
            let page = try await store.list(root)
            states.append((page.revision, page.entries))
        }
        let a = try await store.create(key("a"), "1")
        try await remember()
        let b = try await store.create(key("b"), "1")
        try await remember()
        let changed = try await store.update(a, "2")
        try await remember()
        try await store.remove(b)
        try await remember()
        try await store.update(changed, "3")
        try await store.create(key("b"), "2")
        try await remember()
        for (revision, entries) in states {
            let page = try await store.list(root, at: revision, limit: nil, after: nil)
            try expect("the list at \(revision)", page.entries, is: entries)
            try expect("its revision", page.revision, is: revision)
        }
    }
}
