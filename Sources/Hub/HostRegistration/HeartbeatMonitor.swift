import ControlLoop
public import CorbelAPI
public import Effects
public import Logging
public import ResourceClient
import Synchronization

/// Receives heartbeats, and writes to an EdgeHost only when its reachability changes.
///
/// The heartbeat of a reachable host neither reads nor writes its EdgeHost, even after a restart.
///
/// If several processes share a store, only the leader marks hosts unreachable, and the others send it
/// `HeartbeatReports`. Any process marks a host reachable as soon as it receives a heartbeat.
///
/// It is not an actor. A contended actor serves one caller each time it is scheduled, so on busy processors the
/// heartbeats of a fleet would queue until they time out.
public final class HeartbeatMonitor: Sendable {
    public struct Configuration: Sendable {
        /// How long a host may miss heartbeats before it is unreachable.
        public var timeout: Duration
        public var checkInterval: Duration
        /// Whether other processes receive heartbeats too. This one then marks hosts unreachable only while
        /// ``HeartbeatMonitor/lead()`` runs.
        public var isShared: Bool

        public init(
            timeout: Duration = Defaults.heartbeatTimeout, checkInterval: Duration = .seconds(5),
            isShared: Bool = false
        ) {
            self.timeout = timeout
            self.checkInterval = checkInterval
            self.isShared = isShared
        }
    }

    /// How many hosts are written at a time.
    private static let concurrentWrites = 64

    private let configuration: Configuration
    private let client: any ResourceClient
    private let time: any TimeSource
    private let logger: Logger
    private let table: Mutex<ReachabilityTable>

    public init(
        _ configuration: Configuration, client: any ResourceClient, time: any TimeSource, logger: Logger
    ) {
        self.configuration = configuration
        self.client = client
        self.time = time
        self.logger = logger
        table = Mutex(
            ReachabilityTable(timeout: configuration.timeout, isLeader: !configuration.isShared, at: time.uptime))
    }

    /// Acts as the leader, which marks hosts unreachable, until it is cancelled. Only one of several processes leads at
    /// a time.
    public func lead() async throws {
        table.withLock { $0.startLeading(at: time.uptime) }
        defer { table.withLock { $0.isLeader = !configuration.isShared } }
        while true { try await time.sleep(for: configuration.timeout) }
    }

    /// Records that another hub of the same store has stopped, so that its hosts get time to reconnect.
    public func recordLossOfHub() { table.withLock { $0.recordLossOfHub(at: time.uptime) } }

    /// How often hosts have to send a heartbeat.
    var interval: Duration { min(configuration.timeout / 5, Defaults.heartbeatInterval) }

    /// The number of hosts in the fleet.
    var hostCount: Int { table.withLock { $0.count } }

    /// Records a heartbeat that this process has received.
    func receiveHeartbeat(from host: HostIdentity) async {
        if table.withLock({ $0.recordHeartbeat(from: host, at: time.uptime) }) { await correct(host) }
    }

    /// Returns the age of a host's last heartbeat; `nil` if there was none since this process started.
    public func age(of host: HostIdentity) -> Duration? { table.withLock { $0.tracker.age(of: host, at: time.uptime) } }

    /// Runs until it is cancelled.
    public func run() async throws {
        table.withLock { $0.isListing = true }
        let listing = Signal()
        let reflector = Reflector(client: client, time: time, logger: logger)
        try await runTogether([
            {
                try await reflector.streamAndWatch(EdgeHost.groupKind) { object in
                    self.table.withLock { $0.remember(EdgeHost(object), at: self.time.uptime) }
                } listed: { keys, _ in
                    self.table.withLock { $0.completeList(with: keys, at: self.time.uptime) }
                    listing.send()
                } change: { object, isDeleted in
                    self.handle(object, isDeleted: isDeleted)
                }
            },
            {
                // The first check has to include all hosts.
                await listing.wait()
                try await self.checkHosts()
            },
        ])
    }

    private func handle(_ object: Unstructured, isDeleted: Bool) {
        table.withLock { $0.recordChange(of: EdgeHost(object), isDeleted: isDeleted, at: time.uptime) }
    }

    private func checkHosts() async throws {
        while true {
            do {
                try await requireStore()
                if table.withLock({ $0.isLeader }) { try await checkAsLeader() } else { try await sendReports() }
            } catch let error as StatusError {
                logger.warning("cannot monitor heartbeats; retrying", metadata: ["error": "\(error.message)"])
            }
            try await time.sleep(for: configuration.checkInterval)
        }
    }

    private func checkAsLeader() async throws {
        if configuration.isShared {
            let reported = try await HeartbeatReports(client: client).receive()
            table.withLock { $0.recordReports(reported, at: time.uptime) }
        }
        await correctAll(table.withLock { $0.outdatedHosts(at: time.uptime) }.sorted())
    }

    private func sendReports() async throws {
        let all = table.withLock { Array($0.unreported) }
        for start in stride(from: 0, to: all.count, by: HeartbeatReports.hostLimit) {
            let batch = Array(all[start...].prefix(HeartbeatReports.hostLimit))
            guard try await HeartbeatReports(client: client).send(batch) else { continue }
            table.withLock { $0.unreported.subtract(batch) }
        }
    }

    /// Throws while the store is unavailable. Heartbeats fail then, so that period is excluded from the timeout:
    /// otherwise, the whole fleet would be unreachable after a long outage of the store.
    private func requireStore() async throws {
        do {
            _ = try await client.exists(Namespace.key(name: "kube-system"))
        } catch {
            table.withLock { $0.isStoreUnavailable = true }
            throw error
        }
        table.withLock { $0.recordStoreResponse(at: time.uptime) }
    }

    /// Writes many hosts at a time, because the store makes concurrent writes durable together: after the failure of a
    /// region, thousands of hosts are unreachable.
    private func correctAll(_ changed: [HostIdentity]) async {
        await withTaskGroup(of: Void.self) { group in
            for (index, host) in changed.enumerated() {
                if index >= Self.concurrentWrites { _ = await group.next() }
                group.addTask { await self.correct(host) }
            }
        }
    }

    /// Brings the condition of a host up to date. After a failure, the leader's next check does so.
    private func correct(_ host: HostIdentity) async {
        do {
            try await writeState(of: host)
        } catch {
            logger.warning(
                "cannot record reachability; retrying",
                metadata: ["namespace": "\(host.namespace)", "host": "\(host.name)", "error": "\(error)"])
        }
    }

    private func writeState(of host: HostIdentity) async throws {
        guard let stored = try await client.find(host.key) else { return table.withLock { $0.forget(host) } }
        handle(stored, isDeleted: false)
        var edgeHost = EdgeHost(stored)
        let status = edgeHost.condition(.reachable)?.status
        guard let state = table.withLock({ $0.correction(of: host, shownAs: status, at: time.uptime) }) else { return }
        edgeHost.record(state, timeout: configuration.timeout, heartbeatAge: age(of: host), now: time.now)
        let written = try await client.updateStatus(edgeHost, by: "heartbeats")
        handle(Unstructured(written), isDeleted: false)
    }
}
