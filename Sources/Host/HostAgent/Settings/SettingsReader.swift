import CloudConfig
import CloudConfigRunner
import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import HostStorage
import PKI
import ResourceClient
import SiteServices

/// The settings of a host, as a distribution needs them.
struct NodeSettings: Sendable {
    var distribution: any KubernetesDistribution
    var specification: NodeSpecification
    /// The SSH keys that may log in as root.
    var administratorKeys: [String]
    var stages: StageDocuments
    /// The material for joining the cluster; `nil` for the first host and in a local copy.
    var join: JoinMaterial?
    var caRotation = CARotation()
    /// The keys that the site has published for its latest rotation; `nil` in a local copy.
    var rotationKeys: RotationKeys?
    /// Why the bootstrap Secret could not be decrypted.
    var credentialProblem: String?
    /// Whether the kernel must be in FIPS mode.
    var requiresFIPS = false
    /// `nil` if the host lacks the settings of its revision, and uses those of another.
    var site: SiteTrial.Revision?
}

/// Reads a host's settings from its bootstrap Secret and the ClusterRevision, or from local copies while the cluster's
/// owner is unreachable.
struct SettingsReader: Sendable {
    let configuration: AgentConfiguration
    let record: StateStore
    /// The owner at which the HostMachine was last seen: a client, the namespace, and the key that must have signed the
    /// revisions, if any.
    let owner: @Sendable () async -> (client: any ResourceClient, namespace: String, revisionKey: SignatureVerifier?)?
    /// Returns the host's address of the other IP family.
    var secondAddress: @Sendable () async throws -> String? = { nil }
    /// Returns the bootstrap Secret in plain text.
    var decrypt: @Sendable (Secret) async throws -> Secret = { $0 }

    private var identity: HostIdentityStore {
        HostIdentityStore(directory: configuration.dataDirectory, files: record.files)
    }

    /// Returns the settings for a state, and makes them the current ones; `nil` for a host that belongs to no cluster.
    ///
    /// - Parameter isExact: Whether to fail as `unavailable` rather than use the settings of another revision.
    func node(for state: HostState, isExact: Bool = false) async throws -> NodeSettings? {
        var problem: HostFailure?
        let fresh = try await fetch(state) { problem = $0 }
        var history = SettingsHistory()
        var copy: HostSettings?
        do {
            history = try await record.settings() ?? history
            copy = try await self.copy(of: state.revision, in: history)
        } catch {
            // Fresh settings replace a damaged copy.
            guard fresh != nil else { throw error }
        }
        let own = fresh?.settings ?? copy
        if let problem, own == nil { throw problem }
        guard let settings = own ?? history.last else { return nil }
        if own == nil, isExact { throw Self.missing(state) }
        if history.last == nil { try requireOverlay(of: settings) }
        // Parse the settings first: unusable ones must not replace a copy.
        var node = try nodeSettings(settings, kubernetesVersion: state.kubernetesVersion, hostCA: try await hostCA())
        if node.specification.podCIDR.contains(",") { node.specification.secondAddress = try await secondAddress() }
        node.join = try fresh?.secret.document("join").map { try JoinMaterial(json: $0) }
        node.rotationKeys = fresh?.secret.document("rotation").flatMap(RotationKeys.init(json:))
        node.credentialProblem = problem?.message
        guard own != nil else { return node }
        node.site = SiteTrial.Revision(
            name: state.revision, shared: settings.site, own: settings.ownSite,
            clusterNetworks: settings.clusterNetworks)
        var next = history
        next.record(settings, of: state.revision)
        do {
            if next != history { try await record.write(next) }
        } catch let error as EffectError where fresh == nil && error.code == .noSpace {
            // A full disk does not keep a host from rolling back to settings that it has a copy of.
        }
        return node
    }

    private static func missing(_ state: HostState) -> HostFailure {
        HostFailure(.unavailable, "the settings of revision \(state.revision) are not available")
    }

