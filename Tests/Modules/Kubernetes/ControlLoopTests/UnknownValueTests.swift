import CorbelAPI
import Testing

@testable import ControlLoop

@Suite("Objects with a value that only a later release knows")
struct UnknownValueTests {
    /// Removes each ConfigMap, and depends on the cluster of the same name, but ignores all of its changes.
    private struct Removing: Reconciler {
        let name = "removing"
        let primary = ConfigMap.groupKind
        let watches = [
            WatchedKind(EdgeCluster.groupKind, predicate: .matching { _ in false }) { cluster, _ in [key(cluster.name)]
            }
        ]

        func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome { Outcome([.remove(key)]) }
    }

    private func cluster(role: String, version: Int) -> Unstructured {
        var cluster = EdgeCluster(namespace: key("a").namespace, name: "a")
        cluster.spec = ["pools": [["name": "main", "role": "worker"], ["name": "new", "role": .string(role)]]]
        cluster.resourceVersion = "\(version)"
        return Unstructured(cluster)
    }

    private func mutations(_ actions: [ControllerStateMachine.Action]) -> [Mutation] {
        actions.flatMap { action -> [Mutation] in
            guard case .perform(let work) = action else { return [] }
            return work.mutations
        }
    }

    @Test("What depends on such an object is left alone with a warning, until the value is gone")
    func holdsDependents() throws {
        var machine = ControllerStateMachine(reconcilers: [Removing()])
        let maps = ["a", "b"].map { object($0, version: 1, data: [:]) }
        _ = machine.handle(.listed(ConfigMap.groupKind, maps, resourceVersion: "1"), now: second(0), random: 0)
        let clusters = [cluster(role: "witness", version: 2)]
        let first = mutations(
            machine.handle(.listed(EdgeCluster.groupKind, clusters, resourceVersion: "2"), now: second(0), random: 0))
        #expect(first.compactMap(\.target) == [key("b")])
        let events = first.compactMap { mutation -> EventDraft? in
            guard case .event(let draft) = mutation else { return nil }
            return draft
        }
        let event = try #require(events.first)
        #expect(event.reason == "UnknownValue" && event.about == clusters[0].key)
        #expect(event.message.contains(#"spec.pools[1].role: Unsupported value: "witness""#), "\(event.message)")

        let held = ControllerStateMachine.WorkKey("removing", key("a"))
        #expect(machine.handle(.performed(held, [.done(nil)]), now: second(1), random: 0) == [])
        let corrected = WatchEvent.stored(cluster(role: "worker", version: 3))
        let next = machine.handle(.watched(EdgeCluster.groupKind, corrected), now: second(2), random: 0)
        #expect(mutations(next) == [.remove(key("a"))])
    }
}
