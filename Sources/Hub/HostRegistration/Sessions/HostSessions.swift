import APIServer
public import CorbelAPI
public import Effects
public import HubSync
import Synchronization

/// The sessions that hosts have open with this hub, through which it pushes messages to them.
///
/// A host has one session, which lasts while its EdgeHost authorizes it and its heartbeats arrive. No message is ever
/// dropped: the session of a host that falls behind ends, and the host reads everything again with its next one.
public final class HostSessions: Sendable {
    /// The messages of one session. It ends with the last reference, however the request that holds it has ended.
    final class Subscription: Sendable {
        let messages: AsyncStream<HubMessage>
        let end: @Sendable () -> Void

        fileprivate init(_ messages: AsyncStream<HubMessage>, end: @escaping @Sendable () -> Void) {
            self.messages = messages
            self.end = end
        }

        deinit { end() }
    }

    private struct Session {
        let id: Int
        let user: UserInfo
        let messages: AsyncStream<HubMessage>.Continuation
        /// The version of the EdgeHost when the host connected. A watch that lags still reports older ones.
        let oldestVersion: Int64
        /// The uptime of the last heartbeat.
        var lastHeartbeat: Duration
        /// The version of the EdgeHost that has authorized the session; `nil` until one has.
        var version: Int64?
        var cluster: ObjectKey?

        func send(_ message: HubMessage) { if case .dropped = messages.yield(message) { messages.finish() } }
    }

    private struct State {
        /// By the key of the EdgeHost.
        var sessions: [ObjectKey: Session] = [:]
        /// The hosts with a session that each cluster has claimed.
        var members: [ObjectKey: [ObjectKey]] = [:]
        var routes = ChangeRoutes()
        var lastID = 0

        mutating func move(_ host: ObjectKey, to cluster: ObjectKey?) {
            if let old = sessions[host]?.cluster {
                members[old]?.removeAll { $0 == host }
                if members[old]?.isEmpty == true { members[old] = nil }
            }
            sessions[host]?.cluster = cluster
            if let cluster { members[cluster, default: []].append(host) }
        }

        mutating func end(_ host: ObjectKey) {
            move(host, to: nil)
            sessions.removeValue(forKey: host)?.messages.finish()
        }

        /// - Parameter reader: An EdgeHost, or an EdgeCluster for all its hosts.
        func send(_ message: HubMessage, to reader: ObjectKey) {
            for host in members[reader] ?? [reader] where sessions[host]?.version != nil {
                sessions[host]?.send(message)
            }
        }

        /// - Parameter target: An EdgeHost, or an EdgeCluster for its control-plane hosts.
        func recipients(for target: ObjectKey) -> [ObjectKey] {
            if sessions[target] != nil { return [target] }
            return (members[target] ?? []).filter { routes.controlPlane(of: target).contains($0.name) }
        }
    }

    /// The most messages that wait for one host.
    private static let backlogLimit = 1024

    /// The hosts that wait for their approval, and so have no session yet.
    let pending = PendingHosts()
    private let time: any TimeSource
    private let state = Mutex(State())

    public init(time: any TimeSource) { self.time = time }

    /// The number of open sessions.
    public var count: Int { state.withLock { $0.sessions.count } }

    /// Returns whether an EdgeHost, or a control-plane host of an EdgeCluster, has a session with this hub.
    public func hasRecipient(for target: ObjectKey) -> Bool { state.withLock { !$0.recipients(for: target).isEmpty } }

    /// Pushes a message to an EdgeHost, or to the control-plane hosts of an EdgeCluster, if they have a session here.
    public func send(_ message: HubMessage, to target: ObjectKey) {
        state.withLock { state in for host in state.recipients(for: target) { state.send(message, to: host) } }
    }

    // MARK: The life of a session

