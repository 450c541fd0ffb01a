public import ControlLoop
public import CorbelAPI

/// Creates the bootstrap Secret with which a host initialises or joins the cluster and, after the pivot, the host's
/// permission to read it.
///
/// No reconciler creates a credential. The first host generates the cluster's CAs itself. For the other hosts, the
/// site's leader publishes a short-lived token, and for the control plane the CAs, in the Secret `<cluster>-join`, with
/// an entry for each role. This reconciler copies the entry. The agent's client encrypts both Secrets.
public struct HostConfigReconciler: Reconciler {
    public let name = "host-config"
    public var primary: GroupKind { HostConfig.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let shared = [
            Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind, Secret.groupKind,
        ].map { Watching.cluster(of: $0, wakes: HostConfig.groupKind) }
        let certificates = WatchedKind(
            HostMachine.groupKind,
            predicate: .matching { change in
                change.old.flatMap { HostMachine($0).certificates }
                    != change.new.flatMap { HostMachine($0).certificates }
            },
            affects: { host, _ in [HostConfig.key(namespace: host.namespace, name: host.name)] })
        let access = [Role.groupKind, RoleBinding.groupKind].map {
            Watching.cluster(of: $0, Watching.presence, wakes: HostConfig.groupKind)
        }
        // This Secret has no label of its cluster.
        let settings = WatchedKind(Secret.groupKind) { secret, snapshot in
            let cluster = String(secret.name.prefix { $0 != "." })
            guard secret.name == ClusterSettings.secretName(of: cluster) else { return [] }
            return snapshot.list(HostConfig.self, namespace: secret.namespace, with: .cluster, cluster).map(\.key)
        }
        return shared + access + [
            settings, Watching.sameName(of: Machine.groupKind, .spec, wakes: HostConfig.groupKind), certificates,
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let config: HostConfig = snapshot.get(HostConfig.self, namespace: key.namespace, name: key.name),
            !config.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, of: config)
        var decision = Decision()
        let content = BootstrapContent(config, scope)
        let access = scope.hasWorkloadAPI ? content.machine.map { HostAccess($0, project: scope.hubNamespace) } : nil
        let isRevoked = scope.edgeCluster?.revokedHosts.contains(content.host) == true
        // A pause does not delay the end of access.
        if isRevoked { access?.end(in: scope, &decision) }
        guard !scope.isPaused(config) else { return decision.outcome }
        if !isRevoked { access?.ensure(in: scope, &decision) }
        let present: Secret? = scope.find(ObjectName.bootstrapSecret(config.name))
        if let wait = content.blocker {
            // A removed key must not stay valid because something else is missing.
            if let present, present.label(WellKnown.clusterName) == scope.name {
                decision.update(content.refreshing(present, needsJoinMaterial: false), from: present)
            }
            decision.wait(wait)
            return decision.outcome
        }
        guard let present else {
            decision.create(content.secret(over: nil))
            return decision.outcome
        }
        guard present.label(WellKnown.clusterName) == scope.name else {
            // The deletion of that Secret does not wake this reconciler.
            decision.requeue(after: .seconds(60))
            decision.wait(
                Wait(
                    .bootstrapSecretNameTaken,
                    "the Secret \(present.name) was not created by Corbel, which needs this name for host settings",
                    on: present.key,
                    unblockedBy: "the Secret \(present.name) is deleted, or created under another name"))
            return decision.outcome
        }
        let host = scope.hostMachine(ofHost: content.host)
        // A kubelet whose certificate expired while its host was off needs a join token to request a new one.
        let lacksCertificate = host?.certificates?.ends(within: .seconds(3600), of: now) ?? false
        if host?.hasBootstrapped != true {
            decision.update(content.secret(over: present), from: present)
        } else {
            // A host that has booted its target system may keep trying to join for longer than a token lasts.
            let needsJoinMaterial = host?.hasJoined != true || lacksCertificate
            decision.update(content.refreshing(present, needsJoinMaterial: needsJoinMaterial), from: present)
        }
        var status = config
        status.dataSecretName = present.name
        status.dataSecretCreated = true
        status.observedGeneration = config.generation
        status.set(Condition(.ready, .isTrue, reason: .ready), now: now)
        decision.updateStatus(status, from: config)
        return decision.outcome
    }
}
