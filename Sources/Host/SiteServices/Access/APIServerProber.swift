public import Components
public import Effects

/// Probes `/readyz` of the site's API servers, for the balancer. An API server without its datastore member still
/// accepts connections, but its requests hang.
public struct APIServerProber: Component {
    public let name = "API server prober"
    private static let timeout = Duration.seconds(1)
    /// The time between two rounds on a control-plane host. If it leads, its connection has to move to another server
    /// before the deadline for renewing the lease.
    private static let interval = Duration.seconds(1)
    /// The time between two rounds on a worker, of which a site may have a hundred.
    private static let workerInterval = Duration.seconds(5)

    let access: SiteAccess
    let time: any TimeSource

    public var interval: Duration? = .zero

    public init(access: SiteAccess, time: any TimeSource) {
        self.access = access
        self.time = time
    }

    public mutating func reconcile() async {
        let start = time.uptime
        await access.directory.record(await probe(access.directory.servers()))
        let period = await access.directory.hasAPIServer() ? Self.interval : Self.workerInterval
        interval = max(.zero, start + period - time.uptime)
    }

    private func probe(_ servers: [SocketEndpoint]) async -> [SocketEndpoint: Bool] {
        // With one server there is nothing to choose.
        guard servers.count > 1 else { return [:] }
        return await withTaskGroup(of: (SocketEndpoint, Bool).self) { group in
            for server in servers {
                group.addTask { (server, (try? await access.isReady(at: "\(server)", timeout: Self.timeout)) ?? false) }
            }
            var probes: [SocketEndpoint: Bool] = [:]
            for await (server, isReady) in group { probes[server] = isReady }
            return probes
        }
    }
}
