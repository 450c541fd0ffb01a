import ControlLoop
import CorbelAPI

/// The content of a bootstrap Secret.
///
///     value       the host's ``HostSettings`` as JSON; Cluster API's contract prescribes this key
///     join        for a joining host, the credentials that the site's leader publishes for its role
///     rotation    what the host's role needs of the keys of the cluster's latest ``CARotation``
///     value-…     the secret values that the host needs of the settings of its revisions, such as the user data
struct BootstrapContent {
    private let config: HostConfig
    private let scope: ClusterScope
    let machine: Machine?

    init(_ config: HostConfig, _ scope: ClusterScope) {
        self.config = config
        self.scope = scope
        machine = scope.find(config.name)
    }

    var host: String { machine?.hostName ?? "" }

    /// The credentials with which this host joins, without the tokens of others.
    /// A worker's never contain the keys of a CA.
    private var joinMaterial: String? {
        let published: Secret? = scope.find(ObjectName.joinSecret(scope.name))
        let entry = published?.encodedData[config.role.rawValue]
        guard let bytes = entry.flatMap(Base64.decode), var material = try? JSONValue(parsing: bytes),
            let tokens = material["tokens"]?.stringMap
        else { return entry }
        // The token for `*` admits every host.
        let own: [String: String] = tokens.filter { $0.key == host || $0.key == "*" }
        if own.isEmpty, awaitsFirstCredential { return nil }
        material["tokens"] = JSONValue(own)
        return Base64.encode(material.encoded)
    }

    private var rotationKeys: String? {
        let published: Secret? = scope.find(ObjectName.rotationSecret(scope.name))
        return published?.encodedData[config.role.rawValue]
    }

    /// Whether the host would get its task, and fail, if its Secret were created without a credential.
    private var awaitsFirstCredential: Bool {
        !config.dataSecretCreated && scope.hostMachine(ofHost: host)?.hasJoined != true
    }

    private var revision: ClusterRevision? { scope.find(config.revision) }
    /// The access that the cluster's spec gives; `nil` while its user data is on the way to the site.
    private var access: HostSettings.Access? {
        guard let cluster = scope.edgeCluster else { return nil }
        var access = HostSettings.Access { $0.sshAuthorizedKeys = cluster.sshAuthorizedKeys }
        guard cluster.userDataSecretName != nil else { return access }
        let secret: Secret? = scope.find(EdgeCluster.userDataDocumentName(scope.name))
        guard let document = secret?.document("userData") else { return nil }
        access.userData = document
        return access
    }

    /// The entries for the revisions that the host runs, or may get a task for.
    private var secretValues: [String: String] {
        guard let secret: Secret = scope.find(ClusterSettings.secretName(of: scope.name)) else { return [:] }
        let own = scope.hostMachine(ofHost: host)
        let single: [String?] = [
            own?.running?.revision, own?.task?.target?.revision, scope.revision?.name ?? config.revision,
            scope.edgeCluster?.latestRevision,
        ]
        let names = Set(single.compactMap(\.self) + (scope.edgeCluster?.openUpdates ?? []))
        let keys = names.flatMap { name in (scope.find(name) as ClusterRevision?)?.settings.secretKeys(of: host) ?? [] }
        return secret.encodedData.filter { keys.contains($0.key) }
    }

    /// The missing input, or `nil` if the Secret can be created.
    var blocker: Wait? {
        if machine == nil || revision == nil {
            return Wait(
                .revisionMissing, "the revision \(config.revision) is missing", on: config.key,
                unblockedBy: "the ClusterRevision arrives")
        }
        if config.mode == .join, joinMaterial == nil {
            return Wait(
                .waitingForJoinMaterial,
                "the Secret \(ObjectName.joinSecret(scope.name)) has no entry \(config.role.rawValue) for \(host)",
                on: Secret.key(namespace: scope.namespace, name: ObjectName.joinSecret(scope.name)),
                unblockedBy: "the agent of the control-plane host that leads the site publishes it")
        }
        guard let name = scope.edgeCluster?.userDataSecretName, access == nil else { return nil }
        let document = EdgeCluster.userDataDocumentName(scope.name)
        return Wait(
            .userDataMissing, "the Secret \(document), which the hub creates from \(name), is missing",
            on: Secret.key(namespace: scope.namespace, name: document),
            unblockedBy: "the hub has read the Secret \(name), and the site is connected to the hub")
    }

