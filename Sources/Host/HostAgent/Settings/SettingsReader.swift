import CloudConfig
import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import PKI
import ResourceClient

/// The settings of a host, as a distribution needs them.
struct NodeSettings: Sendable {
    var distribution: any KubernetesDistribution
    var specification: NodeSpecification
    /// Whether the host initializes the cluster.
    var isFirst: Bool
    /// The SSH keys that may log in as root.
    var administratorKeys: [String]
    var stages: StageDocuments
    /// The material for joining the cluster; `nil` for the first host and in a local copy.
    var join: JoinMaterial?
    /// Whether the kernel must be in FIPS mode.
    var requiresFIPS = false
}

/// Reads a host's settings from its bootstrap Secret and the ClusterRevision, or from local copies while the cluster's
/// owner is unreachable.
struct SettingsReader: Sendable {
    let configuration: AgentConfiguration
    let record: HostRecordFiles
    /// The owner at which the HostMachine was last seen: a client, the namespace, and the key that must have signed the
    /// revisions, if any.
    let owner: @Sendable () async -> (client: any ResourceClient, namespace: String, revisionKey: SignatureVerifier?)?

    private var identity: HostIdentityStore {
        HostIdentityStore(directory: configuration.dataDirectory, files: record.files)
    }

    /// Returns the settings for a state; `nil` for a host that belongs to no cluster.
    func node(for state: HostState) async throws -> NodeSettings? {
        let fresh = try await fetch(state)
        var history = SettingsHistory(json: nil)
        var copy: JSONValue?
        do {
            history = SettingsHistory(json: try await record.settings())
            copy = try await self.copy(of: state.revision, in: history)
        } catch {
            // Fresh settings replace a damaged copy.
            guard fresh != nil else { throw error }
        }
        guard let settings = fresh ?? copy else { return nil }
        if history.last == nil { try requireOverlay(of: settings) }
        // Parse the settings first: unusable ones must not replace a copy.
        let node = try nodeSettings(
            settings, kubernetesVersion: state.kubernetesVersion, hostCA: try await hostCA())
        do {
            try await save(settings, of: state.revision, over: history)
        } catch let error as EffectError where fresh == nil && error.code == .noSpace {
            // A full disk does not keep a host from rolling back to settings that it has a copy of.
        }
        return node
    }

    /// A host that was installed again may get its task before its overlay address, which a member can no longer take.
    private func requireOverlay(of settings: JSONValue) throws {
        guard let overlay = NetworkSpec(json: settings["network"] ?? [:]).overlay,
            !overlay.isUsable(configuration.address)
        else { return }
        throw HostFailure(.unavailable, "the host has no address in the overlay \(overlay.cidr) yet")
    }

    /// Returns the local copy of a revision. Copies of earlier revisions let a rollback restore exactly those
    /// settings. A new revision uses those saved for its task, or else the host's current ones.
    private func copy(of revision: String, in history: SettingsHistory) async throws -> JSONValue? {
        if let copy = history[revision] { return copy }
        let next = try await record.nextSettings()
        return next?["revision"]?.stringValue == revision ? next : history.last
    }

    private func save(_ settings: JSONValue, of revision: String, over history: SettingsHistory) async throws {
        var next = history
        next.record(Self.withoutKeys(settings), of: revision)
        if next != history, let json = next.json { try await record.save(settings: json) }
    }

    /// Returns the settings without the join material, which contains keys.
    private static func withoutKeys(_ settings: JSONValue) -> JSONValue {
        var settings = settings
        settings["join"] = nil
        return settings
    }

    /// Saves the settings of the revision that a task leads to. A task that boots another system needs them there
    /// before the owner is reachable.
    func prepare(for state: HostState) async throws {
        guard let fresh = try await fetch(state) else { return }
        var next = Self.withoutKeys(fresh)
        next["revision"] = .string(state.revision)
        let saved = try? await record.nextSettings()
        // A site that returns during a repair still has its task from before.
        if let repaired = saved?["repair"]?.stringValue,
            ObjectName.order(ofRevision: state.revision) < ObjectName.order(ofRevision: repaired)
        {
            return
        }
        if saved != next { try await record.save(nextSettings: next) }
    }

