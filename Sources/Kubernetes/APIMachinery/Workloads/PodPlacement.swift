public import CorbelAPI

/// Finds the nodes that can run a pod, by the filters of Kubernetes' scheduler: cordons, taints, readiness, node
/// selectors, required node affinity, host ports, required anti-affinity between pods on the same host, and resources.
///
/// Preferences, preemption, affinity between pods and topologies other than hosts are not considered.
public struct PodPlacement: Sendable {
    /// The start of the reason for a node that would take the pod if it had room.
    public static let insufficient = "Insufficient"

    private let pod: Pod
    private let tolerations: [Toleration]
    private let hostPorts: Set<String>
    /// The labels that a node must have.
    private let selector: LabelSelector
    /// The terms of node affinity, one of which must match; empty if the pod has none.
    private let affinities: [LabelSelector]
    /// Selectors of pods that may not run on the same host.
    private let antiAffinities: [LabelSelector]
    private let knownLabels: Set<String>?

    /// - Parameter knownLabels: The keys of the labels that tell nodes apart. Requirements on other labels count as
    ///   met. `nil` if the nodes have all their labels.
    public init(of pod: Pod, knownLabels: Set<String>? = nil) {
        self.pod = pod
        self.knownLabels = knownLabels
        tolerations = pod.tolerations
        hostPorts = pod.hostPorts
        selector = LabelSelector(
            (pod.spec["nodeSelector"]?.stringMap ?? [:]).sorted { $0.key < $1.key }.map {
                .init($0.key, .in, [$0.value])
            })
        let affinity = pod.spec["affinity"]
        let terms = affinity?["nodeAffinity", Self.required, "nodeSelectorTerms"]?.arrayValue ?? []
        affinities = terms.map { LabelSelector(nodeTerm: $0) }
        antiAffinities = (affinity?["podAntiAffinity", Self.required]?.arrayValue ?? [])
            .filter { $0["topologyKey"]?.stringValue == "kubernetes.io/hostname" }
            .compactMap { try? LabelSelector(object: $0["labelSelector"] ?? [:], at: "labelSelector") }
    }

    private static let required = "requiredDuringSchedulingIgnoredDuringExecution"

    /// The keys of the labels that the pod requires of its node.
    public var requiredLabels: Set<String> {
        Set((selector.requirements + affinities.flatMap(\.requirements)).map(\.key))
    }

    /// Returns why a node cannot run the pod, with kube-scheduler's message, or `nil` if it can.
    ///
    /// - Parameter others: The pods that the node already has.
    public func unschedulableReason(on node: Node, beside others: [Pod] = []) -> String? {
        if node.isUnschedulable, !pod.toleratesCordon { return "node(s) were unschedulable" }
        if let taint = untoleratedTaint(of: node) {
            return "node(s) had untolerated taint {\(taint.key): \(taint.value)}"
        }
        if !node.isReady { return "node(s) were not ready" }
        if !selects(node) { return "node(s) didn't match Pod's node affinity/selector" }
        if let conflict = conflict(with: others) { return conflict }
        guard let allocatable = node.allocatable else { return nil }
        let free = allocatable.subtracting(others.reduce(ResourceAmounts()) { $0 + $1.requests })
        return pod.requests.firstLacking(in: free).map { "\(Self.insufficient) \($0)" }
    }

    /// Returns why the pod cannot share a node with others, whatever room it has; `nil` if it can.
    public func conflict(with others: [Pod]) -> String? {
        if !hostPorts.isEmpty, others.contains(where: { !$0.hostPorts.isDisjoint(with: hostPorts) }) {
            return "node(s) didn't have free ports for the requested pod ports"
        }
        let hasAntiAffinity = antiAffinities.contains { selector in
            others.contains { $0.namespace == pod.namespace && selector.matches($0.labels) }
        }
        return hasAntiAffinity ? "node(s) didn't match pod anti-affinity rules" : nil
    }

    /// Whether a node's labels and taints allow the pod, apart from the taints that Kubernetes sets for a while.
    public func suits(_ node: Node) -> Bool {
        var healthy = node
        healthy.taints.removeAll { $0.key.hasPrefix("node.kubernetes.io/") }
        return selects(node) && untoleratedTaint(of: healthy) == nil
    }

