import ControlLoop
import CorbelAPI

/// What one pass of the ``InstanceController`` has read, and the writes, waits and calls that it decides on.
struct InstancePass {
    static let author = "provider"

    let scope: ClusterScope
    let cluster: EdgeCluster
    let now: Timestamp
    /// The provisioned Machines.
    let machines: [Machine]
    private let secret: ProvisioningSecret
    private let found: Result<[Instance], ProviderError>?
    var decision = Decision()
    private(set) var calls: [InstanceController.Call] = []
    /// The hosts whose names this pass retires.
    private var retired: [String] = []

    init(
        _ scope: ClusterScope, _ cluster: EdgeCluster, _ secret: ProvisioningSecret,
        found: Result<[Instance], ProviderError>?, now: Timestamp
    ) {
        self.scope = scope
        self.cluster = cluster
        self.secret = secret
        self.found = found
        self.now = now
        machines = scope.machines.filter { $0.instanceState != nil }
    }

    var instances: [Instance] { if case .success(let all)? = found { all } else { [] } }
    var failure: ProviderError? { if case .failure(let error)? = found { error } else { nil } }

    func power(of name: String) -> Instance.PowerState? { instances.first { $0.name == name }?.power }

    /// Whether a host has been drained, and has left the datastore.
    func isReleased(_ machine: Machine) -> Bool { machine.isDeleting && scope.hostMachine(of: machine) == nil }

    var unwanted: [Instance] {
        let wanted = Set(machines.filter { !isReleased($0) }.compactMap(\.instanceName) + kept.map { $0.name })
        return instances.filter { !wanted.contains($0.name) }.sorted { $0.name < $1.name }
    }

    /// The instances from before a restore that still exist, until a Machine has adopted them. Their disks may have the
    /// only copy of a volume.
    private var kept: [InstanceRecord] {
        guard let records = cluster.restoredFrom?.instances else { return [] }
        let listed: [String] = instances.filter { $0.power != .deleting }.map { $0.name }
        let existing = Set(failure == nil ? listed : cluster.instances.map { $0.name })
        let unadopted = existing.subtracting(machines.compactMap(\.instanceName))
        return records.filter { unadopted.contains($0.name) && !cluster.revokedHosts.contains($0.host) }
    }

    // MARK: Steps

    /// A cluster whose provider has never responded can be deleted without it. One that moves keeps its machines.
    mutating func maintainFinalizer() {
        if cluster.isDeleting, cluster.isMoving { decision.removeFinalizer(Finalizer.instances, from: cluster) }
        guard !cluster.isDeleting, !cluster.isMoving, !cluster.finalizers.contains(Finalizer.instances),
            cluster.isAtSite || found != nil && failure == nil
        else { return }
        var marked = cluster
        marked.finalizers.append(Finalizer.instances)
        decision.update(marked, from: cluster)
    }

    func assignInstance(to machine: inout Machine) {
        // The Machine's pool has not seen the new name yet, and will remove the Machine.
        guard !cluster.isRetired(machine.hostName), !retired.contains(machine.hostName) else { return }
        let adopted = kept.first { $0.host == machine.hostName }
        guard adopted != nil || cluster.restoredFrom?.instances.contains(where: { $0.host == machine.hostName }) != true
        else { return }
        machine.annotations[Annotation.instance] = adopted?.name ?? secret.newName(for: machine)
        machine.annotations[Annotation.hostKey] = adopted?.publicKeyDigest
    }

    /// Returns whether a Machine may go. If its host has had credentials, the host's name must be retired first.
    mutating func retireHost(of machine: Machine) -> Bool {
        guard machine.hostKey != nil, !cluster.isRetired(machine.hostName) else { return true }
        retired.append(machine.hostName)
        return false
    }

    /// Retires the names of revoked hosts, and of those whose instances a restore has not found.
    mutating func retireRevokedAndLostHosts() {
        let provisioned = scope.acceptedPools.filter(\.isProvisioned).flatMap { $0.hosts }
        retired += cluster.revokedHosts.filter(provisioned.contains)
        guard let point = cluster.restoredFrom else { return }
        let present = kept.map { $0.host } + machines.filter { $0.instanceName != nil }.map { $0.hostName }
        let missing = point.instances.map { $0.host }.filter { !present.contains($0) }
        // The credentials of another account find nothing, while all machines run.
        retired += instances.isEmpty ? missing.filter(point.lostHosts.contains) : missing
    }

    mutating func delete(_ unwanted: [Instance]) {
        for instance in unwanted {
            if instance.power != .deleting { calls.append(.delete(instance)) }
            wait(.deletingInstance, "\(instance.name) is being deleted", until: "the provider no longer lists it")
        }
    }

