import CorbelAPI
import Revisions

/// The layers' `readyToProceed` probes. The simulator can satisfy only those that check a Deployment of a layer.
extension ProposedChange {
    /// The probes that gate this update and that the simulator cannot satisfy.
    var unsatisfiableProbes: [ReadinessProbe] {
        guard plan.hosts.contains(where: \.impact.touchesHosts), !cluster.updatePolicy.ignoresProbes else { return [] }
        let deployments = from.layers.flatMap(\.manifests).filter { $0.hasKind(Deployment.groupKind) }
        return from.layers.flatMap(\.readyToProceed).filter { probe in
            !probe.isSatisfied(by: deployments.first { $0.key == probe.key }?.withReadyPods)
        }
    }
}

extension ProposedChange {
    /// Returns a revision without what the simulated update would wait for forever: VolumeSnapshots, and the checks of
    /// unsatisfiable probes. These probes still have their delays, and let only one host go down at a time.
    func withoutStorageWaits(_ revision: ClusterRevision) -> ClusterRevision {
        let unsatisfiable = unsatisfiableProbes
        let node: JSONValue = ["apiVersion": "v1", "kind": "Node", "name": .string(plan.hosts.first?.name ?? "")]
        var simulated = revision
        simulated.layers = revision.layers.map { original in
            var layer = original
            layer.volumeSnapshots = []
            layer.readyToProceed = original.readyToProceed.map { probe in
                guard unsatisfiable.contains(probe) else { return probe }
                var passing = ReadinessProbe(json: ["name": .string(probe.name), "object": node])
                passing.initialDelay = probe.initialDelay
                return passing
            }
            return layer
        }
        return simulated
    }

    /// What a rehearsal cannot tell about the VolumeSnapshots before the update.
    var unknownSnapshotTimes: [String] {
        guard plan.impact != .noOp else { return [] }
        return to.snapshotPolicies(beforeUpdateFrom: from).map {
            "how long the update first waits for the VolumeSnapshots \($0.policy.name) of the layer \($0.layer)"
        }
    }
}

extension Unstructured {
    /// The Deployment with the status that the simulator writes when all its pods are ready.
    fileprivate var withReadyPods: Unstructured {
        var ready = self
        ready.json["status", "conditions"] = [["type": "Available", "status": "True"]]
        for count in ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"] {
            ready.json["status", count] = spec["replicas"] ?? 1
        }
        return ready
    }
}
