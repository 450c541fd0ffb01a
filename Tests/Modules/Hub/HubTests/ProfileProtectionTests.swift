import ControlLoop
import CorbelAPI
import Testing

@testable import Hub

@Suite("Deletion of profiles and packs in use")
struct ProfileProtectionTests {
    private static let deleted: JSONValue = "2026-01-01T00:00:00Z"

    /// Returns the profile `name`, and the pack that it uses.
    private func objects(_ name: String) -> [Unstructured] {
        var profile = ClusterProfile(namespace: "default", name: name)
        let reference: JSONValue = ["name": .string(name), "version": "2.0.0"]
        profile.spec = [
            "type": "infra", "version": "1.0.0", "layers": [["name": "os", "type": "os", "pack": reference]],
        ]
        var pack = Pack(namespace: "default", name: "\(name)-2.0.0")
        pack.spec = ["name": .string(name), "version": "2.0.0", "layer": "os"]
        return [Unstructured(profile), Unstructured(pack)]
    }

    private func reconciled(_ objects: [Unstructured], with cluster: EdgeCluster) -> [Unstructured] {
        let snapshot = Snapshot(objects + [Unstructured(cluster)])
        return objects.map { object in
            let reconciler = ProfileProtectionReconciler(primary: object.groupKind)
            let outcome = reconciler.reconcile(object.key, in: snapshot, now: Timestamp(seconds: 0))
            guard case .update(let updated)? = outcome.mutations.first else { return object }
            return updated
        }
    }

    @Test(
        "A finalizer keeps them until no cluster needs them, or only one that is being deleted",
        arguments: [false, true])
    func keepsObjectsInUse(deletesCluster: Bool) {
        var cluster = EdgeCluster.sample()
        var all = reconciled(objects("base") + objects("unused"), with: cluster)
        #expect(all.map(\.finalizers.count) == [1, 1, 0, 0])
        for index in all.indices { all[index].json["metadata", "deletionTimestamp"] = Self.deleted }
        #expect(reconciled(all, with: cluster) == all)
        if deletesCluster {
            cluster.json["metadata", "deletionTimestamp"] = Self.deleted
        } else {
            cluster.json["spec", "profiles"] = [["name": "other", "version": "1.0.0"]]
        }
        #expect(reconciled(all, with: cluster).flatMap(\.finalizers).isEmpty)
    }
}
