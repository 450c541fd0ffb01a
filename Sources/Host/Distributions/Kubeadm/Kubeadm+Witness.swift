import CorbelAPI
import HostStateMachine

/// A witness is a control-plane host with only the static pod of etcd; see `docs/decisions/etcd-maintenance.md`.
///
/// kubeadm has no such role. A witness joins as any control-plane host, and then loses the other manifests, after which
/// `kubeadm upgrade` treats it as a worker.
extension Kubeadm {
    /// The key of the taint that keeps workloads off a witness.
    public static let witnessTaintKey = "corbel.dev/witness"

    static var witnessTaint: JSONValue { ["key": .string(witnessTaintKey), "effect": "NoSchedule"] }

    /// Comes before the join, so that no host ever forwards requests to the API server that the join starts.
    func markWitness(_ node: NodeSpecification) -> [HostStep] {
        guard node.isWitness else { return [] }
        return [
            HostStep(
                "record that this host is a witness", .writeFile(HostFile(path: layout.witnessMarker, content: [])))
        ]
    }

    func keepOnlyEtcd(_ node: NodeSpecification) -> [HostStep] {
        guard node.isWitness else { return [] }
        return pointKubelet(at: node.balancer)
            + Self.components.map { HostStep("remove the manifest of \($0)", .remove(path: Self.manifest(of: $0))) }
    }

    /// Does for the etcd of a witness what `kubeadm upgrade` does on other control-plane hosts.
    ///
    /// - Parameter conditions: When the manifest may be rendered.
    func renderWitnessEtcd(_ node: NodeSpecification, onlyIf conditions: [HostCondition]) -> [HostStep] {
        guard node.isWitness else { return [] }
        return [
            HostStep(
                "wait until etcd keeps its quorum without this member",
                .waitFor(.datastoreKeepsQuorum(node.nodeName), timeout: Self.stepTimeout)),
            HostStep("write the manifest of etcd", renderEtcd, onlyIf: conditions),
            sync,
            HostStep(
                "wait for the mirror pod of etcd",
                .waitFor(.mirrorPodsCurrent(["etcd"], node: node.nodeName), timeout: Self.stepTimeout)),
            waitForEtcd(node),
        ]
    }
}
