import APIServer
import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import Networking
import Operations
import Reports
import ResourceClient
import Synchronization

/// The tunnels through which the hub reaches the API servers of sites, each with the certificate of one user.
///
/// The certificates and their keys are only in this process's memory, for an hour at most.
final class SiteTunnels: Sendable {
    /// A port on the loopback interface that leads to a site. It closes with the last reference.
    final class Tunnel: Sendable {
        let server: SocketEndpoint
        let identity: ClientIdentity
        let http: TLSHTTPClient
        private let closed: Signal

        init(port: Int, identity: ClientIdentity, closed: Signal) throws {
            server = SocketEndpoint(host: "127.0.0.1", port: port)
            self.identity = identity
            self.closed = closed
            http = try TLSHTTPClient(
                identity, connectTimeout: .seconds(15), usesHTTP2: false, retriesConnections: false,
                decompressionLimit: SiteGateway.responseLimit)
        }

        deinit { closed.send() }

        var url: String { "https://\(server)" }
    }

    private struct Entry {
        /// Requests that arrive together share one attempt.
        let turn = AsyncSemaphore(width: 1)
        var result: Result<Tunnel, StatusError>?
        /// The uptime until which the result is used.
        var expires: Duration
        var lastUse: Duration
    }

    private static let validity = Duration.seconds(3600)
    private static let idleTimeout = Duration.seconds(900)
    /// How long a failure is repeated to further requests.
    private static let failurePeriod = Duration.seconds(3)
    private static let issueTimeout = Duration.seconds(20)
    /// The most tunnels of all users, and of one. A new one displaces the one that has not been used for longest.
    private static let limit = (total: 1000, ofUser: 20)

    private let connections: SiteConnectionHandler
    private let api: any RequestHandler
    private let time: any TimeSource
    private let entries = Mutex<[Site.Identity: Entry]>([:])
    private let listeners = AsyncStream.makeStream(of: (@Sendable () async -> Void).self)

    init(connections: SiteConnectionHandler, api: any RequestHandler, time: any TimeSource) {
        self.connections = connections
        self.api = api
        self.time = time
    }

    /// Runs until it is cancelled. Call it once.
    func run() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { [self] in
                while true {
                    try await time.sleep(for: .seconds(60))
                    let now = time.uptime
                    entries.withLock { $0 = $0.filter { now < min($1.expires, $1.lastUse + Self.idleTimeout) } }
                }
            }
            for await listener in listeners.stream { group.addTask(operation: listener) }
        }
    }

    /// Returns the user's tunnel to a site, after requesting a certificate if there is none.
    func tunnel(to site: Site) async throws -> Tunnel {
        let (key, now) = (site.identity, time.uptime)
        let turn = entries.withLock { entries in
            var entry = entries.removeValue(forKey: key) ?? Entry(expires: now + Self.validity, lastUse: now)
            let own = entries.filter { $0.key.user == key.user }
            let rivals = own.count >= Self.limit.ofUser ? own : entries.count >= Self.limit.total ? entries : [:]
            if let oldest = rivals.min(by: { $0.value.lastUse < $1.value.lastUse }) { entries[oldest.key] = nil }
            entry.lastUse = now
            entries[key] = entry
            return entry.turn
        }
        await turn.enter()
        defer { turn.leave() }
        if let entry = entries.withLock({ $0[key] }), let result = entry.result, time.uptime < entry.expires {
            return try result.get()
        }
        do {
            let tunnel = try await open(site)
            store(.success(tunnel), of: key, for: Self.validity - .seconds(300))
            return tunnel
        } catch let error as StatusError {
            store(.failure(error), of: key, for: Self.failurePeriod)
            throw error
        }
    }

    /// Drops a tunnel that has stopped working. Its connections may be dead, or the site may have another CA.
    func fail(_ site: Site, with error: StatusError) {
        store(.failure(error), of: site.identity, for: Self.failurePeriod)
    }

    private func store(_ result: Result<Tunnel, StatusError>, of key: Site.Identity, for period: Duration) {
        let expires = time.uptime + period
        entries.withLock { entries in
            entries[key]?.result = result
            entries[key]?.expires = expires
        }
    }

    private func open(_ site: Site) async throws -> Tunnel {
        let (cluster, user) = (site.cluster.key, site.user)
        let connect: @Sendable () async throws -> ByteConnection = { [connections] in
            try await connections.open(toSiteOf: cluster, for: user)
        }
        // Fails at once if the site is offline, where the request for a certificate would wait.
        _ = try await connect()
        let identity = try await certificate(for: site)
        let (closed, (ports, listening)) = (Signal(), AsyncStream.makeStream(of: Int.self))
        listeners.continuation.yield {
            defer { listening.finish() }
            // Without a listener, there is no port below.
            try? await SocketRelay.accept(connect) { port in
                listening.yield(port)
                await closed.wait()
            }
        }
        do {
            let port = await ports.first { _ in true }
            guard let port else { throw StatusError(.serviceUnavailable, "the hub cannot listen on 127.0.0.1") }
            return try Tunnel(port: port, identity: identity, closed: closed)
        } catch {
            closed.send()
            throw error
        }
    }

    private func certificate(for site: Site) async throws -> ClientIdentity {
        do {
            let request = try AccessRequest(
                cluster: site.cluster, user: site.user, role: site.role, validity: Self.validity)
            return try await InProcessHTTPClient.with(api, for: site.origin, userAgent: "corbel-gateway") { http in
                let client = KubeClient(server: InProcessHTTPClient.baseURL, httpClient: http, registry: .hub)
                return try await request.issue(with: client, time: time, timeout: Self.issueTimeout).file.identity
            }
        } catch let error as UserFacingError {
            throw StatusError(.serviceUnavailable, error.message)
        }
    }
}
