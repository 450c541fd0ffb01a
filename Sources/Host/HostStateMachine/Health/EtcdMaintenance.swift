public import CorbelAPI
import Disruption

/// Decides how a host keeps etcd within its quota (https://etcd.io/docs/v3.5/op-guide/maintenance/).
///
/// A full etcd stores no Lease and no lock, but still elects a leader. So the host of that leader maintains all
/// members, one step at a time. A member serves no requests while it is being defragmented.
///
///     etcd, first match                                  step
///     alarm CORRUPT                                      none: the data is evidence
///     alarm NOSPACE, and every member has room           disarm
///     alarm NOSPACE                                      compact, then defragment each member that has no room
///     a member is unhealthy, or a host is being changed  none
///     a follower is fragmented                           defragment it
///     the leader is fragmented                           move the leadership; the next leader's host continues
///
/// Under NOSPACE, no step waits for an update or an unreachable member: the cluster is down already.
public struct EtcdMaintenance: Sendable {
    /// What a host has observed of one member.
    public struct Member: Sendable, Hashable {
        public var name: String
        /// Whether the member votes, and completes a read that needs a quorum.
        public var isHealthy: Bool
        /// `nil` if the member is unreachable.
        public var size: DatabaseSize?
        /// Whether this member has raised an alarm.
        public var hasAlarm: Bool

        public init(name: String, isHealthy: Bool, size: DatabaseSize?, hasAlarm: Bool = false) {
            self.name = name
            self.isHealthy = isHealthy
            self.size = size
            self.hasAlarm = hasAlarm
        }
    }

    /// What a host has observed of the whole of etcd.
    public struct Observation: Sendable, Hashable {
        public var members: [Member]
        /// The leader's name.
        public var leader: String?
        public var revision: Int64
        public var alarm: DatastoreStatus.Alarm?

        public init(members: [Member], leader: String?, revision: Int64, alarm: DatastoreStatus.Alarm? = nil) {
            self.members = members
            self.leader = leader
            self.revision = revision
            self.alarm = alarm
        }
    }

    public enum Step: Sendable, Hashable {
        /// Discards the history before a revision. kube-apiserver does so itself, but only while it can write.
        case compact(revision: Int64)
        case defragment(member: String)
        case moveLeader(from: String)
        case disarm
    }

    /// The share of the quota, in per cent, that is worth a defragmentation, and that must be free to end an alarm.
    private static let margin = 5
    /// The least time between two routine attempts on one member.
    private static let routineInterval = Duration.seconds(3600)
    /// The least time between two attempts to free space under an alarm. Events expire meanwhile, and users may delete.
    private static let recoveryInterval = Duration.seconds(120)

    private let host: String
    /// The uptime of the last routine attempt on each member.
    private var attempts: [String: Duration] = [:]
    /// The current attempt to free space. With a revision, it is repeated only if the data has changed since.
    private var recovery: (revision: Int64?, lastStep: Duration, defragmented: Set<String>)?

    /// - Parameter host: The name of this host, and so of its member.
    public init(host: String) { self.host = host }

    /// Returns the step that this host performs now, if any.
    ///
    /// - Parameter hosts: The cluster's HostMachines; `nil` if they cannot be read.
    public mutating func nextStep(for etcd: Observation, hosts: [HostMachine]?, at uptime: Duration) -> Step? {
        switch etcd.alarm {
        case .corrupt: return nil
        case .noSpace: return recoveryStep(for: etcd, at: uptime)
        case nil:
            recovery = nil
            guard etcd.leader == host, etcd.members.allSatisfy(\.isHealthy), let hosts,
                !hosts.contains(where: Self.mayStopMember)
            else { return nil }
            return routineStep(for: etcd, hosts: hosts, at: uptime)
        }
    }

    /// Records that the last step has failed, so that a recovery is repeated even if the data stays the same.
    public mutating func stepDidFail() { recovery?.revision = nil }

    private mutating func recoveryStep(for etcd: Observation, at uptime: Duration) -> Step? {
        let reachable = etcd.members.filter { $0.size != nil }
        let full = reachable.filter { ($0.size?.usage ?? 0) >= 100 - Self.margin }.map(\.name)
        if full.isEmpty {
            // With K3s and RKE2, only a member's own host knows its quota, so that host has the last word.
            let responsible = reachable.first(where: \.hasAlarm)?.name ?? etcd.leader
            guard responsible == host else { return nil }
            recovery = nil
            return .disarm
        }
        guard etcd.leader == host else { return nil }
        if let current = recovery {
            // `inUse` is no guide here: it shows the effect of a compaction only after further writes.
            if let member = full.first(where: { !current.defragmented.contains($0) }) {
                recovery = (current.revision, uptime, current.defragmented.union([member]))
                return .defragment(member: member)
            }
            guard current.revision != etcd.revision, uptime - current.lastStep >= Self.recoveryInterval else {
                return nil
            }
        }
        // The first attempt is repeated in any case: a slow follower may be defragmented before it has compacted.
        recovery = (recovery == nil ? nil : etcd.revision, uptime, [])
        return .compact(revision: etcd.revision)
    }

    private mutating func routineStep(for etcd: Observation, hosts: [HostMachine], at uptime: Duration) -> Step? {
        attempts = attempts.filter { uptime - $0.value < Self.routineInterval }
        let keepsQuorum = DatastoreQuorum.isMet(by: etcd.members.count - 1, of: etcd.members.count)
        // A defragmentation writes a copy of the data.
        let lackDiskSpace = hosts.filter { ($0.resources.disk ?? 0) >= 100 }.map { $0.hostName }
        let due = etcd.members.filter { member in
            guard let size = member.size, size.reclaimable >= Self.margin, attempts[member.name] == nil,
                !lackDiskSpace.contains(member.name)
            else { return false }
            // With one or two members the API pauses, which only the threat of an alarm justifies.
            return size.usage >= DatastoreStatus.highUsage || keepsQuorum && size.inUse <= size.total / 2
        }.map(\.name)
        guard let member = due.first(where: { $0 != host }) ?? due.first else { return nil }
        attempts[member] = uptime
        return member == host && keepsQuorum ? .moveLeader(from: host) : .defragment(member: member)
    }

    /// Whether a control-plane host is leaving, or has a task that may proceed. A task that starts later waits in turn,
    /// because ``DatastoreDowntimeCheck`` finds a member unhealthy while it is being defragmented.
    private static func mayStopMember(_ host: HostMachine) -> Bool {
        guard host.role == .controlPlane else { return false }
        guard !host.isDeleting, let task = host.task else { return host.isDeleting }
        let phase = host.taskStatus.flatMap { $0.id == task.id ? $0.phase : nil }
        return phase?.isFinal != true && (task.gate == .proceed || phase?.isPastGate == true)
    }
}
