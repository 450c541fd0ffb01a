import APIMachinery
import CorbelAPI
import Distributions

/// Propagates a pool's labels and taints to a Node that has joined. A `NoExecute` taint would delete pods regardless
/// of their budgets, so it waits until a `DisruptionRequest` has evicted them.
///
///     in the pool     the label                     the taint
///     new             is set                        is set
///     changed         gets its new value            gets its new value
///     unchanged       is set again if missing       is not set again
///     removed         is removed                    is removed
///
/// As in Cluster API, annotations on the Node list what the pool has set, and other labels and taints are left alone.
/// Without an annotation, the bootstrap Secret's settings count as set. A taint is set only once, because some are
/// meant to be removed by others, such as a CNI's startup taint.
struct NodePropagation {
    /// The taint that kubeadm gives a control-plane node whose pool sets no taints.
    private static let controlPlaneTaint = "\(WellKnown.controlPlaneNode):\(Taint.Effect.noSchedule.rawValue)"

    private let pool: HostPool
    /// The settings that the host joined with.
    private let joined: JSONValue
    private let mayEvict: Bool

    /// Returns `nil` for a machine whose pool or bootstrap Secret is missing.
    init?(to machine: Machine, in scope: ClusterScope) {
        let secret: Secret? = scope.find(ObjectName.bootstrapSecret(machine.name))
        guard let pool = scope.pool(of: machine), let joined = secret.flatMap(HostSettings.init(in:))?.json else {
            return nil
        }
        self.pool = pool
        self.joined = joined
        let request = scope.hostMachine(of: machine)?.disruptions.first { $0.reason == .taint }
        mayEvict = request?.phase == .granted
    }

    func applied(to node: Node) -> Node {
        var node = node
        setLabels(of: &node)
        setTaints(of: &node, withholding: mayEvict ? [] : evictingTaints(for: node))
        setLoadBalancerExclusion(of: &node)
        return node
    }

    /// kubeadm excludes all control-plane nodes from load balancers, so MetalLB would announce nothing at a site
    /// without workers. Its label has no value. One that has a value, or that the pool sets, is the user's and stays.
    private func setLoadBalancerExclusion(of node: inout Node) {
        let label = Node.exclusionLabel
        guard pool.role == .controlPlane, pool.witness != node.name, pool.labels[label] == nil else { return }
        let runsWorkloads = !node.taints.map(Self.identity).contains(Self.controlPlaneTaint)
        if runsWorkloads, node.labels[label] == "" {
            node.labels[label] = nil
            node.annotations[Annotation.servesLoadBalancers] = "true"
        } else if !runsWorkloads, node.annotation(Annotation.servesLoadBalancers) != nil {
            if node.labels[label] == nil || node.defersLoadBalancers { node.labels[label] = "" }
            node.annotations[Annotation.servesLoadBalancers] = nil
        }
    }

    private func setLabels(of node: inout Node) {
        let wanted = pool.labels.filter { !NodeLabels.ofEveryNode.contains($0.key) }
        let first = Set((joined["labels"]?.stringMap ?? [:]).keys).subtracting(NodeLabels.ofEveryNode)
        let former = Self.list(in: Annotation.labelsFromMachine, of: node) ?? first
        node.labels = node.labels.filter { !former.contains($0.key) }.merging(wanted) { $1 }
        Self.record(Set(wanted.keys), over: former, in: Annotation.labelsFromMachine, of: &node)
    }

    /// Returns the `NoExecute` taints that the node has yet to get, or whose values change.
    func evictingTaints(for node: Node) -> [Taint] {
        var tainted = node
        setTaints(of: &tainted, withholding: [])
        return tainted.taints.filter { $0.effect == .noExecute && !node.taints.contains($0) }
    }

    private func setTaints(of node: inout Node, withholding withheld: [Taint]) {
        let skipped = Set(withheld.map(Self.identity))
        let defaults: Set<String> = pool.role == .controlPlane ? [Self.controlPlaneTaint] : []
        let joinedWith = joined["taints"]?.arrayValue?.compactMap(Taint.init(json:))
        let first = joinedWith.map { Set($0.map(Self.identity)) } ?? defaults
        let former = Self.list(in: Annotation.taintsFromMachine, of: node) ?? first
        let wanted = pool.taints?.compactMap(Taint.init(json:))
        // A pool that sets no taints leaves kubeadm's default taint as it is.
        let current = wanted.map { Set($0.map(Self.identity)) } ?? former.intersection(defaults)
        let present = node.taints
        var taints = present.filter { !former.subtracting(current).contains(Self.identity(of: $0)) }
        for taint in wanted ?? [] where !skipped.contains(Self.identity(of: taint)) {
            let identity = Self.identity(of: taint)
            if let index = taints.firstIndex(where: { Self.identity(of: $0) == identity }) {
                taints[index].value = taint.value
            } else if !former.contains(identity) {
                taints.append(taint)
            }
        }
        if taints != present { node.taints = taints }
        let recorded = current.subtracting(skipped.subtracting(former))
        Self.record(recorded, over: former, in: Annotation.taintsFromMachine, of: &node)
    }

    /// Returns what identifies a taint on a node: its key and its effect.
    private static func identity(of taint: Taint) -> String { "\(taint.key):\(taint.effect.rawValue)" }

    private static func list(in annotation: String, of node: Node) -> Set<String>? {
        node.annotation(annotation).map { Set($0.split(separator: ",").map(String.init)) }
    }

    private static func record(
        _ current: Set<String>, over former: Set<String>, in annotation: String, of node: inout Node
    ) {
        if current != former { node.annotations[annotation] = current.sorted().joined(separator: ",") }
    }
}

extension ClusterScope {
    /// Returns the taints of a host's pool that its node gets only after a drain.
    func withheldTaints(of host: HostMachine) -> [Taint] {
        guard acceptedPools.contains(where: { !$0.evictingTaints.isEmpty }), let machine: Machine = find(host.name),
            let node = node(ofHost: host.hostName)
        else { return [] }
        return NodePropagation(to: machine, in: self)?.evictingTaints(for: node) ?? []
    }
}
