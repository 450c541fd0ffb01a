import APIMachinery
public import ControlLoop
public import CorbelAPI

/// Fences dead hosts, so that Kubernetes starts their stateful pods and virtual machines elsewhere
/// (https://kubernetes.io/docs/concepts/cluster-administration/node-shutdown/#non-graceful-node-shutdown).
///
///     phase            ends when                                  by
///     none             the node has been unreachable for a while  this reconciler, for one host at a time
///     PoweringOff      the BMC reports Off      a ``PowerOrder``, or a person
///     Evacuating       the tainted node has no pods and volumes   this reconciler
///     PoweringOn       the BMC reports On       a ``PowerOrder``; not after a person's confirmation
///     AwaitingReturn   the kubelet reports again                  this reconciler, which then removes the taint
public struct FencingReconciler: Reconciler {
    /// The annotation of a Node with which a person confirms that its host is off, by the value `true`.
    public static let confirmation = "corbel.dev/powered-off"
    static let taintKey = "node.kubernetes.io/out-of-service"
    /// Tells the taints of this reconciler from those of users, which it leaves alone.
    private static let taintValue = "fenced"

    public let name = "fencing"
    public var primary: GroupKind { EdgeCluster.groupKind }
    public var predicate: ChangePredicate {
        let fields = EdgeCluster.fields
        return .spec { cluster in
            [fields.fences.path, fields.bmcs.path, fields.hostsInMaintenance.path].map { cluster.json[path: $0] }
        }
    }

    public init() {}

    public var watches: [WatchedKind] {
        [Node.groupKind, Machine.groupKind, HostMachine.groupKind, Cluster.groupKind].map { kind in
            WatchedKind(kind) { object, snapshot in
                let isMarked = kind == Node.groupKind && Self.isMarked(Node(object))
                return snapshot.list(EdgeCluster.self).filter { isMarked || $0.usesFencing }.map(\.key)
            }
        } + [
            WatchedKind(Pod.groupKind, predicate: .matching { $0.new == nil }) { _, snapshot in
                snapshot.list(EdgeCluster.self).filter { !$0.fences.isEmpty }.map(\.key)
            }
        ]
    }

    private static func isMarked(_ node: Node) -> Bool {
        node.annotation(confirmation) != nil || node.taints.contains(where: isOwn)
    }