    /// A host that was installed again may get its task before its overlay address, which a member can no longer take.
    private func requireOverlay(of settings: HostSettings) throws {
        guard let overlay = settings.network?.overlay, !overlay.isUsable(configuration.address) else { return }
        throw HostFailure(.unavailable, "the host has no address in the overlay \(overlay.cidr) yet")
    }

    /// Returns the local copy of a revision: one that the host has run, or the one that was saved for its task.
    private func copy(of revision: String, in history: SettingsHistory) async throws -> HostSettings? {
        if let copy = history[revision] { return copy }
        return try await record.nextSettings().flatMap { $0.revision == revision ? $0 : nil }
    }

    /// Saves the settings of the revision that a task leads to. A task that boots another system needs them there
    /// before the owner is reachable.
    func prepare(for state: HostState) async throws {
        guard let next = try await fetch(state)?.settings else { return }
        let saved = try? await record.nextSettings()
        // A site that returns during a repair still has its task from before.
        if let repaired = saved?.repair,
            ObjectName.order(ofRevision: state.revision) < ObjectName.order(ofRevision: repaired)
        {
            return
        }
        if saved != next { try await record.write(next) }
    }

    /// Saves the settings for a repair: the host's current ones, with those of a revision from the hub.
    ///
    /// - Parameter secret: The hub's Secret with the secret values of the cluster's settings.
    /// - Throws: `invalid` if the host is not a member of the revision's cluster, or the Secret lacks a value.
    func prepare(forRepairWith revision: ClusterRevision, secret: Secret? = nil) async throws {
        guard let current = try await record.settings()?.last, current.cluster == revision.clusterName else {
            throw StatusError(.invalid, "the host is not a member of the cluster \(revision.clusterName)")
        }
        guard var next = current.updated(to: revision, of: configuration.name, secret: secret) else {
            throw StatusError(.invalid, "the hub lacks the user data or the proxy's credentials of \(revision.name)")
        }
        next.repair = revision.name
        // Without an API server, the host has not heard of the spec's access since.
        var access = HostSettings.Access()
        access.sshAuthorizedKeys = next.sshAuthorizedKeys
        access.userData = next.userData ?? [:]
        next.access = access
        try await record.write(next)
    }

    /// Returns the stages of a state without making its settings the current ones; none for a host without a cluster.
    func stages(for state: HostState) async throws -> StageDocuments {
        if state.kubernetesVersion.isEmpty { return StageDocuments() }
        if let fresh = try await fetch(state) { return Self.stages(in: fresh.settings) }
        let history = try await record.settings() ?? SettingsHistory()
        guard let copy = try await copy(of: state.revision, in: history) else { throw Self.missing(state) }
        return Self.stages(in: copy)
    }

    private static func stages(in settings: HostSettings) -> StageDocuments {
        StageDocuments(
            profile: settings.osValues["stages"], userData: settings.userData,
            persistentPaths: settings.osValues[path: PersistentPaths.valuePath]?.stringList ?? [],
            accessLimit: settings.access?.userData)
    }

    /// Returns the settings that the host last had, for its stages and for a reset: their `hostCA` is empty.
    func lastNode() async throws -> NodeSettings? {
        guard let last = try await record.settings()?.last else { return nil }
        return try nodeSettings(last, kubernetesVersion: last.kubernetesVersion, hostCA: "")
    }

    /// Returns the node's address, and in a dual-stack cluster its second one; none for a host without a cluster.
    func nodeAddresses() async throws -> [String] {
        guard try await record.hasSettings() else { return [] }
        // Damaged settings must not take the route of the first address away.
        let isDualStack = (try? await record.settings())?.last?.network?.podCIDR.contains(",") ?? false
        return [configuration.address] + [isDualStack ? try await secondAddress() : nil].compactMap(\.self)
    }

    /// Returns the access that the cluster's spec gives now; `nil` if the host has no cluster, or cannot read it.
    func fetchAccess() async throws -> HostSettings.Access? {
        guard let cluster = try await record.settings()?.last?.cluster, let owner = await owner() else { return nil }
        do {
            return try await bootstrap(of: cluster, from: owner.client, in: owner.namespace).settings.access
        } catch let error as StatusError where error.isTransient || error.reason == .notFound {
            return nil
        }
    }