    /// Saves the settings for a repair: the host's current ones, with the values of a revision from the hub.
    ///
    /// - Throws: `invalid` if the host is no member of the revision's cluster.
    func prepare(forRepairWith revision: ClusterRevision) async throws {
        guard let current = SettingsHistory(json: try await record.settings()).last,
            current["cluster"]?.stringValue == revision.clusterName
        else { throw StatusError(.invalid, "the host is no member of the cluster \(revision.clusterName)") }
        var next = Self.settings(revision, over: current)
        next["revision"] = .string(revision.name)
        next["repair"] = .string(revision.name)
        try await record.save(nextSettings: next)
    }

    /// Returns the stages of a state without making its settings the current ones; none for a host without a cluster.
    func stages(for state: HostState) async throws -> StageDocuments {
        if state.kubernetesVersion.isEmpty { return StageDocuments() }
        if let fresh = try await fetch(state) { return Self.stages(in: fresh) }
        if let next = try await record.nextSettings(), next["revision"]?.stringValue == state.revision {
            return Self.stages(in: next)
        }
        guard let copy = SettingsHistory(json: try await record.settings())[state.revision] else {
            throw HostFailure(.unavailable, "the settings of revision \(state.revision) are not available")
        }
        return Self.stages(in: copy)
    }

    private static func stages(in settings: JSONValue) -> StageDocuments {
        StageDocuments(
            profile: settings["osValues", "stages"], userData: settings["userData"],
            persistentPaths: settings[path: ["osValues"] + PersistentPaths.valuePath]?.stringList ?? [])
    }

    /// Returns the settings that the host last had, for its stages and for a reset: their `hostCA` is empty.
    func lastNode() async throws -> NodeSettings? {
        guard let json = try await record.settings() else { return nil }
        let version = json["kubernetesVersion"]?.stringValue ?? ""
        return try nodeSettings(json, kubernetesVersion: version, hostCA: "")
    }

    /// The settings that change without a new revision.
    private static let userDataKeys = ["userData", "sshAuthorizedKeys"]

    private static func userData(in settings: JSONValue) -> JSONValue {
        .object((settings.objectValue ?? [:]).compactMapValues { userDataKeys.contains($0) ? $1 : nil })
    }

    /// Returns the user data and SSH keys that the host last had; `nil` if it belongs to no cluster.
    func savedUserData() async throws -> JSONValue? { try await record.settings().map(Self.userData) }

    /// Returns the current user data and SSH keys; `nil` if the host has no cluster, or cannot read them.
    func fetchUserData() async throws -> JSONValue? {
        guard let cluster = try await record.settings()?["cluster"]?.stringValue, let owner = await owner() else {
            return nil
        }
        let name = ObjectName.bootstrapSecret(ObjectName.machine(configuration.name, of: cluster))
        do {
            let secret = try await owner.client.get(Secret.key(namespace: owner.namespace, name: name))
            return Self.userData(in: try Self.settings(in: Secret(secret)))
        } catch let error as StatusError where error.isTransient || error.reason == .notFound {
            return nil
        }
    }

    /// Saves the result of ``fetchUserData()`` in all local copies, so that no rollback brings back a removed key.
    func save(userData: JSONValue) async throws {
        func update(_ settings: inout JSONValue) {
            for key in Self.userDataKeys { settings[key] = userData[key] }
            guard var before = settings["before"] else { return }
            update(&before)
            settings["before"] = before
        }
        if var next = try? await record.nextSettings() {
            update(&next)
            try await record.save(nextSettings: next)
        }
        guard var settings = try await record.settings() else { return }
        update(&settings)
        try await record.save(settings: settings)
    }

