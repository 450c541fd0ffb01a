import CorbelAPI
import Revisions

/// The layers' `readyToProceed` probes. The simulator can satisfy only those that check a Deployment of a layer.
extension ProposedChange {
    /// The probes that gate this update and that the simulator cannot satisfy.
    var unsatisfiableProbes: [ReadinessProbe] {
        guard plan.hosts.contains(where: \.impact.touchesHosts) else { return [] }
        let deployments = from.layers.flatMap(\.manifests).filter { $0.hasKind(Deployment.groupKind) }
        return from.layers.flatMap(\.readyToProceed).filter { probe in
            !probe.isSatisfied(by: deployments.first { $0.key == probe.key }?.withReadyPods)
        }
    }
}

extension ClusterRevision {
    func removing(_ probes: [ReadinessProbe]) -> ClusterRevision {
        var revision = self
        revision.layers = self.layers.map { layer in
            var layer = layer
            layer.readyToProceed.removeAll(where: probes.contains)
            return layer
        }
        return revision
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
