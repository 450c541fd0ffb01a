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
    /// Whether the host initialises the cluster.
    var isFirst: Bool
    /// The step that authorises the administrator's SSH keys; empty if there are none.
    var administratorSteps: [HostStep]
    var stages: HostStages
    /// The material for joining the cluster; `nil` for the first host and in a local copy.
    var join: JoinMaterial?
}

/// Reads the settings of a host: its bootstrap Secret and the ClusterRevision, from the plane that the host obeys, or
/// from local copies when no plane can be reached.
struct SettingsReader: Sendable {
    let configuration: AgentConfiguration
    let record: HostRecordFiles
    /// The plane in which the host's HostMachine was last seen, with the namespace of its objects and the key that has
    /// to have signed its revisions, if any.
    let plane: @Sendable () async -> (client: any ResourceClient, namespace: String, revisionKey: SignatureVerifier?)?

    private var identity: HostIdentityStore {
        HostIdentityStore(directory: configuration.dataDirectory, files: record.files)
    }

    /// Returns the settings for a state; `nil` for a host that belongs to no cluster.
    func node(for state: HostState) async throws -> NodeSettings? {
        let fresh = try await fetch(state)
        var kept = KeptSettings(json: nil)
        var copy: JSONValue?
        do {
            kept = KeptSettings(json: try await record.settings())
            copy = try await self.copy(of: state.revision, in: kept)
        } catch {
            // The plane's settings replace a copy that the disk has damaged.
            guard fresh != nil else { throw error }
        }
        guard let settings = fresh ?? copy else { return nil }
        // Parse the settings first: unusable ones must not replace a copy.
        let node = try nodeSettings(
            settings, kubernetesVersion: state.kubernetesVersion, hostAuthority: try await hostAuthority())
        do {
            try await keep(settings, of: state.revision, over: kept)
        } catch let error as EffectError where fresh == nil && error.code == .noSpace {
            // A full disk does not keep a host from rolling back to settings that it has a copy of.
        }
        return node
    }

    /// Returns the local copy of a revision. Copies of earlier revisions let a rollback restore exactly those
    /// settings. A new revision uses those saved for its task, or else the host's current ones.
    private func copy(of revision: String, in kept: KeptSettings) async throws -> JSONValue? {
        if let copy = kept[revision] { return copy }
        let next = try await record.nextSettings()
        return next?["revision"]?.stringValue == revision ? next : kept.last
    }

    private func keep(_ settings: JSONValue, of revision: String, over kept: KeptSettings) async throws {
        var next = kept
        next.take(Self.withoutKeys(settings), of: revision)
        if next != kept, let json = next.json { try await record.save(settings: json) }
    }

    /// Returns the settings without the join material, which contains keys.
    private static func withoutKeys(_ settings: JSONValue) -> JSONValue {
        var settings = settings
        settings["join"] = nil
        return settings
    }

    /// Saves the settings of the revision that a task leads to. A task that boots another system needs them there
    /// before any plane can be reached.
    func prepare(for state: HostState) async throws {
        guard let fresh = try await fetch(state) else { return }
        var next = Self.withoutKeys(fresh)
        next["revision"] = .string(state.revision)
        if (try? await record.nextSettings()) != next { try await record.save(nextSettings: next) }
    }

    /// Returns the settings that the host last had, for its stages and for a reset: they lack the authority of the
    /// hosts' certificates.
    func lastNode() async throws -> NodeSettings? {
        guard let json = try await record.settings() else { return nil }
        let version = json["kubernetesVersion"]?.stringValue ?? ""
        return try nodeSettings(json, kubernetesVersion: version, hostAuthority: "")
    }

    /// Returns the settings from the plane; `nil` if they cannot be read, in which case the local copy is used.
    private func fetch(_ state: HostState) async throws -> JSONValue? {
        guard let plane = await plane() else { return nil }
        do {
            let key = ClusterRevision.key(namespace: plane.namespace, name: state.revision)
            let revision = ClusterRevision(try await plane.client.get(key))
            try plane.revisionKey?.check(revision, as: key)
            let machine = ObjectName.machine(configuration.name, of: revision.clusterName)
            let name = ObjectName.bootstrapSecret(machine)
            let secret = try await plane.client.get(Secret.key(namespace: plane.namespace, name: name))
            return try Self.settings(revision, secret)
        } catch let error as StatusError where error.isTransient || error.reason == .notFound {
            return nil
        }
    }

    private static func settings(_ revision: ClusterRevision, _ secret: Unstructured) throws -> JSONValue {
        guard let bytes = secret.json["data", "value"]?.stringValue.flatMap(Base64.decode) else {
            throw StatusError(.invalid, "the bootstrap Secret \(secret.name) has no entry `value` in base64")
        }
        var settings = try JSONValue(parsing: bytes)
        // Keep the name as it is written: a distribution that this agent does not know must not pass for another.
        settings["distribution"] = revision.spec["distribution"]
        settings["kubernetesVersion"] = .string(revision.kubernetesVersion)
        settings["values"] = revision.kubernetesValues
        settings["osValues"] = revision.osValues
        for entry in ["join", "userData"] {
            settings[entry] = try secret.json["data", entry]?.stringValue.flatMap(Base64.decode)
                .map { try JSONValue(parsing: $0) }
        }
        return settings
    }

    /// Returns the authority that signs the certificates of all hosts; empty on a host that has not registered.
    private func hostAuthority() async throws -> String {
        guard let registration = try await identity.registration() else { return "" }
        // Without the authority, the host's API server would no longer admit the site's hosts.
        guard !registration.authority.text.isEmpty else {
            throw HostFailure(
                .unavailable,
                "\(identity.registrationPath) is damaged: the configuration stays as it is until the hub has sent "
                    + "the authority of the hosts' certificates again")
        }
        return registration.authority.text
    }

    private func nodeSettings(
        _ json: JSONValue, kubernetesVersion: String, hostAuthority: String
    ) throws -> NodeSettings {
        let name = json["distribution"]?.stringValue ?? ""
        guard let distribution = Distributions.named(name) else {
            throw HostFailure(.invalid, "this agent does not know the distribution \"\(name)\"")
        }
        let network = json["network"] ?? .object([:])
        let endpoint = network["controlPlaneEndpoint"]
        let specification = NodeSpecification(
            clusterName: json["cluster"]?.stringValue ?? "", nodeName: configuration.name,
            address: configuration.address,
            role: json["role"]?.stringValue.flatMap(HostPool.Role.init) ?? .worker,
            kubernetesVersion: kubernetesVersion,
            endpointHost: endpoint?["host"]?.stringValue ?? "127.0.0.1",
            endpointPort: endpoint?["port"]?.intValue ?? 6443, balancerPort: configuration.balancerPort,
            podCIDR: network["podCIDR"]?.stringValue ?? "100.64.0.0/18",
            serviceCIDR: network["serviceCIDR"]?.stringValue ?? "100.64.64.0/18",
            labels: json["labels"]?.stringMap ?? [:], taints: json["taints"]?.arrayValue,
            hostAuthority: hostAuthority, values: json["values"] ?? .object([:]))
        let keys = json["sshAuthorizedKeys"]?.stringList ?? []
        let administratorSteps =
            keys.isEmpty ? [] : [HostStep("add the administrator's keys", .authorizeKeys(user: "root", keys: keys))]
        return NodeSettings(
            distribution: distribution, specification: specification, isFirst: json["mode"]?.stringValue == "Init",
            administratorSteps: administratorSteps,
            stages: HostStages(profile: json["osValues", "stages"], userData: json["userData"]),
            join: try json["join"].map { try JoinMaterial(json: $0) })
    }
}
