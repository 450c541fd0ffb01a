import CorbelAPI
import Effects
import ResourceClient
import VolumeBackups

extension VolumeSite {
    private static let gate = RestoreGate.policy(for: []).map(\.key)
    /// How long the API servers may take to enforce a change of an admission policy.
    private static let policyDelay = Duration.seconds(3)

    /// Returns the ID of the cluster's restore while its VolumeRestores have yet to be created.
    func awaitedClusterRestore(of cluster: EdgeCluster) async throws -> String? {
        let id = try await client.find(Self.gate[0])?.annotation(RestoreGate.restoreAnnotation)
        // A snapshot that was taken right after an earlier restore has the annotation too.
        return id == cluster.restoredFrom?.id ? id : nil
    }

    /// Refuses pods on the claims that are being restored, and on no others.
    func updateGate() async throws {
        let claims = RestoreGate.claims(of: try await restores())
        let (wanted, present) = (RestoreGate.policy(for: claims), try await client.find(Self.gate[0]))
        if claims.isEmpty {
            guard present != nil else { return }
            for key in Self.gate.reversed() { try await remove(key) }
        } else {
            guard present?.spec["validations"] != wanted[0].spec["validations"] else { return }
            // The binding first, so that the policy is a sign of both.
            _ = try await client.apply(wanted[1], by: Self.manager, force: true)
            let change: JSONValue = ["metadata": ["annotations": .null], "spec": wanted[0].spec]
            if present == nil { try await create(wanted[0]) } else { try await patch(Self.gate[0], change) }
        }
        try await time.sleep(for: Self.policyDelay)
        try await wakeControllers()
    }

    /// A controller whose pods were refused waits for up to 16 minutes, unless its object changes.
    private func wakeControllers() async throws {
        var waiting = try await list(GroupKind(VolumeKind.virtualMachine.group, "VirtualMachineInstance")).filter {
            $0.status["nodeName"] == nil
        }
        for kind in ["StatefulSet", "ReplicaSet"] {
            waiting += try await list(GroupKind("apps", kind)).filter {
                $0.spec["replicas"]?.intValue ?? 1 > $0.status["replicas"]?.intValue ?? 0
            }
        }
        let annotations: JSONValue = ["corbel.dev/volumes-restored-at": .string(time.now.rfc3339)]
        // A webhook may refuse, and the controller still tries again by itself.
        for object in waiting { try? await patch(object.key, ["metadata": ["annotations": annotations]]) }
    }
}
