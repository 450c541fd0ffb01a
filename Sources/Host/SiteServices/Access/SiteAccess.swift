public import Components
public import CorbelAPI
import Distributions
public import Effects
public import HostStorage
public import HubConnection
import KubeClient
import PKI
public import ResourceClient

/// Clients of the site's API servers. Most connect through this host's balancer.
///
/// They show Corbel's objects as the hub has them: in the project's namespace, and for the administrator decrypted.
public struct SiteAccess: Sendable {
    public let effects: HostEffects
    public let directory: SiteDirectory
    public let hub: HubLink
    /// The address on which the host's balancer listens.
    public let balancer: SocketEndpoint
    /// The hub that the site has last named.
    public let assignedHub = Observed<HubAssignment?>(nil)
    /// The certificate from the hub that the site has rejected, because only one of them has moved to another hub.
    let rejectedCertificate = Observed<[UInt8]>([])
    /// The bootstrap Secret that another host has last decrypted for this one.
    let decryptedBootstrap = Observed<Secret?>(nil)
    private let project: String
    private let kubeconfigs: KubeconfigReader

    public init(effects: HostEffects, directory: SiteDirectory, hub: HubLink, balancer: SocketEndpoint, project: String)
    {
        self.project = project
        self.effects = effects
        self.directory = directory
        self.hub = hub
        self.balancer = balancer
        kubeconfigs = KubeconfigReader(effects: effects)
    }

    /// Returns a client that acts as this host, and may access the host's own objects; `nil` while the site is
    /// unknown. A host has this client even before it joins.
    ///
    /// The hub issues the host's certificate, which expires if the link is down for a month, and which the disk may
    /// have damaged. A control-plane host then acts as the administrator, and any other uses a certificate of the site.
    func host() async throws -> (any ResourceClient)? {
        guard let caBundle = try await directory.caBundle() else { return nil }
        let identity = try await hostIdentity(trusting: caBundle)
        if !isUsable(identity), let administrator = try await administrator() { return administrator }
        let httpClient = try effects.httpClient(identity)
        return inProject(
            KubeClient(
                server: "https://\(balancer)", httpClient: httpClient, registry: .site, userAgent: "corbel-agent"))
    }

    /// Returns a client with the ``ProjectMapping``.
    public func inProject(_ site: any ResourceClient) -> any ResourceClient {
        let mapping = ProjectMapping(project: project) { try await directory.usesReservedNamespace(at: site) }
        return MappedClient(base: site, mapping: mapping)
    }

    /// Returns the identity with which this host reads the content of others; `nil` while the site is unknown. A host
    /// without a valid certificate of its own uses that of kubelet.
    public func peerIdentity() async throws -> ClientIdentity? {
        guard let caBundle = try await directory.caBundle() else { return nil }
        let identity = try await hostIdentity(trusting: caBundle)
        if isUsable(identity) { return identity }
        return try await kubeconfigs.kubeconfig(at: effects.files.nodeLayout().nodeKubeconfig).identity
    }

    /// Returns the host's key with its certificate from the hub or, if that is not usable, with one from the site.
    private func hostIdentity(trusting caBundle: [UInt8]) async throws -> ClientIdentity {
        var identity = try await hub.identity(trusting: caBundle)
        if !isUsable(identity), let issued = await directory.hostCertificate { identity.certificate = issued.bytes }
        return identity
    }

    /// Whether the certificate is undamaged, has not expired, and was not rejected.
    func isUsable(_ identity: ClientIdentity) -> Bool {
        guard let info = try? CertificateInfo(pem: PEM(bytes: identity.certificate)) else { return false }
        return effects.time.now <= info.validity.notAfter && identity.certificate != rejectedCertificate.value
    }

    /// Returns a client that may read Nodes: the administrator's on a control-plane host, kubelet's on a worker; `nil`
    /// until the host has joined.
    public func node() async throws -> (any ResourceClient)? {
        let layout = try await effects.files.nodeLayout()
        return try await client([layout.adminKubeconfig, layout.nodeKubeconfig])
    }

    /// Returns a client with all permissions; `nil` on a host outside the control plane.
    public func administrator() async throws -> (any ResourceClient)? {
        try await unmappedAdministrator().map(inProject)
    }

    /// Like ``administrator()``, but with all namespaces as they are, for work on the objects of applications.
    public func unmappedAdministrator() async throws -> (any ResourceClient)? {
        guard let site = try await client([effects.files.nodeLayout().adminKubeconfig]) else { return nil }
        return MappedClient(base: site, mapping: SecretEncryption(files: effects.files))
    }

