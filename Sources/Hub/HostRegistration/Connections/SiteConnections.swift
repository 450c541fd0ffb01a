import APIServer
import CorbelAPI
public import Effects
import Synchronization

/// The connections between users and the API servers of sites that pass through this hub.
///
/// Hosts only dial out. So while users want connections to a cluster, the hosts of its control plane hold some ready,
/// and each user takes one.
public final class SiteConnections: Sendable {
    /// The bytes that are on their way between a user and a host.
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

        /// Identifies the client's end. Of the user, only the name counts: a token, and the groups in it, may be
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

    /// A cluster that users want connections to.
    private struct Site {
        /// The user who was the first to want one.
        let user: String
        /// The uptime at which a user last wanted one.
        var wanted: Duration
        /// The connections that its hosts hold ready, the newest last.
        var ready: [Connection] = []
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

    /// How long hosts hold connections ready after a user has last wanted one.
    static let interest = Duration.seconds(600)
    /// The most clusters whose hosts hold connections ready. Those of each take up to a megabyte.
    static let siteLimit = 500
    /// The most of these clusters that one user may take up.
    static let userSiteLimit = 250

    private let time: any TimeSource
    private let state = Mutex(State())

    public init(time: any TimeSource) { self.time = time }

    /// Records that a user wants a connection to a cluster now.
    ///
    /// - Throws: `tooManyRequests` if this user, or all users together, want connections to too many other clusters.
    func want(_ cluster: ObjectKey, by user: String) throws {
        forgetUnwanted()
        let now = time.uptime
        let excess = state.withLock { state -> String? in
            if state.sites[cluster] == nil {
                if state.sites.count >= Self.siteLimit { return "users have connected to \(Self.siteLimit)" }
                let own = state.sites.values.count { $0.user == user }
                if own >= Self.userSiteLimit { return "\(user) has connected to \(own)" }
                state.sites[cluster] = Site(user: user, wanted: now)
            }
            state.sites[cluster]?.wanted = now
            return nil
        }
        guard let excess else { return }
        throw StatusError(
            .tooManyRequests,
            "\(excess) other sites within the last \(Self.interest.components.seconds / 60) minutes, which is the "
                + "limit: try again later")
    }

    /// Returns whether the hosts of a cluster are to hold connections ready.
    func areWanted(by cluster: ObjectKey) -> Bool {
        forgetUnwanted()
        return state.withLock { $0.sites[cluster] != nil }
    }

    /// Closes the connections that are held ready although nobody has wanted any for a while.
    private func forgetUnwanted() {
        let now = time.uptime
        let unwanted = state.withLock { state in
            let sites = state.sites.filter { now - $0.value.wanted >= Self.interest }
            for cluster in sites.keys { state.sites[cluster] = nil }
            return sites.values.flatMap(\.ready)
        }
        for connection in unwanted { connection.close() }
    }

    /// Holds a host's connection ready for the next user. Returns `nil` if no user wants one.
    func offer(to cluster: ObjectKey, by caller: Caller) -> End? {
        let connection = Connection(host: caller.user)
        let route = Route(cluster: cluster, connection: connection, destination: connection.toUser)
        let isWanted = state.withLock { state in
            guard state.sites[cluster] != nil else { return false }
            state.sites[cluster]?.ready.append(connection)
            state.routes[caller.key] = route
            return true
        }
        return isWanted ? End(receiving: connection.toHost, sendingBy: route, caller, in: self) : nil
    }

    /// Gives a user one of the connections that are ready. Returns `nil` if there is none for this user.
    ///
    /// A user leaves as many ready as it already has, so that none can take up a site's connections for all others.
    func take(to cluster: ObjectKey, by caller: Caller) -> End? {
        let use = Use(user: caller.user.name, cluster: cluster)
        let route = state.withLock { state -> Route? in
            let own = state.uses[use, default: 0]
            guard state.sites[cluster]?.ready.count ?? 0 > own,
                let connection = state.sites[cluster]?.ready.popLast()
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
            state.sites[route.cluster]?.ready.removeAll { $0 === route.connection }
            // The end of a host does not count.
            let use = Use(user: caller.user.name, cluster: route.cluster)
            if let own = state.uses[use] { state.uses[use] = own > 1 ? own - 1 : nil }
        }
    }
}