    /// Returns the settings from the owner; `nil` if they cannot be read, in which case the local copy is used.
    private func fetch(_ state: HostState) async throws -> JSONValue? {
        guard let owner = await owner() else { return nil }
        do {
            let key = ClusterRevision.key(namespace: owner.namespace, name: state.revision)
            let revision = ClusterRevision(try await owner.client.get(key))
            try owner.revisionKey?.check(revision, as: key)
            let machine = ObjectName.machine(configuration.name, of: revision.clusterName)
            let name = ObjectName.bootstrapSecret(machine)
            let secret = try await owner.client.get(Secret.key(namespace: owner.namespace, name: name))
            return Self.settings(revision, over: try Self.settings(in: Secret(secret)))
        } catch let error as StatusError where error.isTransient || error.reason == .notFound {
            return nil
        }
    }

    private static func settings(in secret: Secret) throws -> JSONValue {
        guard let bytes = secret.encodedData["value"].flatMap(Base64.decode) else {
            throw StatusError(.invalid, "the bootstrap Secret \(secret.name) has no entry `value` in base64")
        }
        var settings = try JSONValue(parsing: bytes)
        for entry in ["join", "userData"] {
            settings[entry] = try secret.encodedData[entry].flatMap(Base64.decode).map { try JSONValue(parsing: $0) }
        }
        return settings
    }

    private static func settings(_ revision: ClusterRevision, over base: JSONValue) -> JSONValue {
        var settings = base
        // Copy the raw value: the typed field would read an unknown distribution as the default.
        settings["distribution"] = revision.json[path: ClusterRevision.fields.distribution.path]
        settings["kubernetesVersion"] = .string(revision.kubernetesVersion)
        settings["values"] = revision.kubernetesValues
        settings["osValues"] = revision.osValues
        return settings
    }

    /// Returns the CA that signs the certificates of all hosts; empty on a host that has not registered.
    private func hostCA() async throws -> String {
        guard let registration = try await identity.registration() else { return "" }
        // Without the CA, the host's API server would no longer admit the site's hosts.
        guard !registration.caBundle.text.isEmpty else {
            throw HostFailure(
                .unavailable,
                "\(identity.registrationPath) is damaged; waiting for the hub to send the host CA again")
        }
        return registration.caBundle.text
    }

    private func nodeSettings(
        _ json: JSONValue, kubernetesVersion: String, hostCA: String
    ) throws -> NodeSettings {
        let name = json["distribution"]?.stringValue ?? ""
        guard let distribution = Distributions.named(name) else {
            throw HostFailure(.invalid, "this agent does not know the distribution \"\(name)\"")
        }
        let network = NetworkSpec(json: json["network"] ?? [:])
        let endpoint = network.controlPlaneEndpoint ?? APIEndpoint()
        let specification = NodeSpecification(
            clusterName: json["cluster"]?.stringValue ?? "", nodeName: configuration.name,
            address: configuration.address,
            role: json["role"]?.stringValue.flatMap(HostPool.Role.init) ?? .worker,
            kubernetesVersion: kubernetesVersion,
            endpointHost: endpoint.host ?? "127.0.0.1", endpointPort: endpoint.port,
            balancerPort: configuration.balancerPort, podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR,
            labels: json["labels"]?.stringMap ?? [:], taints: json["taints"]?.arrayValue,
            hostCA: hostCA, values: json["values"] ?? .object([:]))
        return NodeSettings(
            distribution: distribution, specification: specification,
            isFirst: json["mode"].flatMap(HostConfig.Mode.decodeField) == .initialize,
            administratorKeys: json["sshAuthorizedKeys"]?.stringList ?? [], stages: Self.stages(in: json),
            join: try json["join"].map { try JoinMaterial(json: $0) }, requiresFIPS: json["fips"] == true)
    }
}
