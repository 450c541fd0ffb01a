import APIMachinery
import CorbelAPI
import Testing

@Suite("Ownership index")
struct OwnershipIndexTests {
    /// A set of objects that changes at random.
    private struct World {
        var random: SeededGenerator
        var nodes: [String: OwnershipNode] = [:]

        /// Creates, changes or deletes one object. The node is `nil` if the object was deleted.
        mutating func change() -> (uid: String, node: OwnershipNode?) {
            let uid = "n\(draw(12))"
            guard draw(4) > 0 else {
                nodes[uid] = nil
                return (uid, nil)
            }
            let owners = (0..<draw(3)).map { _ in "n\(draw(12))" }.filter { $0 != uid }
            let finalizers = [[], [], ["foregroundDeletion"], ["orphan"], ["f/f"]][draw(5)]
            let node = GarbageCollectionTests.node(
                uid, owners: Array(Set(owners)).sorted(), blocking: draw(2) == 0, finalizers: finalizers,
                deleting: !finalizers.isEmpty && draw(2) == 0)
            nodes[uid] = node
            return (uid, node)
        }

        private mutating func draw(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &random) }
    }

    @Test("After each change, the index finds the same new actions as a full scan", arguments: 1...40)
    func matchesFullScan(seed: UInt64) {
        var world = World(random: SeededGenerator(seed: seed))
        var index = OwnershipIndex(servedKinds: [GarbageCollectionTests.kind])
        var before: Set<GarbageCollectorAction> = []
        for step in 0..<200 {
            let change = world.change()
            if let node = change.node { index.update(node) } else { index.remove(uid: change.uid) }
            let whole = Set(
                GarbageCollectionTests.actions(
                    for: Array(world.nodes.values), servedKinds: [GarbageCollectionTests.kind]))
            let found = Set(index.drainActions())
            #expect(found.isSubset(of: whole), "step \(step)")
            #expect(found.isSuperset(of: whole.subtracting(before)), "step \(step)")
            before = whole
        }
        #expect(index.count == world.nodes.count)
    }

    @Test("An update that does not concern ownership causes no work")
    func unrelatedUpdateCausesNoWork() {
        var index = OwnershipIndex(servedKinds: [GarbageCollectionTests.kind])
        index.update(GarbageCollectionTests.node("a"))
        _ = index.drainActions()
        index.update(GarbageCollectionTests.node("a"))
        #expect(!index.hasWork)
    }

    @Test("No owner counts as deleted while an object of its kind cannot be read")
    func unreadableObjectBlocksCollection() {
        var index = OwnershipIndex(servedKinds: [GarbageCollectionTests.kind])
        let broken = GarbageCollectionTests.key("a")
        index.markUnreadable(broken)
        index.update(GarbageCollectionTests.node("b", owners: ["a"]))
        #expect(index.drainActions().isEmpty)
        #expect(index.containsUnreadable("ns") && !index.containsUnreadable("other"))
        index.unmarkUnreadable(broken)
        #expect(index.drainActions() == [.delete(GarbageCollectionTests.key("b"), uid: "b", .background)])
    }
}