    private static func isOwn(_ taint: Taint) -> Bool { taint.key == taintKey && taint.value == taintValue }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let stored = scope.edgeCluster, scope.hasWorkloadAPI, !scope.isPaused(stored),
            stored.usesFencing || snapshot.list(Node.self).contains(where: Self.isMarked)
        else { return .done }
        var (cluster, decision) = (stored, Decision())
        let rules = FencingRules(scope, now: now)
        cluster.fences = stored.fences.compactMap { advance($0, scope, rules, &decision) }
        for view in rules.unreachable where !stored.fences.contains(where: { $0.host == view.host }) {
            if let fence = start(view, in: cluster, rules, now: now, &decision) { cluster.fences.append(fence) }
        }
        decision.updateStatus(cluster, from: stored)
        for fence in cluster.fences where !stored.fences.contains(where: { $0.host == fence.host }) {
            let message = "\(fence.host) is unreachable, and is fenced"
            decision.recordEvent(EventDraft(about: stored, .warning, reason: "Fencing", message: message))
        }
        // A Node follows the stored fences, so that a refused write above cannot leave it without its taint.
        for node in snapshot.list(Node.self) {
            let fence = stored.fences.first { $0.host == node.name }
            decision.update(marked(node, by: fence, now: now), from: node)
            guard fence == nil, !node.isUnreachable, node.annotation(Self.confirmation) != nil else { continue }
            let message = "\(node.name) has reported within the last minute; confirm that it is off once it is NotReady"
            decision.recordEvent(EventDraft(about: stored, .warning, reason: "ConfirmationRefused", message: message))
        }
        return decision.outcome
    }

    private func start(
        _ view: MachineView, in cluster: EdgeCluster, _ rules: FencingRules, now: Timestamp, _ decision: inout Decision
    ) -> Fence? {
        var fence = Fence()
        (fence.host, fence.machineUID) = (view.host, view.machine.uid)
        if view.isConfirmedOff {
            (fence.phase, fence.isManual) = (.evacuating, true)
            return fence
        }
        guard cluster.fencing.isEnabled else { return nil }
        let remaining = view.timeToBoot(within: .seconds(cluster.fencing.afterSeconds), now: now)
        guard remaining <= .zero else {
            decision.requeue(after: remaining)
            return nil
        }
        let busy = cluster.fences.first { [.poweringOff, .evacuating].contains($0.phase) }
        if let blocker = rules.blocker(of: view) ?? busy.map({ ("\($0.host) is first", "that host is evacuated") }) {
            wait(view, "is not fenced: \(blocker.0)", until: "\(blocker.1); or \(Self.advice(view.host))", &decision)
            decision.requeue(after: .seconds(60))
            return nil
        }
        fence.phase = .poweringOff
        return fence
    }

    /// Returns `nil` once the fence has ended.
    private func advance(
        _ fence: Fence, _ scope: ClusterScope, _ rules: FencingRules, _ decision: inout Decision
    ) -> Fence? {
        guard let view = fence.view(in: scope), let node = view.node else { return nil }
        var next = fence
        let afterEvacuation: Fence.Phase = fence.isManual ? .awaitingReturn : .poweringOn
        switch fence.phase {
        case .poweringOff where node.isUnreachable && view.isConfirmedOff,
            .poweringOn where node.isUnreachable && view.isConfirmedOff && !node.isOutOfService:
            (next.phase, next.isManual) = (.evacuating, true)
        case .poweringOff where !node.isUnreachable || rules.blocker(of: view) != nil:
            // The order may have arrived already.
            next.phase = .poweringOn
        case .poweringOff:
            wait(view, "is being switched off", until: "it is off; or \(Self.advice(view.host))", &decision)
        case .evacuating where !node.isOutOfService:
            if !node.isUnreachable { next.phase = afterEvacuation }
        case .evacuating:
            if let rest = Self.remains(on: node, in: scope.snapshot) {
                wait(view, "is fenced, and still has \(rest)", until: "Kubernetes has released them", &decision)
            } else {
                next.phase = afterEvacuation
            }
        case .poweringOn:
            // Without the taint, the node's last report may be from before the loss of its power.
            let isBack = node.isOutOfService && !node.isUnreachable
            if isBack || scope.edgeCluster?.bmcs[fence.host] == nil { next.phase = .awaitingReturn }
        case .awaitingReturn:
            // Without the taint, the site gave up before the host was off, and starts again when it may.
            guard node.isUnreachable, node.isOutOfService else { return nil }
            wait(view, "is fenced", until: "it starts and reports again, or leaves its pool", &decision)
        }
        return next
    }

    private func marked(_ node: Node, by fence: Fence?, now: Timestamp) -> Node {
        var marked = node
        if fence?.phase == .evacuating, node.isUnreachable, !node.isOutOfService {
            var taint = Taint(Self.taintKey, .noExecute, timeAdded: now)
            taint.value = Self.taintValue
            marked.taints.append(taint)
        }
        guard !node.isUnreachable else { return marked }
        // A confirmation counts only for the outage in which it was given.
        if node.annotation(Self.confirmation) != nil { marked.annotations[Self.confirmation] = nil }
        if fence == nil, node.taints.contains(where: Self.isOwn) { marked.taints.removeAll(where: Self.isOwn) }
        return marked
    }

    /// Returns what Kubernetes has yet to take from a tainted node; `nil` if nothing.
    private static func remains(on node: Node, in snapshot: Snapshot) -> String? {
        let taint = Taint(taintKey, .noExecute)
        let own = snapshot.list(Pod.self).filter { $0.nodeName == node.name && !$0.isMirror && !$0.isFinished }
        // These keep their volumes, and run again when the host returns.
        let staying = own.filter { pod in !pod.isDeleting && pod.tolerations.contains { $0.tolerates(taint) } }
        let attached = node.json["status", "volumesAttached"]?.arrayValue?.count ?? 0
        let (pods, volumes) = (own.count - staying.count, max(0, attached - Set(staying.flatMap(\.volumeClaims)).count))
        return pods + volumes == 0 ? nil : "pods (\(pods)) or attached volumes (\(volumes))"
    }

    private static func advice(_ host: String) -> String {
        "an operator confirms that it is off, with `kubectl annotate node \(host) \(confirmation)=true`"
    }

    private func wait(_ view: MachineView, _ state: String, until remedy: String, _ decision: inout Decision) {
        decision.wait(Wait(.fencing, "\(view.host) \(state)", on: view.machine.key, unblockedBy: remedy))
    }
}

extension Fence {
    /// Returns `nil` if the Machine is gone. A restored snapshot may have the fence of an earlier Machine.
    func view(in scope: ClusterScope) -> MachineView? {
        scope.machine(ofHost: self.host).flatMap { $0.uid == self.machineUID ? MachineView($0, in: scope) : nil }
    }
}

extension EdgeCluster {
    fileprivate var usesFencing: Bool { self.fencing.isEnabled || !self.fences.isEmpty }
}

extension MachineView {
    fileprivate var isConfirmedOff: Bool { node?.annotation(FencingReconciler.confirmation) == "true" }
}

extension Node {
    fileprivate var isOutOfService: Bool { taints.contains { $0.key == FencingReconciler.taintKey } }
}