    /// Returns the first taint of a node that repels the pod.
    func untoleratedTaint(of node: Node) -> Taint? {
        node.taints.first { taint in
            taint.effect != .preferNoSchedule && !tolerations.contains { $0.tolerates(taint) }
        }
    }

    /// Whether a node has the labels that the pod requires.
    public func selects(_ node: Node) -> Bool {
        let labels = node.labels
        return holds(selector, of: labels) && (affinities.isEmpty || affinities.contains { holds($0, of: labels) })
    }

    private func holds(_ selector: LabelSelector, of labels: [String: String]) -> Bool {
        guard let knownLabels else { return selector.matches(labels) }
        return LabelSelector(selector.requirements.filter { knownLabels.contains($0.key) }).matches(labels)
    }
}

extension LabelSelector {
    /// Creates a selector from a term of required node affinity. Requirements on fields and numeric
    /// comparisons count as met.
    fileprivate init(nodeTerm term: JSONValue) {
        self.init(
            (term["matchExpressions"]?.arrayValue ?? []).compactMap { expression in
                guard let key = expression["key"]?.stringValue,
                    let comparison = expression["operator"]?.stringValue.flatMap(Requirement.Operator.init)
                else { return nil }
                return Requirement(key, comparison, expression["values"]?.stringList ?? [])
            })
    }
}

extension Pod {
    /// The spec with only what ``PodPlacement`` reads, in a single container.
    public var schedulingSpec: JSONValue {
        let ports = (spec["containers"]?.arrayValue ?? []).flatMap { $0["ports"]?.arrayValue ?? [] }
        let container: JSONValue = ["name": "main", "ports": .array(ports), "resources": ["requests": requests.json]]
        var outline: JSONValue = ["containers": [container]]
        for field in ["nodeSelector", "affinity", "tolerations", "hostNetwork"] { outline[field] = spec[field] }
        return outline
    }

    /// The host ports that the pod uses, with their protocols.
    fileprivate var hostPorts: Set<String> {
        let isOnHostNetwork = spec["hostNetwork"]?.boolValue == true
        let ports = (spec["containers"]?.arrayValue ?? []).flatMap { $0["ports"]?.arrayValue ?? [] }
        return Set(
            ports.compactMap { port in
                let hostPort = port["hostPort"]?.intValue ?? (isOnHostNetwork ? port["containerPort"]?.intValue : nil)
                return hostPort.map { "\(port["protocol"]?.stringValue ?? "TCP") \($0)" }
            })
    }
}

extension DaemonSet {
    /// The tolerations of every pod of a DaemonSet (Kubernetes' `AddOrUpdateDaemonPodTolerations`).
    public static let tolerations: [JSONValue] = [
        ["key": .string(Taint.notReady), "operator": "Exists", "effect": "NoExecute"],
        ["key": .string(Taint.unreachable), "operator": "Exists", "effect": "NoExecute"],
        ["key": .string(Taint.notReady), "operator": "Exists", "effect": "NoSchedule"],
        ["key": .string(Taint.unreachable), "operator": "Exists", "effect": "NoSchedule"],
        ["key": .string(Taint.unschedulable), "operator": "Exists", "effect": "NoSchedule"],
        ["key": "node.kubernetes.io/disk-pressure", "operator": "Exists", "effect": "NoSchedule"],
        ["key": "node.kubernetes.io/memory-pressure", "operator": "Exists", "effect": "NoSchedule"],
    ]

    /// Returns the nodes on which the pods run: all that their selector and tolerations allow, ready or not.
    ///
    /// - Parameter knownLabels: As in ``PodPlacement``.
    public func nodes(among nodes: [Node], knownLabels: Set<String>? = nil) -> [Node] {
        var pod = Pod(namespace: namespace, name: name)
        pod.spec = spec["template", "spec"] ?? [:]
        pod.json["spec", "tolerations"] = .array((pod.spec["tolerations"]?.arrayValue ?? []) + Self.tolerations)
        let placement = PodPlacement(of: pod, knownLabels: knownLabels)
        return nodes.filter { placement.untoleratedTaint(of: $0) == nil && placement.selects($0) }
    }
}
