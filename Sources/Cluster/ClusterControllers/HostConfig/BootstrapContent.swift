import ControlLoop
import CorbelAPI

/// The content of a bootstrap Secret.
///
///     value      the host's settings as JSON; Cluster API's contract prescribes this key
///     join       for a joining host, the credentials that the site's leader publishes for its role
///     userData   the user's cloud-init data as JSON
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

    /// Whether the host would get its task, and fail, if its Secret were created without a credential.
    private var awaitsFirstCredential: Bool {
        !config.dataSecretCreated && scope.hostMachine(ofHost: host)?.hasJoined != true
    }

    private var revision: ClusterRevision? { scope.find(config.revision) }
    private var userDataName: String? { scope.edgeCluster?.userDataSecretName }
    private var userData: Secret? {
        userDataName.flatMap { _ in scope.find(EdgeCluster.userDataDocumentName(scope.name)) }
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
        guard let name = userDataName, userData == nil else { return nil }
        let document = EdgeCluster.userDataDocumentName(scope.name)
        return Wait(
            .userDataMissing, "the Secret \(document), which the hub creates from \(name), is missing",
            on: Secret.key(namespace: scope.namespace, name: document),
            unblockedBy: "the hub has read the Secret \(name), and the link to the site is up")
    }

    func secret(over present: Secret?) -> Secret {
        var secret = present ?? Secret(namespace: config.namespace, name: ObjectName.bootstrapSecret(config.name))
        secret.labels[WellKnown.clusterName] = scope.name
        if present == nil {
            secret.setController(config)
            secret.type = clusterSecretType
        }
        var data = ["value": Base64.encode(settings.encoded)]
        if config.mode == .join { data["join"] = joinMaterial }
        data["userData"] = userData?.encodedData["userData"]
        secret.encodedData = data
        return secret
    }

    /// Returns the Secret with the current user data and SSH keys. The other settings stay as they were when the host
    /// joined.
    ///
    /// - Parameter needsJoinMaterial: Whether the host also gets fresh join material.
    func refreshing(_ present: Secret, needsJoinMaterial: Bool) -> Secret {
        var secret = present
        if needsJoinMaterial, config.mode == .join { secret.encodedData["join"] = joinMaterial }
        guard scope.edgeCluster != nil, var stored = Self.settings(in: present) else { return secret }
        stored["sshAuthorizedKeys"] = settings["sshAuthorizedKeys"]
        secret.encodedData["value"] = Base64.encode(stored.encoded)
        // User data that is on its way to the site has not been removed.
        if userData != nil || userDataName == nil { secret.encodedData["userData"] = userData?.encodedData["userData"] }
        return secret
    }

    /// Returns the settings in a bootstrap Secret, or `nil` if it has none.
    static func settings(in secret: Secret) -> JSONValue? {
        secret.encodedData["value"].flatMap(Base64.decode).flatMap { try? JSONValue(parsing: $0) }
    }

    private var settings: JSONValue {
        let pool = machine.flatMap(scope.pool(of:))
        var settings: JSONValue = [
            "cluster": .string(scope.name), "host": .string(host), "mode": .string(config.mode.rawValue),
            "role": .string(config.role.rawValue), "revision": .string(config.revision),
            "labels": JSONValue(pool?.labels ?? [:]),
            "sshAuthorizedKeys": JSONValue(scope.edgeCluster?.sshAuthorizedKeys ?? [String]()),
        ]
        settings["taints"] = taints(of: pool).map { .array($0) }
        if scope.edgeCluster?.isFIPS == true { settings["fips"] = true }
        settings["network"] = scope.edgeCluster?.network?.json
        settings["controlPlaneEndpoint"] = scope.cluster?.controlPlaneEndpoint?.json
        return settings
    }

    /// Returns the pool's taints. If the pool sets none, `nil` leaves the default of the distribution, which keeps
    /// workloads off the control plane; a cluster without workers gets no taints instead.
    private func taints(of pool: HostPool?) -> [JSONValue]? {
        let hasWorkers = scope.pools.contains { $0.role == .worker && $0.replicas > 0 }
        return pool?.taints ?? (hasWorkers ? nil : [])
    }
}