    func secret(over present: Secret?) -> Secret {
        var secret = present ?? Secret(namespace: config.namespace, name: ObjectName.bootstrapSecret(config.name))
        secret.labels[WellKnown.clusterName] = scope.name
        if present == nil {
            secret.setController(config)
            secret.type = clusterSecretType
        }
        secret.encodedData = secretValues
        secret.encodedData["rotation"] = rotationKeys
        secret.encodedData["value"] = Base64.encode(settings(over: present).json.encoded)
        if config.mode == .join { secret.encodedData["join"] = joinMaterial }
        return secret
    }

    /// Returns the Secret with the current access and secret values. The other settings stay as they were when the host
    /// joined.
    ///
    /// - Parameter needsJoinMaterial: Whether the host also gets fresh join material.
    func refreshing(_ present: Secret, needsJoinMaterial: Bool) -> Secret {
        var secret = present
        if needsJoinMaterial, config.mode == .join { secret.encodedData["join"] = joinMaterial }
        guard let cluster = scope.edgeCluster else { return secret }
        // An entry that does not decrypt is missing.
        var stored = HostSettings(in: present) ?? settings
        stored.pool = stored.pool ?? workerPool
        // User data that is on its way to the site has not been removed.
        stored.access = access ?? stored.access
        stored.access?.sshAuthorizedKeys = cluster.sshAuthorizedKeys
        let join = secret.encodedData["join"]
        secret.encodedData = secretValues
        secret.encodedData["rotation"] = rotationKeys
        secret.encodedData["value"] = Base64.encode(stored.json.encoded)
        secret.encodedData["join"] = join
        return secret
    }

    /// ``NodePropagation`` takes the Secret's labels and taints for those of the new Node, so they do not change during
    /// an attempt to join.
    private func settings(over present: Secret?) -> HostSettings {
        var settings = settings
        guard let stored = present.flatMap(HostSettings.init(in:)), let own = scope.hostMachine(ofHost: host),
            own.hasStartedJoining, own.currentTaskStatus?.phase.isFailure != true
        else { return settings }
        settings.labels = stored.labels
        settings.taints = stored.taints
        return settings
    }

    private var workerPool: String? { config.role == .worker ? machine?.pool : nil }

    private var settings: HostSettings {
        let pool = machine.flatMap(scope.pool(of:))
        var settings = HostSettings()
        settings.cluster = scope.name
        settings.host = host
        settings.mode = config.mode
        settings.role = config.role
        settings.pool = workerPool
        settings.isWitness = pool?.witness == host
        settings.revision = config.revision
        settings.labels = pool?.labels ?? [:]
        settings.taints = taints(of: pool)
        settings.isFIPS = scope.edgeCluster?.isFIPS == true
        settings.network = scope.edgeCluster?.network
        // Another endpoint is a part of a revision.
        if let first = scope.edgeCluster?.firstEndpoint, first != (settings.network ?? NetworkSpec()).endpoint {
            settings.network = settings.network ?? NetworkSpec()
            settings.network?.controlPlaneEndpoint = first
        }
        settings.access = access
        return settings
    }

    /// Returns the pool's taints. If the pool sets none, `nil` leaves the default of the distribution, which keeps
    /// workloads off the control plane; a cluster without workers gets no taints instead.
    private func taints(of pool: HostPool?) -> [JSONValue]? {
        let hasWorkers = scope.pools.contains { $0.role == .worker && $0.replicas > 0 }
        return pool?.taints ?? (hasWorkers ? nil : [])
    }
}
