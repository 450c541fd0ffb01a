import APIMachinery
public import CorbelAPI

/// Drains the nodes of a site in turn, on paper, and finds the pods that have nowhere to go or cannot be evicted.
struct DrainCheck {
    /// The most findings that are listed.
    private static let findingLimit = 20

    private var nodes: [Node]
    private(set) var pods: [Pod]
    private let budgets: [PodDisruptionBudget]
    /// The virtual machines that need no room on another host, as `namespace/name`. They have findings of their own.
    private let unmigratable: Set<String>
    /// The objects that have a finding. Each gets only one.
    private var reported: Set<ObjectKey> = []
    private(set) var findings: [Finding] = []

    init(of site: SiteWorkloads) {
        (nodes, pods, budgets) = (site.nodes, site.pods, site.budgets)
        unmigratable = Set(site.unmigratableMachines.map { $0.name })
    }

    /// Adds a node for a host that replaces another. It has no node yet, so it is assumed to be like that one.
    mutating func add(_ successor: String, like host: String) {
        guard var node = nodes.first(where: { $0.name == host }), !nodes.contains(where: { $0.name == successor })
        else { return }
        node.name = successor
        node.labels["kubernetes.io/hostname"] = successor
        node.isUnschedulable = false
        nodes.append(node)
        for var pod in pods where pod.nodeName == host && (pod.isFromDaemonSet || pod.isMirror) {
            pod.nodeName = successor
            pods.append(pod)
        }
    }

    /// Moves the pods of a host to others. Those that fit nowhere return to it afterwards, unless it leaves.
    mutating func drain(_ host: String, isLeaving: Bool) {
        // The only node of a cluster is not drained.
        guard nodes.count > 1, nodes.contains(where: { $0.name == host }) else { return }
        var waiting: [Int] = []
        for index in pods.indices where pods[index].nodeName == host {
            let pod = pods[index]
            if let machine = pod.virtualMachine {
                // KubeVirt migrates it to a new pod with the same requests, whatever its budget allows.
                guard !unmigratable.contains(machine) else { continue }
            } else {
                guard !pod.isFromDaemonSet, !pod.isMirror, allowsEviction(of: pod, from: host) else { continue }
                // An operator decides for itself whether its pod gets a successor, and where.
                guard !pod.isFromOperator else { continue }
            }
            reportIfOnlyDNSServer(pod, on: host)
            pods[index].nodeName = destination(of: pod, from: host, isLeaving: isLeaving)
            if pods[index].nodeName == nil, pod.controllerReference != nil { waiting.append(index) }
        }
        if isLeaving {
            nodes.removeAll { $0.name == host }
        } else {
            for index in waiting { pods[index].nodeName = host }
        }
    }

    private mutating func reportIfOnlyDNSServer(_ pod: Pod, on host: String) {
        guard pod.servesDNS, pods.count(where: \.servesDNS) == 1 else { return }
        report(
            .warns, .dnsInterrupted, about: pod.key, on: host,
            "the drain of \(host) interrupts the cluster's DNS, whose only replica runs there",
            remedy: "at the site, run `kubectl scale -n kube-system deployment/coredns --replicas=2`")
    }

    // MARK: Budgets

    private mutating func allowsEviction(of pod: Pod, from host: String) -> Bool {
        let covering = budgets.filter { $0.covers(pod) }
        guard pod.isSubjectToBudgets, let budget = covering.first else { return true }
        if covering.count > 1 {
            let names = covering.map(\.name).joined(separator: ", ")
            report(
                .blocks, .drainBlocked, about: budget.key, on: host,
                "\(host) cannot be drained: \(pod.subject) has more than one PodDisruptionBudget: \(names)",
                remedy: "let only one of them select the pod")
            return false
        }
        let placed = pods.filter { $0.nodeName != nil && budget.covers($0) }
        let healthy = placed.count(where: \.isReady)
        // Kubernetes allows no eviction if it cannot tell how many pods a budget should have.
        let isUnusable = budget.json["status", "expectedPods"]?.intValue == 0
        guard budget.counts(pod), healthy <= budget.desiredHealthy || isUnusable else { return true }
        let counts = "requires \(budget.desiredHealthy) ready pods, and \(healthy) are ready at that point"
        let cause =
            "the PodDisruptionBudget \(budget.namespace)/\(budget.name) "
            + (isUnusable ? "selects pods whose number Kubernetes cannot tell" : counts)
        if pod.isFromOperator || !budget.ownerReferences.isEmpty {
            report(
                .warns, .drainBlocked, about: budget.key, on: host, "the drain of \(host) may wait: \(cause)",
                remedy: "none, if its operator lifts the budget for a cordoned node, as many do")
            return true
        }
        // Pods that are not ready now may be by then.
        let isCertain = placed.count <= budget.desiredHealthy || isUnusable
        report(
            isCertain ? .blocks : .risks, .drainBlocked, about: budget.key, on: host,
            "\(host) cannot be drained: \(cause)",
            remedy: "at the site, relax the budget, or see that more of its pods can be ready on other hosts")
        return false
    }

    // MARK: Placement

