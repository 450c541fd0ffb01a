import APIMachinery
public import ControlLoop
public import CorbelAPI

/// Reconciles Cluster API's Machine: creates its HostConfig and HostMachine, copies the contract's fields from them,
/// gives the Node the labels and taints of its pool, and deletes the Machine in Cluster API's order.
///
///     phase          entered when
///     Pending        the bootstrap Secret does not exist
///     Provisioning   the Secret exists, the host's agent has not accepted the machine
///     Provisioned    the agent has accepted it, the node has not appeared
///     Running        the node has appeared            Updating: a task disrupts the host
///     Failed         the bootstrap task has failed    Unknown: the node cannot be reached
///     Deleting       a deletion was requested
public struct MachineReconciler: Reconciler {
    public let name = "machine"
    public var primary: GroupKind { Machine.groupKind }
    /// Of the status that this reconciler writes, only the progress of a deletion calls for another step.
    public var predicate: ChangePredicate { .spec { [Machine($0).deletion.json] } }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        let clusterKinds = [Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind].map {
            Watching.cluster(of: $0, wakes: Machine.groupKind)
        }
        let own = [
            Watching.machines(of: HostMachine.groupKind, .spec(andStatus: Self.relevantStatus)) { $0.name == $1.name },
            Watching.machines(of: HostConfig.groupKind) { $0.name == $1.name },
            Watching.machines(of: Secret.groupKind, Watching.presence) {
                ObjectName.bootstrapSecret($0.name) == $1.name
            },
        ]
        let others = [
            Watching.machines(of: EdgeControlPlane.groupKind),
            Watching.machines(of: Pod.groupKind) { Pod($1).isNetworkAgent(of: $0.hostName) },
            Watching.machines(of: PodDisruptionBudget.groupKind),
        ]
        return clusterKinds + own + others + [Watching.machines(of: Node.groupKind) { $0.hostName == $1.name }]
    }

    /// Returns the part of a HostMachine's status that this reconciler reads. Of a member's task, only the end matters.
    private static func relevantStatus(of object: Unstructured) -> [JSONValue?] {
        var host = HostMachine(object)
        host.slots = nil
        if host.hasJoined, let task = host.taskStatus, !task.phase.isFinal {
            host.taskStatus = HostTaskStatus(id: task.id, phase: .accepted)
        }
        return [host.status]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let machine: Machine = snapshot.get(Machine.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        let scope = ClusterScope(snapshot, of: machine)
        var decision = Decision()
        guard !scope.isPaused(machine) else {
            // A pause must not keep traffic from a node that has recovered.
            if let node = scope.node(ofHost: machine.hostName), node.isReady {
                decision.update(node.deferringLoadBalancers(in: snapshot, now: now), from: node)
                reportNetwork(of: node, in: snapshot, now: now, &decision)
            }
            return decision.outcome
        }
        if machine.isDeleting {
            MachineDeletion(machine, scope, term, now).advance(&decision)
            return decision.outcome
        }
        ensureHostObjects(machine, scope, &decision)
        let view = MachineView(machine, in: scope)
        copyContractFields(machine, view, scope, &decision)
        if let wait = view.blocker { decision.wait(wait) }
        var status = machine
        MachineStatus(view, scope, now).write(into: &status)
        decision.updateStatus(status, from: machine)
        guard let node = view.node else { return decision.outcome }
        decision.update(initialized(node, view, scope).deferringLoadBalancers(in: snapshot, now: now), from: node)
        reportNetwork(of: node, in: snapshot, now: now, &decision)
        return decision.outcome
    }

    private func reportNetwork(of node: Node, in snapshot: Snapshot, now: Timestamp, _ decision: inout Decision) {
        let reported = node.reportingNetwork(in: snapshot, now: now)
        decision.updateStatus(reported, from: node)
        // The condition and the exclusion from load balancers depend on other nodes, which do not wake this machine.
        if node.awaitsNetwork || node.isReady && (reported.isStartingNetwork || node.defersLoadBalancers) {
            decision.requeue(after: .seconds(10))
        }
    }

    /// Returns `node` with the settings of its pool, and without the `uninitialized` taint that it registered with.
    private func initialized(_ node: Node, _ view: MachineView, _ scope: ClusterScope) -> Node {
        var initialized = node
        if node.isUninitialized { initialized.taints.removeAll { $0.key == WellKnown.uninitializedNode } }
        // While a host joins, kubeadm writes the node's taints too.
        guard view.hasJoined, let propagation = NodePropagation(to: view.machine, in: scope) else { return initialized }
        return propagation.applied(to: initialized)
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
        // An update may have delayed the removal of a host that was marked as dead, and the host has returned since.
        if view.node?.isReady == true { filled.annotations[Annotation.hostIsDead] = nil }
        decision.update(filled, from: machine)
    }
}
