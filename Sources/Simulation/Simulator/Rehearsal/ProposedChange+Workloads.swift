import APIMachinery
import CorbelAPI
import Revisions

/// The effects of a change on the workloads of the layers.
extension ProposedChange {
    /// The risks that the simulator cannot assess, as phrases that follow "unknown:".
    var notRehearsed: [String] {
        let network = Set(to.layers.filter { $0.type == .cni }.flatMap(\.manifests).map(\.key))
        let changed = network.intersection(changedWorkloads.map(\.key))
        let drains = plan.hosts.contains { $0.impact >= .rollingUpgrade }
        let omission = site.rehearsed.omission.flatMap { drains ? "the workloads of the site: \($0)" : nil }
        let workloads = Self.workloads(of: to).compactMap { workload -> String? in
            let name = "the \(workload.kind) \(workload.path)"
            if workload.kind == "DaemonSet" {
                // The simulated network does not depend on pods, and no later update could repair a broken one.
                guard changed.contains(workload.key) else { return nil }
                return "how \(name) handles its change, which could fail on every host"
            }
            guard drains else { return nil }
            return unknownLabel(requiredBy: workload).map {
                "where pods of \(name) can run: they require the label \($0), which no pool sets"
            }
        }
        return [omission].compactMap(\.self) + workloads
            + unsatisfiableProbes.map { "how long each host waits for the probe \($0.name): \($0.expectation)" }
            + unknownSnapshotTimes
    }

    /// Returns a node label that `workload` requires and that neither a pool sets nor a node has.
    private func unknownLabel(requiredBy workload: Unstructured) -> String? {
        let given = ["kubernetes.io/os", "kubernetes.io/arch", WellKnown.controlPlaneNode]
        let known = Set(cluster.pools.flatMap { $0.labels.keys }).union(given)
            .union(site.nodes.flatMap { $0.labels.keys })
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