    /// Returns the node for the successor of an evicted pod: of those where it fits, the one with the fewest pods.
    private mutating func destination(of pod: Pod, from host: String, isLeaving: Bool) -> String? {
        guard let owner = pod.controllerReference else {
            report(
                .risks, .podNotReplaced, about: pod.key, on: host,
                "the drain of \(host) deletes \(pod.subject), which has no controller to replace it",
                remedy: "run it in a Deployment, or create it again afterwards")
            return nil
        }
        // It is normal for a pod to wait for the host that has its data.
        if pod.hasLocalVolume, !isLeaving { return nil }
        let placement = PodPlacement(of: pod)
        let placed = Dictionary(grouping: pods) { $0.nodeName ?? "" }
        let others = nodes.filter { $0.name != host }.sorted {
            (placed[$0.name]?.count ?? 0, $0.name) < (placed[$1.name]?.count ?? 0, $1.name)
        }
        var reasons: Set<String> = pod.hasLocalVolume ? ["its volume is on \(host)"] : []
        for node in others where !pod.hasLocalVolume {
            guard let reason = placement.unschedulableReason(on: node, beside: placed[node.name] ?? []) else {
                return node.name
            }
            reasons.insert(reason)
        }
        let causes = reasons.sorted().joined(separator: "; ")
        if let machine = pod.virtualMachine {
            report(
                .risks, .virtualMachineNotMigrated, about: pod.key, on: host,
                "the drain of \(host) waits for the virtual machine \(machine), which fits on no other host: \(causes)",
                remedy: "see that another host can run it, or stop it for the drain")
            return nil
        }
        // Selectors, taints and anti-affinity are what the user has chosen. A lack of room is not.
        let lacksRoom = reasons.contains { $0.hasPrefix(PodPlacement.insufficient) }
        report(
            lacksRoom || isLeaving ? .risks : .warns, .podDoesNotFit,
            about: ObjectKey(owner.groupKind, namespace: pod.namespace, name: owner.name), on: host,
            "\(isLeaving ? "without \(host)" : "while \(host) is drained"), \(pod.subject) fits on no other host: "
                + causes,
            remedy: lacksRoom
                ? "add a host, or lower the requests of some pods"
                : "let another host run it, unless it may be down for that long")
        return nil
    }

    private mutating func report(
        _ severity: Finding.Severity, _ reason: Finding.Reason, about key: ObjectKey, on host: String,
        _ message: String, remedy: String
    ) {
        // Lesser findings must not crowd out a blocker.
        guard findings.count(where: { $0.severity == severity }) < Self.findingLimit, reported.insert(key).inserted
        else { return }
        findings.append(
            Finding(severity, reason, host: host, message: DryRunVerdict.excerpt(of: message), remedy: remedy))
    }
}

extension Pod {
    fileprivate var servesDNS: Bool {
        namespace == "kube-system" && ["kube-dns", "coredns"].contains(label("k8s-app") ?? "")
    }

    /// The VirtualMachineInstance that the pod runs, as `namespace/name`.
    fileprivate var virtualMachine: String? {
        guard runsVirtualMachine, let owner = controllerReference else { return nil }
        return "\(namespace)/\(owner.name)"
    }

    /// The pod in a sentence, such as `a pod of the Deployment till/till`.
    fileprivate var subject: String {
        controllerReference.map { "a pod of the \($0.kind) \(namespace)/\($0.name)" } ?? "the pod \(namespace)/\(name)"
    }
}

extension SiteWorkloads {
    /// Whether a plan depends on what runs at the site, because it drains hosts, replaces pods, or waits for probes.
    public static func affects(_ plan: UpdatePlan, from running: ClusterRevision?) -> Bool {
        let hasProbes = running?.layers.contains { !$0.readyToProceed.isEmpty } == true
        return !plan.drainedHosts.isEmpty || plan.diff.layers.contains { $0.impact == .workloadRollout }
            || hasProbes && plan.hosts.contains { $0.impact.touchesHosts }
    }

    /// Returns a check of a revision's content with the findings about the workloads, which are stored with it.
    public func adding(
        to content: ContentCheck?, for plan: UpdatePlan, leaving: [String] = [], successors: [String: String] = [:]
    ) -> ContentCheck? {
        let found = findings(for: plan, leaving: leaving, successors: successors)
        guard !found.isEmpty else { return content }
        var check = content ?? ContentCheck()
        check.findings += found
        return check
    }

    /// Returns what would go wrong in the drains of the hosts that leave, and then in those of an update.
    func drainFindings(for plan: UpdatePlan, leaving: [String], successors: [String: String]) -> [Finding] {
        guard !leaving.isEmpty || !plan.drainedHosts.isEmpty else { return [] }
        if let omission = self.omission {
            return [
                Finding(
                    .warns, .workloadsUnknown, message: "the workloads of the site are not known: \(omission)",
                    remedy: "check at the site that its budgets allow a drain, and that the other hosts have room")
            ]
        }
        var check = DrainCheck(of: self)
        for host in leaving {
            if let successor = successors[host] { check.add(successor, like: host) }
        }
        for host in leaving { check.drain(host, isLeaving: true) }
        for host in plan.drainedHosts { check.drain(host, isLeaving: false) }
        return check.findings
    }
}

extension UpdatePlan {
    /// The hosts that the update drains, in order.
    var drainedHosts: [String] {
        fromRevision == nil ? [] : hosts.filter { $0.impact >= .rollingUpgrade }.map { $0.name }
    }
}

extension SiteWorkloads {
    /// Whether all pods of a host can be evicted within their budgets, and are certain to be replaced on other hosts.
    /// A host with a local volume is needed even without pods.
    public func canSpare(_ host: String) -> Bool {
        var check = DrainCheck(of: self)
        check.drain(host, isLeaving: true)
        return check.findings.isEmpty && !pods.contains { $0.nodeName == host && $0.isFromOperator }
            && !self.localVolumes.values.contains(host)
    }
}
