public import ControlLoop
public import CorbelAPI

/// Reconciles Cluster API's Machine: creates the host's two objects, carries the contract's fields between them, gives
/// the node the labels and taints of its pool, and deletes the machine in Cluster API's order.
///
///     phase          entered when
///     Pending        the bootstrap Secret does not exist
///     Provisioning   the Secret exists, the host's agent has not accepted the machine
///     Provisioned    the agent has; the node has not appeared
///     Running        the node has appeared            Updating: a task disrupts the host
///     Failed         the bootstrap task has failed    Unknown: the node cannot be reached
///     Deleting       a deletion was requested
public struct MachineReconciler: Reconciler {
    public let name = "machine"
    public var primary: GroupKind { Machine.groupKind }
    /// Of the status that this reconciler writes, only the progress of a deletion calls for another step.
    public var predicate: ChangePredicate { .intent { [$0.json["status", "deletion"]] } }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let heads = [Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind].map {
            Watching.cluster(of: $0, wakes: Machine.groupKind)
        }
        let own = [
            Watching.machines(of: HostMachine.groupKind, .intent(andStatus: Self.read)) { $0.name == $1.name },
            Watching.machines(of: HostConfig.groupKind) { $0.name == $1.name },
            Watching.machines(of: Secret.groupKind, Watching.presence) {
                ObjectName.bootstrapSecret($0.name) == $1.name
            },
        ]
        let leaving = [EdgeControlPlane.groupKind, Pod.groupKind, PodDisruptionBudget.groupKind].map {
            Watching.machines(of: $0)
        }
        return heads + own + leaving + [Watching.machines(of: Node.groupKind) { $0.hostName == $1.name }]
    }

    /// Returns the status that this reconciler reads. The progress of a member's task is reported elsewhere: only its
    /// end matters here.
    private static func read(of host: Unstructured) -> [JSONValue?] {
        let machine = HostMachine(json: host.json)
        var status = host.json["status"]
        status?["slots"] = nil
        if machine.hasJoined, let task = machine.taskStatus, !task.phase.isFinal {
            status?["task"] = .string(task.id)
        }
        return [status]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let machine: Machine = snapshot.get(Machine.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        let scope = ClusterScope(snapshot, of: machine)
        guard !scope.isPaused(machine) else { return .done }
        var decision = Decision()
        if machine.isDeleting {
            MachineDeletion(machine, scope, term, now).advance(&decision)
            return decision.outcome
        }
        ensureHostObjects(machine, scope, &decision)
        let view = MachineView(machine, in: scope)
        copyContractFields(machine, view, scope, &decision)
        if let wait = view.obstacle { decision.wait(wait) }
        var status = machine
        MachineStatus(view, scope, now).write(into: &status)
        decision.updateStatus(status, from: machine)
        if let node = view.node { decision.update(admitted(node, view, scope), from: node) }
        return decision.outcome
    }

    /// Returns the node without the taint that it has registered with. Its host is wanted, so pods may come.
    private func admitted(_ node: Node, _ view: MachineView, _ scope: ClusterScope) -> Node {
        var admitted = node
        let taints = node.spec["taints"]?.arrayValue ?? []
        let rest = taints.filter { $0["key"] != .string(WellKnown.uninitializedNode) }
        if rest != taints { admitted.json["spec", "taints"] = rest.isEmpty ? .none : .some(.array(rest)) }
        // While a host joins, kubeadm writes the node's taints too.
        guard view.hasJoined, let propagation = NodePropagation(to: view.machine, in: scope) else { return admitted }
        return propagation.applied(to: admitted)
    }

    private func ensureHostObjects(_ machine: Machine, _ scope: ClusterScope, _ decision: inout Decision) {
        let role: HostPool.Role = machine.isControlPlane ? .controlPlane : .worker
        let revision = machine.annotation(Annotation.revision) ?? ""
        let labels = machine.labels
        if scope.find(machine.name) as HostConfig? == nil {
            var config = HostConfig(namespace: machine.namespace, name: machine.name)
            config.labels = labels
            config.setController(machine)
            config.mode = machine.bootstrapMode
            config.role = role
            config.revision = revision
            decision.create(config)
        }
        if scope.hostMachine(of: machine) == nil {
            var host = HostMachine(namespace: machine.namespace, name: machine.name)
            host.labels = labels
            host.finalizers = [HostMachine.finalizer]
            host.setController(machine)
            host.clusterName = machine.clusterName
            host.hostName = machine.hostName
            host.role = role
            host.providerID = "corbel://\(machine.hostName)"
            decision.create(host)
        }
    }

    /// Copies the contract's fields from the provider's objects into the Machine.
    private func copyContractFields(
        _ machine: Machine, _ view: MachineView, _ scope: ClusterScope, _ decision: inout Decision
    ) {
        let config: HostConfig? = scope.find(machine.name)
        var filled = machine
        if config?.dataSecretCreated == true, let secret = config?.dataSecretName { filled.dataSecretName = secret }
        if let providerID = view.hostMachine?.providerID { filled.providerID = providerID }
        if let running = view.hostMachine?.running, view.hasBootstrapped {
            filled.version = "v\(running.kubernetesVersion)"
        }
        // An update may have kept a host from leaving that was given up. It is back, and its pool may want it again.
        if view.node?.isReady == true { filled.annotations[Annotation.hostIsDead] = nil }
        decision.update(filled, from: machine)
    }
}

/// The term of the leader that issues tasks: agents reject tasks of an older term. At the hub, which has no lease
/// with its hosts, it is 0.
public struct LeadershipTerm: Sendable, Hashable {
    public var transitions: Int

    public init(transitions: Int) { self.transitions = transitions }
}
