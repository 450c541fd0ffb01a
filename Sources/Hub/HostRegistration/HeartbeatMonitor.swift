import ControlLoop
import CorbelAPI
public import Effects
public import Logging
public import ResourceClient

/// Receives heartbeats, and writes to an EdgeHost only when its reachability changes (invariant 6).
///
/// A heartbeat causes no write. Once a minute, the last-heard times of the whole fleet are checkpointed into a few
/// ConfigMaps, which users can read after a restart.
///
/// If several processes share a store, each heartbeat of a host may reach a different one. They inform each other
/// through the same checkpoints: a time that changes there is a heartbeat, whatever its value, so their clocks need
/// not agree. Only the leader marks silent hosts unreachable; each process writes at once if a host is heard from
/// again.
public actor HeartbeatMonitor {
    public struct Configuration: Sendable {
        /// The time after which a silent host is unreachable.
        public var timeout: Duration
        public var checkInterval: Duration
        public var checkpointInterval: Duration
        /// Whether other processes receive heartbeats too. This one then marks hosts unreachable only while
        /// ``HeartbeatMonitor/lead()`` runs.
        public var isShared: Bool

        public init(
            timeout: Duration = .seconds(300), checkInterval: Duration = .seconds(5),
            checkpointInterval: Duration = .seconds(60), isShared: Bool = false
        ) {
            self.timeout = timeout
            self.checkInterval = checkInterval
            self.checkpointInterval = checkpointInterval
            self.isShared = isShared
        }
    }

    /// The relevant parts of an EdgeHost. Reading those of a large fleet at every check would be the
    /// hub's main work.
    private struct KnownHost {
        var isApproved: Bool
        /// The status of the condition `Reachable` in the object; `nil` if it has none.
        var written: Condition.Status?
    }

    /// The ConfigMaps among which the fleet is divided. A single one is full at about ten thousand hosts.
    private static let checkpointNames = ["corbel-heartbeats"] + (2...16).map { "corbel-heartbeats-\($0)" }
    /// How many hosts are written at a time.
    private static let concurrentWrites = 64

    private let configuration: Configuration
    private let client: any ResourceClient
    private let time: any TimeSource
    private let logger: Logger
    private var reachability: HeartbeatTracker<HostIdentity>
    /// All existing hosts, as far as the watch has reported them.
    private var hosts: [HostIdentity: KnownHost] = [:]
    /// Changes that are not written yet: the newest one of each host.
    private var unwritten: [HostIdentity: Reachability] = [:]
    /// When this process last heard from each host, since the last checkpoint.
    private var heardHere: [HostIdentity: Duration] = [:]
    /// The content of the checkpoints when they were last read or written, by name.
    private var checkpointed: [String: [String: String]] = [:]
    private var isLeader: Bool
    /// Whether this leader has yet to check what the previous one has written.
    private var isNewLeader = false
    /// When the store last answered a check.
    private var lastAnswer: Duration
    /// Whether the store did not answer the last check.
    private var isStoreSilent = false

    public init(
        _ configuration: Configuration, client: any ResourceClient, time: any TimeSource, logger: Logger
    ) {
        self.configuration = configuration
        self.client = client
        self.time = time
        self.logger = logger
        reachability = HeartbeatTracker(timeout: configuration.timeout)
        isLeader = !configuration.isShared
        lastAnswer = time.uptime
    }

    /// Marks silent hosts unreachable until it is cancelled. Only one of several processes leads at a time.
    public func lead() async throws {
        isLeader = true
        isNewLeader = true
        defer { isLeader = !configuration.isShared }
        while true { try await time.sleep(for: configuration.timeout) }
    }

    /// Records a heartbeat that this process has received.
    func heard(_ host: HostIdentity) async {
        heardHere[host] = time.uptime
        await recordHeartbeat(of: host)
    }

    private func recordHeartbeat(of host: HostIdentity) async {
        guard let change = reachability.heard(host, at: time.uptime) else { return }
        unwritten[change.host] = change.state
        await writeChange(of: change.host)
    }

    /// Returns how long ago a host was last heard from; `nil` if it has not been since this process started.
    public func age(of host: HostIdentity) -> Duration? { reachability.age(of: host, at: time.uptime) }

    /// Runs until it is cancelled.
    public func run() async throws {
        let listing = Signal()
        let reflector = Reflector(client: client, time: time, logger: logger)
        try await runTogether([
            {
                try await reflector.follow(EdgeHost.groupKind) { all in
                    await self.replace(with: all)
                    listing.send()
                } change: { object, isGone in
                    await self.take(object, isGone: isGone)
                }
            },
            {
                // The first check has to include all hosts.
                await listing.wait()
                try await self.checkHosts()
            },
        ])
    }

    private func replace(with all: [Unstructured]) {
        let gone = Set(hosts.keys).subtracting(all.map { HostIdentity(namespace: $0.namespace, name: $0.name) })
        for host in gone { forget(host) }
        for object in all { take(object, isGone: false) }
    }

    private func take(_ object: Unstructured, isGone: Bool) {
        let identity = HostIdentity(namespace: object.namespace, name: object.name)
        guard !isGone else { return forget(identity) }
        let host = EdgeHost(object)
        hosts[identity] = KnownHost(isApproved: host.isApproved, written: host.condition("Reachable")?.status)
    }

    private func forget(_ host: HostIdentity) {
        hosts[host] = nil
        reachability.forget(host)
    }

    private func checkHosts() async throws {
        var nextCheckpoint = time.uptime + configuration.checkpointInterval
        while true {
            do {
                try await expectRegistered()
                for change in reachability.expire(at: time.uptime) where isLeader {
                    unwritten[change.host] = change.state
                }
                await writeChanges()
                if time.uptime >= nextCheckpoint {
                    try await checkpoint()
                    nextCheckpoint = time.uptime + configuration.checkpointInterval
                }
            } catch let error as StatusError {
                logger.warning("cannot monitor heartbeats: \(error.message); retrying")
            }
            try await time.sleep(for: configuration.checkInterval)
        }
    }

    private func expectRegistered() async throws {
        try await requireStore()
        let isNewLeader = isNewLeader
        if isNewLeader {
            // The last writes of the previous leader may not have arrived through the watch yet.
            for object in try await client.list(EdgeHost.groupKind, ListOptions()).items { take(object, isGone: false) }
        }
        for (identity, host) in hosts where host.isApproved {
            reachability.expect(identity, at: time.uptime)
            let state = reachability.state(of: identity)
            // Another process may have heard from a host that is unreachable here, so that is written only once. Any
            // other state is written again if the object differs: an older one may have been stored last.
            guard isLeader, state != .unreachable || host.written == nil || isNewLeader else { continue }
            // After a start, the object may still have the state from before: it becomes unknown until there is news.
            // Only a silent host stays unreachable until it is heard from; otherwise, its silence would seem to begin
            // with every start.
            if state == .unknown, host.written == .isFalse { continue }
            if host.written != state.condition(timeout: configuration.timeout).status { unwritten[identity] = state }
        }
        if isNewLeader { self.isNewLeader = false }
    }

    /// Throws while the store does not answer. Heartbeats are refused then, so that time counts against no host:
    /// otherwise, the whole fleet would be unreachable after a long outage of the store.
    private func requireStore() async throws {
        do {
            _ = try await client.exists(Namespace.key(name: "kube-system"))
        } catch {
            isStoreSilent = true
            throw error
        }
        if isStoreSilent { reachability.leaveOut(from: lastAnswer, to: time.uptime) }
        isStoreSilent = false
        lastAnswer = time.uptime
    }

    /// Writes many hosts at a time, because the store makes concurrent writes durable together: after the failure of a
    /// region, thousands of hosts are silent.
    private func writeChanges() async {
        let changed = unwritten.keys.sorted()
        await withTaskGroup(of: Void.self) { group in
            for (index, host) in changed.enumerated() {
                if index >= Self.concurrentWrites { _ = await group.next() }
                group.addTask { await self.writeChange(of: host) }
            }
        }
    }

    /// Writes the newest state of a host, if it is not written yet. It may have changed while others were written.
    private func writeChange(of host: HostIdentity) async {
        guard let state = unwritten[host] else { return }
        do {
            try await write(state, of: host)
            if unwritten[host] == state { unwritten[host] = nil }
        } catch {
            logger.warning("cannot record the reachability of \(host.name): \(error); retrying")
        }
    }

    private func write(_ state: Reachability, of host: HostIdentity) async throws {
        guard var edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name) else {
            forget(host)
            return
        }
        let before = edgeHost
        edgeHost.set(state.condition(timeout: configuration.timeout), now: time.now)
        if edgeHost != before { _ = try await client.updateStatus(edgeHost, by: "heartbeats") }
    }

    private func checkpoint() async throws {
        for name in Self.checkpointNames { try await checkpoint(in: name) }
    }

    private static func checkpointName(of host: HostIdentity) -> String {
        checkpointNames[Int(StableHash.of(host.checkpointKey.utf8) % UInt64(checkpointNames.count))]
    }

    /// Adds the heartbeats received here to the checkpoint, and reads those of other processes from it.
    private func checkpoint(in name: String) async throws {
        let heard = heardHere.filter { Self.checkpointName(of: $0.key) == name }
        // Entries from before this process started are checked once.
        let isClean = checkpointed[name]?.keys.allSatisfy { belongs($0, in: name) } ?? false
        if heard.isEmpty, isClean, !configuration.isShared { return }
        let present = try await client.find(ConfigMap.self, namespace: "kube-system", name: name)
        if configuration.isShared, let present { await readHeartbeats(in: present.data, of: name) }
        checkpointed[name] = present?.data ?? [:]
        var new = present ?? ConfigMap(namespace: "kube-system", name: name)
        for (host, moment) in heard { new.data[host.checkpointKey] = (time.now - (time.uptime - moment)).rfc3339 }
        // Hosts that no longer exist would stay forever.
        new.data = new.data.filter { belongs($0.key, in: name) }
        if heard.isEmpty, new.data == checkpointed[name] { return }
        if present == nil {
            _ = try await client.create(new, by: "heartbeats")
        } else {
            _ = try await client.update(new, by: "heartbeats")
        }
        checkpointed[name] = new.data
        heardHere = heardHere.filter { heard[$0.key] != $0.value }
    }

    private func belongs(_ key: String, in name: String) -> Bool {
        guard let host = HostIdentity(checkpointKey: key) else { return false }
        return reachability.isExpected(host) && Self.checkpointName(of: host) == name
    }

    /// Reads from a checkpoint which heartbeats other processes have received. Its content when this process started
    /// is ignored, since it may be of any age.
    private func readHeartbeats(in times: [String: String], of name: String) async {
        guard let checkpointed = checkpointed[name] else { return }
        for (key, text) in times where checkpointed[key] != text {
            if let host = HostIdentity(checkpointKey: key), reachability.isExpected(host) {
                await recordHeartbeat(of: host)
            }
        }
    }
}

extension HostIdentity {
    /// The key of the host in a checkpoint. The name of a namespace cannot contain a `_`.
    fileprivate var checkpointKey: String { "\(namespace)_\(name)" }

    fileprivate init?(checkpointKey key: String) {
        guard let border = key.firstIndex(of: "_") else { return nil }
        self.init(namespace: String(key[..<border]), name: String(key[key.index(after: border)...]))
    }
}