    /// Requests the instance of a Machine if that is due, and explains what the Machine waits for.
    mutating func advance(_ machine: Machine, named name: String, after unwanted: [Instance]) {
        let (host, power) = (machine.hostName, self.power(of: name))
        if machine.isDeleting {
            guard isReleased(machine), power == nil, machine.instanceState != .deleted else { return }
            let period = InstanceController.settlingTime.goNotation
            wait(.deletingInstance, "\(name) may still appear", until: "the provider has not listed it for \(period)")
        } else if machine.instanceState == .requested {
            wait(.creatingInstance, "\(host) is being created as \(name)", until: "the provider has started it")
            // What is left of a force-detached site would delete the hub's instance.
            let prefix = cluster.isAtSite ? secret.namePrefix(of: machine) : ""
            if !unwanted.contains(where: { $0.name.hasPrefix(prefix) }) { create(name, for: machine) }
        } else if machine.instanceState == .lost {
            replaceFirst(machine)
        } else if power != .on {
            wait(
                .instanceDown, "\(host) (\(name)) is \(power == .off ? "powered off" : "not listed") at the provider",
                until: "it runs, or its Machine is deleted and so replaced")
        } else if machine.hostKey == nil {
            wait(
                .creatingInstance, "\(host) (\(name)) has started, and has not used its token yet",
                until: "it boots Corbel's OS image and reaches \(cluster.isAtSite ? "the control plane" : "the hub"), "
                    + "or the Machine \(machine.name) is deleted and so replaced")
        }
    }

    private mutating func create(_ name: String, for machine: Machine) {
        guard !secret.hub.url.isEmpty else {
            return wait(
                .providerFailed, "the hub does not know the name under which new machines reach it",
                until: "`corbel serve` runs with --tls-san")
        }
        guard let template = scope.pool(of: machine)?.machineTemplate, !cluster.isAtSite || cluster.site != nil
        else { return }
        let userData = secret.userData(of: name, host: machine.hostName, in: cluster)
        calls.append(.create(InstanceRequest(name: name, owner: secret.owner, template: template, userData: userData)))
    }

    /// Replaces a lost host before the pivot, when pools replace none.
    private mutating func replaceFirst(_ machine: Machine) {
        guard !cluster.isAtSite else { return }
        if scope.hostMachine(of: machine)?.datastoreMember == nil { return decision.delete(machine) }
        wait(
            .instanceDown, "\(machine.hostName), which had started the cluster, was deleted at the provider",
            until: "the cluster is deleted and created again")
    }

    // MARK: Status

    mutating func wait(after error: ProviderError, _ failure: String) {
        wait(.providerFailed, "\(failure): \(error.description)", until: error.remedy)
    }

    private mutating func wait(_ reason: WaitReason, _ message: String, until remedy: String) {
        decision.wait(Wait(reason, message, on: cluster.key, unblockedBy: remedy))
    }

    mutating func writeStatus(withInstances: Bool) {
        var status = cluster
        status.setWaits(decision.waits, by: Self.author, now: now)
        for host in retired { status.retire(host, now: now) }
        if withInstances {
            status.instances = machines.compactMap { machine -> InstanceRecord? in
                guard let name = machine.instanceName else { return nil }
                var record = InstanceRecord()
                record.host = machine.hostName
                record.name = name
                record.publicKeyDigest = machine.hostKey
                return record
            }
            let hosts = Set(status.instances.map { $0.host })
            status.instances += kept.filter { !hosts.contains($0.host) && !cluster.isRetired($0.host) }
        }
        decision.updateStatus(status, from: cluster)
    }

    // MARK: The provider's kinds

    /// Derives the provider's objects from the EdgeCluster. They go with their Cluster, and the site makes its own.
    mutating func ensureProviderObjects() {
        guard let owner = scope.cluster, !owner.isDeleting, let provider = cluster.infrastructure?.provider
        else { return }
        var head = ProviderCluster(object(provider.clusterKind, named: scope.name, owner: owner))
        head.settings = cluster.infrastructure?.json
        head.controlPlaneEndpoint = owner.controlPlaneEndpoint
        if failure == nil { head.isProvisioned = true }
        head.set(Condition(.ready, .init(failure == nil), reason: failure == nil ? .ready : .notReady), now: now)
        ensure(Unstructured(head))
        var unused = scope.snapshot.list(
            provider.templateKind, namespace: scope.namespace, with: .clusterLabel, scope.name)
        for pool in scope.acceptedPools where pool.isProvisioned {
            let name = ObjectName.pool(pool.name, of: scope.name)
            var template = ProviderMachineTemplate(object(provider.templateKind, named: name, owner: owner))
            template.machine = pool.machineTemplate
            ensure(Unstructured(template))
            unused.removeAll { $0.name == name }
        }
        for template in unused { decision.delete(template) }
    }

    /// Returns the stored object, or else a new one.
    private func object(_ kind: GroupKind, named name: String, owner: Cluster) -> Unstructured {
        if let stored = scope.snapshot[ObjectKey(kind, namespace: scope.namespace, name: name)] { return stored }
        var new = Unstructured(json: [
            "apiVersion": .string(ProviderType.groupVersion.description), "kind": .string(kind.kind),
        ])
        new.name = name
        new.namespace = scope.namespace
        new.labels = [WellKnown.clusterName: scope.name]
        new.ownerReferences = [OwnerReference(to: owner, isController: false)]
        return new
    }

    private mutating func ensure(_ wanted: Unstructured) {
        guard let stored = scope.snapshot[wanted.key] else { return decision.create(wanted) }
        decision.update(wanted, from: stored)
        decision.updateStatus(wanted, from: stored)
    }
}
