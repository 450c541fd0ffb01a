public import AgentRuntime
public import CorbelAPI
import Distributions
public import Effects
public import HostStorage
public import HubConnection
import KubeClient
import PKI
public import ResourceClient

/// Clients of the site's API servers. Most connect through this host's balancer.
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
    private let kubeconfigs: KubeconfigReader

    public init(effects: HostEffects, directory: SiteDirectory, hub: HubLink, balancer: SocketEndpoint) {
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
        return KubeClient(
            server: "https://\(balancer)", httpClient: httpClient, registry: .site, userAgent: "corbel-agent")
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
        try await client([effects.files.nodeLayout().adminKubeconfig])
    }

    /// Returns a client with all permissions for one API server, which bypasses the balancer.
    public func administrator(at server: SocketEndpoint) async throws -> any ResourceClient {
        KubeClient(
            server: "https://\(server)", httpClient: try await directClient(), registry: .site,
            userAgent: "corbel-agent")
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