    /// Returns a client with all permissions for one API server, which bypasses the balancer.
    public func administrator(at server: SocketEndpoint) async throws -> any ResourceClient {
        let site = KubeClient(
            server: "https://\(server)", httpClient: try await directClient(), registry: .site,
            userAgent: "corbel-agent")
        // The server may be that of a restored cluster, which the directory does not describe.
        return MappedClient(
            base: site, mapping: ProjectMapping(project: project, isReserved: site.usesReservedNamespace))
    }

    /// Returns the client for the leader's lease, whose requests neither depend on another host's API server nor
    /// queue behind those of the controllers.
    func candidate() async throws -> any ResourceClient {
        let client = PreferredServerClient(client: try await directClient(), time: effects.time) {
            await directory.backends()
        }
        return KubeClient(
            server: PreferredServerClient.origin, httpClient: client, registry: .site, userAgent: "corbel-agent")
    }

    private func directClient() async throws -> any HTTPClient {
        var identity = try await kubeconfigs.kubeconfig(at: effects.files.nodeLayout().adminKubeconfig).identity
        identity.retriesConnections = false
        return try effects.httpClient(identity)
    }

    /// Sends a request to the agent of one control-plane host after the other, and returns the first successful body.
    func sendToPeers(
        _ method: String, _ path: String, body: [UInt8] = [], as identity: ClientIdentity
    ) async throws
        -> [UInt8]
    {
        var identity = identity
        identity.retriesConnections = false
        let client = try effects.httpClient(identity)
        var failure = StatusError(.serviceUnavailable, "no control-plane host is known")
        let ready = await directory.backends()
        let others = await directory.otherServers()
        for server in others.filter(ready.contains) + others.filter({ !ready.contains($0) }) {
            let url = "https://\(SocketEndpoint(host: server.host, port: SiteDirectory.peerPort))\(path)"
            do {
                let response = try await client.send(
                    HTTPRequest(method, url, body: body, timeout: .seconds(15)), limit: 2 << 20)
                if response.status == 200 { return response.body }
                _ = try response.document(from: url)
            } catch let error as StatusError {
                failure = error
            }
        }
        throw failure
    }

    /// Returns the IP addresses of the cluster's hosts; none on a worker, and while no API server responds.
    public func memberAddresses(in namespace: String) async -> [String] {
        guard let site = try? await administrator() else { return [] }
        let machines: [HostMachine]? = try? await firstResult(of: [
            { try await site.list(HostMachine.self, namespace: namespace) },
            {
                try await effects.time.sleep(for: .seconds(3))
                return []
            },
        ])
        return (machines ?? []).flatMap { $0.addresses }.map { $0.address }.filter { IPAddress($0) != nil }
    }

    /// Returns the name of the user as whom ``administrator()`` acts.
    func administratorName() async throws -> String {
        try await CertificateInfo(pem: PEM(bytes: administratorCertificate())).subject.commonName
    }

    /// Returns the certificate that a new ``administrator()`` would present, as PEM.
    func administratorCertificate() async throws -> [UInt8] {
        try await kubeconfigs.kubeconfig(at: effects.files.nodeLayout().adminKubeconfig).certificate
    }

    /// Whether this is a control-plane host of a site that uses the reserved namespace.
    public func mayLeadInReservedNamespace() async throws -> Bool {
        guard let site = try await unmappedAdministrator() else { return false }
        return try await directory.usesReservedNamespace(at: site)
    }

    /// Whether this host has the administrator's kubeconfig.
    public func isControlPlaneHost() async throws -> Bool {
        try await effects.files.exists(effects.files.nodeLayout().adminKubeconfig)
    }

    private func client(_ paths: [String]) async throws -> (any ResourceClient)? {
        for path in paths where try await effects.files.exists(path) {
            let kubeconfig = try await kubeconfigs.kubeconfig(at: path)
            let httpClient = try effects.httpClient(kubeconfig.identity)
            // Layers may add kinds of their own.
            return KubeClient(
                server: kubeconfig.server, httpClient: httpClient, registry: .site, discoversKinds: true,
                userAgent: "corbel-agent")
        }
        return nil
    }

    /// Whether an API server reports that it is ready: the one at this endpoint, or by default any of the site's.
    public func isReady(at endpoint: String? = nil, timeout: Duration = .seconds(3)) async throws -> Bool {
        guard let caBundle = try await directory.caBundle() else { return false }
        var identity = ClientIdentity(caBundle: caBundle)
        identity.retriesConnections = false
        let httpClient = try effects.httpClient(identity)
        let server = endpoint ?? balancer.description
        do {
            let response = try await httpClient.send(
                HTTPRequest("GET", "https://\(server)/readyz", timeout: timeout), limit: 1 << 16)
            return response.status == 200
        } catch is StatusError {
            return false
        }
    }
}
