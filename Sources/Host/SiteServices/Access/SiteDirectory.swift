public import CorbelAPI
import Distributions
public import Effects
public import HostStorage
import PKI
import ResourceClient

/// What this host knows of its site: the addresses of the API servers, their CA, and which are ready.
///
/// Addresses and CA are saved to disk, so that a host that boots without a link to the hub finds its site
/// again.
public actor SiteDirectory {
    /// The port at which a control-plane host serves the site's other hosts, on its own address.
    public static let peerPort = 7444

    private let configuration: AgentConfiguration
    private let files: any FileStore
    private var known: SiteAddress?
    private var isLoaded = false
    /// When the first of the cluster's CAs expires. They change only together with the bundle.
    private var caExpiry: (bundle: [UInt8], time: Timestamp?)?
    private var isReserved = false
    private var readiness = APIServerReadiness()
    /// Whether the agent is doing something that may restart this host's API server or datastore member.
    private var mayRestartOwnServer = false
    /// The certificate that the site has issued for the host's key; see ``HostCertificateRequester``.
    private(set) var hostCertificate: PEM?

    public init(_ configuration: AgentConfiguration, files: any FileStore) {
        self.configuration = configuration
        self.files = files
    }

    private var store: StateStore { StateStore(directory: configuration.dataDirectory, files: files) }
    nonisolated var ownServer: SocketEndpoint {
        SocketEndpoint(host: configuration.address, port: NodeSpecification.apiServerPort)
    }

    /// Returns the CA bundle of the site's API servers in PEM: the one that the distribution has installed, or before
    /// the join, the one from `EdgeCluster.status.site`.
    public func caBundle() async throws -> [UInt8]? {
        let clusterCA = try await files.nodeLayout().clusterCA
        if try await files.exists(clusterCA) {
            let caBundle = try await files.read(clusterCA, limit: 256 << 10)
            // The distribution may not sync the file, so a power cut may leave an empty one.
            if !caBundle.isEmpty { return caBundle }
        }
        return try await address().map { Array($0.caBundle.utf8) }
    }

    /// Returns the API servers, the host's own first if it has one.
    public func servers() async -> [SocketEndpoint] {
        // While the disk cannot be read, the host has no way to its site.
        let address = try? await address()
        let others = (address?.endpoints ?? []).compactMap { try? SocketEndpoint($0) }
        guard await hasAPIServer() else { return others }
        return [ownServer] + others.filter { $0 != ownServer }
    }

    /// Returns the API servers of the other hosts.
    public func otherServers() async -> [SocketEndpoint] { await servers().filter { $0 != ownServer } }

    /// Whether this host runs the site's only API server.
    public func isOnlyServer() async -> Bool { await hasAPIServer() ? await otherServers().isEmpty : false }

    /// Returns the API servers that the balancer forwards to, in order of preference.
    public func backends() async -> [SocketEndpoint] {
        let all = await servers()
        guard mayRestartOwnServer, all.first == ownServer else { return readiness.backends(among: all) }
        return readiness.backends(among: all.dropFirst() + [ownServer])
    }

    /// Returns the addresses that the endpoint's DNS name should have; empty only if no API server is known.
    func addresses(published: [IPAddress]) async -> [IPAddress] {
        let all = await servers()
        return readiness.addresses(among: all, published: published)
    }

    /// Records one round of probes: for each server, whether it is ready.
    func record(_ probes: [SocketEndpoint: Bool]) { readiness.record(probes) }

    /// Prefers the other hosts' API servers for new connections while `body` runs. An API server reports the loss of
    /// its datastore member only after up to three seconds, and requests hang until then.
    func preferringOtherServers<Value: Sendable>(_ body: @Sendable () async throws -> Value) async rethrows -> Value {
        mayRestartOwnServer = true
        defer { mayRestartOwnServer = false }
        return try await body()
    }

    /// Whether this host has an API server.
    public func hasAPIServer() async -> Bool {
        guard let layout = try? await files.nodeLayout(), (try? await files.exists(layout.adminKubeconfig)) == true
        else { return false }
        return (try? await files.exists(layout.witnessMarker)) != true
    }

    /// Returns the value of `HostMachine.status.apiServer`; `nil` on a host without an API server.
    public func ownAPIServer() async throws -> APIServerAddress? {
        guard await hasAPIServer(), let caBundle = try await caBundle() else { return nil }
        var address = APIServerAddress(endpoint: "\(ownServer)", caBundle: String(repairing: caBundle))
        if caExpiry?.bundle != caBundle {
            let source = try await files.installedDistribution().joinMaterial
            let cas = source.controlPlaneFiles.map { "\(source.directory)/\($0.path)" }.filter {
                $0.hasSuffix("ca.crt")
            }
            let first = await CertificateReader(files: files).first(of: cas.map { NodeCertificate($0, $0) })
            caExpiry = (caBundle, first?.expires)
        }
        address.caExpires = caExpiry?.time
        return address
    }

    private func address() async throws -> SiteAddress? {
        if isLoaded { return known }
        do {
            known = try await store.read(SiteAddress.self)
        } catch let error as EffectError where error.code == .corrupt {
            // The hub knows the address too.
            return nil
        }
        isLoaded = true
        return known
    }

    public func learn(_ site: SiteAddress) async throws {
        // A file that cannot be read is replaced.
        guard (try? await address()) != site else { return }
        try await store.write(site)
        (known, isLoaded) = (site, true)
    }

    /// Whether the site uses the reserved namespace. Only a restore undoes that, so it is remembered.
    func usesReservedNamespace(at site: any ResourceClient) async throws -> Bool {
        if !isReserved, try await site.usesReservedNamespace() { isReserved = true }
        return isReserved
    }

    func forgetNamespace() { isReserved = false }

    func adopt(hostCertificate: PEM) { self.hostCertificate = hostCertificate }

    /// Forgets the site of a host that no longer belongs to a cluster.
    public func forget() async throws {
        hostCertificate = nil
        isReserved = false
        guard try await address() != nil else { return }
        try await store.remove(.site)
        known = nil
    }
}
