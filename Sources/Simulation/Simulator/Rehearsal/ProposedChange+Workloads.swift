import APIMachinery
import CorbelAPI
import Revisions

/// The effects of a change on the workloads of the layers.
extension ProposedChange {
    /// What matters but a miniature cluster does not show, as texts that follow "not known:".
    var notRehearsed: [String] {
        let changed = Set(changedWorkloads.map(\.key))
        let drains = plan.hosts.contains { $0.impact >= .rollingUpgrade }
        let workloads = Self.workloads(of: to).compactMap { workload -> String? in
            let name = "the \(workload.kind) \(workload.path)"
            if workload.kind == "DaemonSet" {
                // One example is the network: if it fails, no host serves, and no approved change could repair it.
                guard changed.contains(workload.key) else { return nil }
                return "how \(name) handles its change, which could fail on every host"
            }
            guard drains else { return nil }
            return unknownLabel(askedBy: workload).map {
                "where pods of \(name) can run: they require the label \($0), which no pool sets"
            }
        }
        return workloads
            + unansweredProbes.map { "how long each host waits for the probe \($0.name): \($0.question)" }
    }

    /// Returns a label that no pool gives, so that nodes can only have it by hand.
    private func unknownLabel(askedBy workload: Unstructured) -> String? {
        let given = ["kubernetes.io/os", "kubernetes.io/arch", WellKnown.controlPlaneNode]
        let known = Set(cluster.pools.flatMap { $0.labels.keys }).union(given)
        var pod = Pod(namespace: workload.namespace, name: workload.name)
        pod.spec = workload.spec["template", "spec"] ?? [:]
        return PodPlacement(of: pod).requiredLabels.subtracting(known).min()
    }

    /// The workloads whose pods are replaced.
    var changedWorkloads: [Unstructured] {
        let before = Dictionary(Self.workloads(of: from).map { ($0.key, $0) }) { $1 }
        return Self.workloads(of: to).filter { workload in
            before[workload.key].map { $0.spec["template"] != workload.spec["template"] } ?? false
        }
    }

    private static func workloads(of revision: ClusterRevision) -> [Unstructured] {
        revision.layers.flatMap(\.manifests).filter { ["Deployment", "DaemonSet", "StatefulSet"].contains($0.kind) }
    }
}

extension Resource {
    /// The namespace and name, such as `till/till`. Kubernetes puts an object without a namespace into `default`.
    var path: String { "\(namespace.isEmpty ? "default" : namespace)/\(name)" }
}