    /// Opens a session in place of the host's previous one. It gets no message before ``update(_:)`` has authorized it.
    func open(_ host: ObjectKey, as user: UserInfo, from version: Int64 = 0) -> Subscription {
        let (messages, continuation) = AsyncStream.makeStream(
            of: HubMessage.self, bufferingPolicy: .bufferingOldest(Self.backlogLimit))
        let now = time.uptime
        let id = state.withLock { state in
            state.end(host)
            state.lastID += 1
            state.sessions[host] = Session(
                id: state.lastID, user: user, messages: continuation, oldestVersion: version, lastHeartbeat: now)
            return state.lastID
        }
        return Subscription(messages) { [self] in state.withLock { if $0.sessions[host]?.id == id { $0.end(host) } } }
    }

    /// Records a heartbeat. Returns `false` if the user has no session.
    func recordHeartbeat(of host: ObjectKey, as user: UserInfo) -> Bool {
        let now = time.uptime
        return state.withLock { state in
            guard let session = state.sessions[host], session.version != nil, session.user == user else { return false }
            state.sessions[host]?.lastHeartbeat = now
            return true
        }
    }

    /// Ends the sessions without a recent heartbeat. Their certificates may have expired.
    func endSessions(idleFor timeout: Duration) {
        let limit = time.uptime - timeout
        state.withLock { state in
            for host in state.sessions.filter({ $0.value.lastHeartbeat <= limit }).keys { state.end(host) }
        }
    }

    // MARK: Changes

    /// Sends a host the instructions of its EdgeHost, unless it has later ones, or ends its session.
    func update(_ host: EdgeHost) {
        let (key, version, now) = (host.key, Int64(host.resourceVersion) ?? 0, time.now)
        if host.isApproved || host.isRevoked { pending.wake(key) }
        state.withLock { state in
            guard let session = state.sessions[key], version >= session.oldestVersion, version > session.version ?? -1
            else { return }
            guard host.isAuthorized(as: session.user) else { return state.end(key) }
            state.sessions[key]?.version = version
            let cluster = host.consumerCluster.map { EdgeCluster.key(namespace: host.namespace, name: $0) }
            if cluster != session.cluster {
                state.move(key, to: cluster)
                if session.version != nil { session.send(.resync) }
            }
            session.send(.host(host.instructions(at: now)))
        }
    }

    /// Ends the session of a host whose EdgeHost is deleted.
    func remove(_ host: ObjectKey) {
        pending.wake(host)
        state.withLock { $0.end(host) }
    }

    /// Ends the sessions of the hosts that a list of all EdgeHosts lacks.
    func removeHosts(except listed: Set<ObjectKey>) {
        for key in state.withLock({ Set($0.sessions.keys) }).subtracting(listed) { remove(key) }
    }

    /// Records an EdgeCluster of a list, which ``removeClusters(except:)`` completes.
    func record(_ cluster: EdgeCluster) { state.withLock { _ = $0.routes.record(cluster, at: cluster.key) } }

    /// Forgets the clusters that a list of all EdgeClusters lacks, and tells hosts that changes may have been missed.
    func removeClusters(except listed: Set<ObjectKey>) {
        state.withLock { $0.routes.removeClusters(except: listed) }
        resyncAll()
    }

    /// Tells the hosts that may have read an object of one of `HubMessage.reportedKinds` that it has changed.
    func report(_ object: Unstructured, isDeleted: Bool) {
        let key = object.key
        switch key.kind {
        case EdgeHost.groupKind: isDeleted ? remove(key) : update(EdgeHost(object))
        case EdgeCluster.groupKind:
            state.withLock { state in
                let message = state.routes.record(isDeleted ? nil : EdgeCluster(object), at: key)
                state.send(message, to: key)
            }
        default:
            let message = HubMessage.changed(key, resourceVersion: isDeleted ? nil : object.resourceVersion)
            state.withLock { state in for reader in state.routes.readers(of: object) { state.send(message, to: reader) }
            }
        }
    }

    /// Tells all hosts that changes may have been missed.
    func resyncAll() {
        state.withLock { state in for host in state.sessions.keys { state.send(.resync, to: host) } }
    }
}

extension EdgeHost {
    fileprivate func instructions(at now: Timestamp) -> HostInstructions {
        var instructions = HostInstructions(self)
        var requests: JSONValue = [:]
        for request in pendingRequests(at: now) { requests[request.kind.rawValue] = request.json }
        if requests != [:] { instructions.requests = requests }
        return instructions
    }
}
