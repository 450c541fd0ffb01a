import APIServer
import CorbelAPI
public import Effects
import Synchronization

/// The connections between users and the API servers of sites that pass through this hub.
///
/// Hosts only dial out. So while there is demand for a cluster, its control-plane hosts keep idle connections open,
/// and each user acquires one.
public final class SiteConnections: Sendable {
    /// The two pipes between a user and a host.
    final class Connection: Sendable {
        let host: UserInfo
        let toUser = BytePipe()
        let toHost = BytePipe()

        init(host: UserInfo) { self.host = host }

        func close() {
            toUser.close()
            toHost.close()
        }
    }

    /// A user or a host, with the ID that it has chosen for its end of a connection.
    struct Caller: Sendable {
        var user: UserInfo
        var id: String

        /// Identifies the client's end. It includes only the user's name, because a token and its groups may be
        /// renewed while the connection lasts.
        fileprivate var key: [String] { [user.name, id] }
    }

    /// Where the bytes of a client go.
    struct Route: Sendable {
        let cluster: ObjectKey
        let connection: Connection
        let destination: BytePipe
    }

    /// One end of a connection. The connection is closed with the last reference to either end, however the request
    /// that holds it has ended.
    final class End: Sendable {
        let received: BytePipe
        /// Who holds this end.
        var user: UserInfo { caller.user }
        /// The host at one of the two ends.
        var host: UserInfo { route.connection.host }
        var cluster: ObjectKey { route.cluster }
        private let route: Route
        private let caller: Caller
        private let connections: SiteConnections

        fileprivate init(
            receiving received: BytePipe, sendingBy route: Route, _ caller: Caller, in connections: SiteConnections
        ) {
            self.received = received
            self.route = route
            self.caller = caller
            self.connections = connections
        }

        deinit {
            connections.remove(route, of: caller)
            route.connection.close()
        }
    }

    /// A cluster that users have requested connections to.
    private struct Site {
        /// The first user who requested one.
        let user: String
        /// The uptime of the last request.
        var lastRequest: Duration
        /// The hosts' idle connections, newest last.
        var idle: [Connection] = []
    }

    /// A user and a cluster.
    private struct Use: Hashable {
        var user: String
        var cluster: ObjectKey
    }

    private struct State {
        var sites: [ObjectKey: Site] = [:]
        /// By the key of the client.
        var routes: [[String]: Route] = [:]
        /// How many connections each user has to each cluster.
        var uses: [Use: Int] = [:]
    }

    /// How long hosts keep idle connections open after the last request.
    static let idleTimeout = Duration.seconds(600)
    /// The maximum number of clusters with idle connections. Each cluster's connections use up to 1 MB.
    static let siteLimit = 500
    /// One user's maximum share of ``siteLimit``.
    static let userSiteLimit = 250

    private let time: any TimeSource
    private let state = Mutex(State())

    public init(time: any TimeSource) { self.time = time }

    /// Records that a user requests a connection to a cluster.
    ///
    /// - Throws: `tooManyRequests` if this user, or all users together, have connected to too many other clusters.
    func recordDemand(for cluster: ObjectKey, by user: String) throws {
        removeExpiredSites()
        let now = time.uptime
        let excess = state.withLock { state -> String? in
            if state.sites[cluster] == nil {
                if state.sites.count >= Self.siteLimit { return "users have connected to \(Self.siteLimit)" }
                let own = state.sites.values.count { $0.user == user }
                if own >= Self.userSiteLimit { return "\(user) has connected to \(own)" }
                state.sites[cluster] = Site(user: user, lastRequest: now)
            }
            state.sites[cluster]?.lastRequest = now
            return nil
        }
        guard let excess else { return }
        throw StatusError(
            .tooManyRequests,
            "\(excess) other sites within the last \(Self.idleTimeout.goNotation), which is the "
                + "limit: try again later")
    }

    /// Returns whether a cluster's hosts should keep idle connections open.
    func hasDemand(for cluster: ObjectKey) -> Bool {
        removeExpiredSites()
        return state.withLock { $0.sites[cluster] != nil }
    }

    /// Closes the idle connections of clusters without a request in the last ``idleTimeout``.
    private func removeExpiredSites() {
        let now = time.uptime
        let expired = state.withLock { state in
            let sites = state.sites.filter { now - $0.value.lastRequest >= Self.idleTimeout }
            for cluster in sites.keys { state.sites[cluster] = nil }
            return sites.values.flatMap(\.idle)
        }
        for connection in expired { connection.close() }
    }

    /// Adds a host's idle connection. Returns `nil` if there is no demand.
    func offer(to cluster: ObjectKey, by caller: Caller) -> End? {
        let connection = Connection(host: caller.user)
        let route = Route(cluster: cluster, connection: connection, destination: connection.toUser)
        let hasDemand = state.withLock { state in
            guard state.sites[cluster] != nil else { return false }
            state.sites[cluster]?.idle.append(connection)
            state.routes[caller.key] = route
            return true
        }
        return hasDemand ? End(receiving: connection.toHost, sendingBy: route, caller, in: self) : nil
    }

    /// Gives a user an idle connection. Returns `nil` if there is none for this user.
    ///
    /// A user must leave as many idle connections as it already holds, so that it cannot starve other users.
    func acquire(to cluster: ObjectKey, by caller: Caller) -> End? {
        let use = Use(user: caller.user.name, cluster: cluster)
        let route = state.withLock { state -> Route? in
            let own = state.uses[use, default: 0]
            guard state.sites[cluster]?.idle.count ?? 0 > own,
                let connection = state.sites[cluster]?.idle.popLast()
            else { return nil }
            state.uses[use] = own + 1
            let route = Route(cluster: cluster, connection: connection, destination: connection.toHost)
            state.routes[caller.key] = route
            return route
        }
        return route.map { End(receiving: $0.connection.toUser, sendingBy: $0, caller, in: self) }
    }

    func route(of caller: Caller) -> Route? { state.withLock { $0.routes[caller.key] } }

    private func remove(_ route: Route, of caller: Caller) {
        state.withLock { state in
            if state.routes[caller.key]?.connection === route.connection { state.routes[caller.key] = nil }
            state.sites[route.cluster]?.idle.removeAll { $0 === route.connection }
            // Hosts have no entry in `uses`.
            let use = Use(user: caller.user.name, cluster: route.cluster)
            if let own = state.uses[use] { state.uses[use] = own > 1 ? own - 1 : nil }
        }
    }
}
