import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import Testing

@Suite("The history of a cluster's own values")
struct SpecHistoryTests {
    @Test("Each text is kept once with its authors, and only the latest texts are kept")
    func keepsTexts() throws {
        var world = TestWorld.running()
        func edit(_ values: String, by author: String) throws -> [SpecRevision] {
            world.edit {
                $0.pools[0].json["layers"] = [["name": "k8s", "values": .string(values)]]
                $0.lastChange = LastChange(by: author, at: Timestamp(seconds: 1))
            }
            for reconciler in SpecHistoryReconciler.all {
                let outcome = reconciler.reconcile(world.edgeCluster.key, in: world.hub.snapshot, now: world.now)
                for mutation in outcome.mutations { try world.hub.perform(mutation, now: world.now) }
            }
            return world.hub.snapshot.list(SpecRevision.self)
        }
        _ = try edit("a: 1", by: "ada")
        _ = try edit("a: 2", by: "grace")
        #expect(
            try Set(edit("a: 1", by: "linus").map { $0.edits.map { $0.author } }) == [["ada", "linus"], ["grace"]])
        let kept = try (0..<SpecRevision.limit).map { try edit("b: \($0)", by: "ken") }.last ?? []
        #expect(kept.count == SpecRevision.limit && kept.allSatisfy { $0.edits.map { $0.author } == ["ken"] })
    }
}
