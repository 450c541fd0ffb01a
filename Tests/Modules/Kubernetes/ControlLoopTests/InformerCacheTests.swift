import ControlLoop
import CorbelAPI
import Testing

@Suite struct InformerCacheTests {
    let kind = ConfigMap.groupKind

    @Test("An object that a new list lacks is deleted, whatever the watch missed")
    func relistRemovesMissingObjects() {
        var cache = InformerCache()
        _ = cache.replace(kind, with: [object("a", version: 1), object("b", version: 2)], resourceVersion: "2")
        let changes = cache.replace(kind, with: [object("b", version: 2)], resourceVersion: "9")
        #expect(changes.map(\.object.name) == ["a"])
        #expect(changes[0].new == nil)
        #expect(cache.snapshot.list(kind).map(\.name) == ["b"])
    }

    @Test("Older events change nothing")
    func ignoresOlderVersions() {
        var cache = InformerCache()
        _ = cache.replace(kind, with: [object("a", version: 10)], resourceVersion: "10")
        #expect(cache.apply(.stored(object("a", version: 9)), of: kind) == nil)
        #expect(cache.apply(.deleted(object("a", version: 9)), of: kind) == nil)
        #expect(cache.snapshot[key("a")]?.resourceVersion == "10")
    }

    @Test("The deletion of an old object leaves a new one with the same name")
    func distinguishesObjectsByUID() {
        var cache = InformerCache()
        _ = cache.replace(kind, with: [object("a", version: 12, uid: "new")], resourceVersion: "12")
        #expect(cache.apply(.deleted(object("a", version: 13, uid: "old")), of: kind) == nil)
        #expect(cache.apply(.deleted(object("a", version: 14, uid: "new")), of: kind)?.old?.uid == "new")
    }

    @Test("A late read does not bring back a deleted object", arguments: [nil, "new"])
    func ignoresLateReads(successor: String?) {
        var cache = InformerCache()
        _ = cache.replace(kind, with: [object("a", version: 10, uid: "old")], resourceVersion: "10")
        _ = cache.apply(.deleted(object("a", version: 12, uid: "old")), of: kind)
        if let successor { _ = cache.apply(.stored(object("a", version: 13, uid: successor)), of: kind) }
        #expect(cache.apply(read: object("a", version: 11, uid: "old")) == nil)
        #expect(cache.snapshot[key("a")]?.uid == successor)
        #expect(cache.apply(read: object("a", version: 14, uid: "newest"))?.new?.uid == "newest")
    }

    @Test("A write is visible once its object or its kind has reached that version")
    func fulfilsVersions() {
        var cache = InformerCache()
        let write = InformerCache.Expectation.version(key("a"), "10")
        #expect(!cache.fulfils(write))
        _ = cache.replace(kind, with: [object("a", version: 5)], resourceVersion: "9")
        #expect(!cache.fulfils(write))
        _ = cache.apply(.bookmark(resourceVersion: "11"), of: kind)
        #expect(cache.fulfils(write))
        #expect(!cache.fulfils(.version(key("a"), "12")))
        _ = cache.apply(.stored(object("a", version: 12)), of: kind)
        #expect(cache.fulfils(.version(key("a"), "12")))
    }

    @Test("Versions that are not numbers have no order", arguments: [("abc", "abd"), ("9x", "10")])
    func opaqueVersionsAreUnordered(left: String, right: String) {
        #expect(!ResourceVersion.isOlder(left, than: right))
        #expect(!ResourceVersion.isAtLeast(left, right))
        #expect(ResourceVersion.isAtLeast(left, left))
    }
}