    /// Saves the result of ``fetchAccess()`` in all local copies.
    func save(access: HostSettings.Access) async throws {
        if var next = try? await record.nextSettings() {
            next.access = access
            try await record.write(next)
        }
        guard var history = try await record.settings() else { return }
        history.limit(to: access)
        try await record.write(history)
    }

    /// Returns the settings from the owner; `nil` if they cannot be read, in which case the local copy is used. The
    /// material for joining contains keys, so it is never saved.
    private func fetch(
        _ state: HostState, ifEncrypted: (HostFailure) -> Void = { _ in }
    ) async throws -> (settings: HostSettings, secret: Secret)? {
        guard let owner = await owner() else { return nil }
        do {
            let key = ClusterRevision.key(namespace: owner.namespace, name: state.revision)
            let revision = ClusterRevision(try await owner.client.get(key))
            try owner.revisionKey?.check(revision, as: key)
            let (base, secret) = try await bootstrap(of: revision.clusterName, from: owner.client, in: owner.namespace)
            return base.updated(to: revision, of: configuration.name, secret: secret).map { ($0, secret) }
        } catch let failure as HostFailure {
            ifEncrypted(failure)
            return nil
        } catch let error as StatusError where error.isTransient || error.reason == .notFound {
            return nil
        }
    }

    private func bootstrap(
        of cluster: String, from client: any ResourceClient, in namespace: String
    ) async throws -> (settings: HostSettings, secret: Secret) {
        let name = ObjectName.bootstrapSecret(ObjectName.machine(configuration.name, of: cluster))
        var secret = Secret(try await client.get(Secret.key(namespace: namespace, name: name)))
        do {
            secret = try await decrypt(secret)
        } catch let error as StatusError {
            throw HostFailure(.unavailable, "no control-plane host decrypts this host's settings: \(error.message)")
        }
        guard let settings = HostSettings(in: secret) else {
            throw StatusError(.invalid, "the bootstrap Secret \(name) has no entry `value` with JSON in base64")
        }
        if let problem = KnownValues(HostSettings.fieldSchema)?.problem(in: settings.json) {
            throw StatusError(.invalid, "this agent cannot read the bootstrap Secret \(name): \(problem)")
        }
        return (settings, secret)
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
        _ settings: HostSettings, kubernetesVersion: String, hostCA: String
    ) throws -> NodeSettings {
        guard let distribution = Distributions.named(settings.distribution) else {
            throw HostFailure(.invalid, "this agent does not know the distribution \"\(settings.distribution)\"")
        }
        guard !settings.isWitness || distribution is Kubeadm else {
            throw HostFailure(.invalid, "a witness needs kubeadm, but the distribution is \(distribution.name)")
        }
        let network = settings.network ?? NetworkSpec()
        let endpoint = settings.servedEndpoints[0]
        var specification = NodeSpecification(
            clusterName: settings.cluster, nodeName: configuration.name, address: configuration.address,
            role: settings.role ?? .worker, kubernetesVersion: kubernetesVersion,
            endpointHost: endpoint.host ?? "127.0.0.1", endpointPort: endpoint.port,
            balancerPort: configuration.balancerPort, podCIDR: network.podCIDR, serviceCIDR: network.serviceCIDR,
            labels: settings.labels, taints: settings.taints, hostCA: hostCA, values: settings.values)
        specification.formerEndpointHost = settings.servedEndpoints.dropFirst().first?.host
        specification.isWitness = settings.isWitness
        specification.isFirst = settings.mode == .initialize
        // One entry may have several lines.
        let allowed = settings.access.map { $0.sshAuthorizedKeys.flatMap(SSHKey.lines) }
        let keys = settings.sshAuthorizedKeys.flatMap(SSHKey.lines).filter { allowed?.contains($0) ?? true }
        return NodeSettings(
            distribution: distribution, specification: specification, administratorKeys: keys,
            stages: Self.stages(in: settings), caRotation: settings.caRotation,
            requiresFIPS: settings.isFIPS)
    }
}
