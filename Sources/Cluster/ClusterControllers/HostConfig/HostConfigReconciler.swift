public import ControlLoop
public import CorbelAPI

/// Creates the bootstrap Secret of a host, with what it needs to initialise the cluster or to join it, and at a site
/// the host's permission to read it.
///
/// The host that initialises the cluster creates its certificate authorities itself, so its Secret contains no key.
/// The agent that leads the site publishes what other hosts need to join (a short-lived credential, and for the
/// control plane its authorities) in the Secret `<cluster>-join`, with an entry for each role. The data is copied from
/// there: no reconciler ever creates a credential.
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
            predicate: .matching { $0.old?.json["status", "certificates"] != $0.new?.json["status", "certificates"] },
            affects: { host, _ in [HostConfig.key(namespace: host.namespace, name: host.name)] })
        let access = [Role.groupKind, RoleBinding.groupKind].map {
            Watching.cluster(of: $0, Watching.presence, wakes: HostConfig.groupKind)
        }
        return shared + access + [
            Watching.namesake(of: Machine.groupKind, .intent, wakes: HostConfig.groupKind), certificates,
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let config: HostConfig = snapshot.get(HostConfig.self, namespace: key.namespace, name: key.name),
            !config.isDeleting
        else { return .done }
        let scope = ClusterScope(snapshot, of: config)
        guard !scope.isPaused(config) else { return .done }
        var decision = Decision()
        let content = BootstrapContent(config, scope)
        if scope.plane == .site, let machine = content.machine { HostAccess(machine).keep(in: scope, &decision) }
        if let wait = content.obstacle {
            decision.wait(wait)
            return decision.outcome
        }
        let present: Secret? = scope.find(ObjectName.bootstrapSecret(config.name))
        guard let present else {
            decision.create(content.secret(over: nil))
            return decision.outcome
        }
        guard present.label(WellKnown.clusterName) == scope.name else {
            // The deletion of that Secret does not wake this reconciler.
            decision.requeue(after: .seconds(60))
            decision.wait(
                Wait(
                    "BootstrapSecretNameTaken",
                    "the Secret \(present.name) was not created by Corbel, which needs this name for host settings",
                    on: present.key,
                    unblockedBy: "the Secret \(present.name) is deleted, or created under another name"))
            return decision.outcome
        }
        // A member no longer needs its Secret; fresh join tokens are for hosts that have yet to join.
        let host = scope.hostMachine(ofHost: content.host)
        // A kubelet that was off for too long has to request a certificate as it did when it joined.
        let lacksCertificate = host?.certificates?.ends(within: .seconds(3600), of: now) ?? false
        if host?.hasBootstrapped != true {
            decision.update(content.secret(over: present), from: present)
        } else if host?.hasJoined != true || lacksCertificate {
            // A host that already runs the system that it is to join with may try to join for days.
            decision.update(content.refreshingJoinMaterial(over: present), from: present)
        }
        var status = config
        status.dataSecretName = present.name
        status.dataSecretCreated = true
        status.observedGeneration = config.generation
        status.set(Condition("Ready", .isTrue, reason: "Ready"), now: now)
        decision.updateStatus(status, from: config)
        return decision.outcome
    }
}
