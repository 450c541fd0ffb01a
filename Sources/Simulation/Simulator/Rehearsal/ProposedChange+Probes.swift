import CorbelAPI
import Revisions

/// The `readyToProceed` probes of the layers. A miniature cluster answers those that check a Deployment of the layers,
/// but simulates no storage system, for example.
extension ProposedChange {
    /// The probes that hosts wait for in reality and nothing in a miniature cluster answers.
    var unansweredProbes: [ReadinessProbe] {
        guard plan.hosts.contains(where: \.impact.touchesHosts) else { return [] }
        let deployments = from.layers.flatMap(\.manifests).filter { $0.hasKind(Deployment.groupKind) }
        return from.layers.flatMap(\.readyToProceed).filter { probe in
            !probe.agrees(deployments.first { $0.key == probe.key }?.withReadyPods)
        }
    }
}

extension ClusterRevision {
    func leavingOut(_ probes: [ReadinessProbe]) -> ClusterRevision {
        var rest = self
        rest.json["spec", "layers"] = .array(
            layers.map { layer in
                var layer = layer
                layer.readyToProceed.removeAll(where: probes.contains)
                return layer.json
            })
        return rest
    }
}

extension Unstructured {
    /// A Deployment with the status that it has in a miniature cluster while all of its pods are ready.
    fileprivate var withReadyPods: Unstructured {
        var ready = self
        ready.json["status", "conditions"] = [["type": "Available", "status": "True"]]
        for count in ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"] {
            ready.json["status", count] = spec["replicas"] ?? 1
        }
        return ready
    }
}
