import APIMachinery
public import CorbelAPI

/// Decides which of a site's volumes is backed up or restored next, and what the site reports about them.
///
/// One task runs at a time, so a rate limit holds for the whole site.
public struct BackupSchedule: Sendable {
    private static let backupRetry = Duration.seconds(600)
    private static let shortRetry = Duration.seconds(30)
    /// How long an unfinished restore keeps backups from starting.
    private static let restorePriority = Duration.seconds(6 * 3600)
    /// How long after it is due a backup has to be complete. Other volumes may be ahead of it on a slow link.
    private static let gracePeriod = Duration.seconds(6 * 3600)
    /// How long a finished restore stays.
    private static let restoreLifetime = Duration.seconds(7 * 86_400)

    public let policy: VolumeBackupPolicy?
    public let backups: [VolumeBackup]
    public let restores: [VolumeRestore]
    /// The claims that have or had a volume, by `NAMESPACE/NAME`.
    private let claims: [String: Unstructured]
    private let selected: Set<String>
    private let now: Timestamp

    public init(
        policy: VolumeBackupPolicy?, claims: [Unstructured], backups: [VolumeBackup], restores: [VolumeRestore],
        now: Timestamp
    ) {
        // The volume of a pod's ephemeral claim ends with that pod.
        let lasting = claims.filter {
            ["Bound", "Lost"].contains($0.status["phase"]) && !$0.isDeleting && $0.label(VolumeBackup.taskLabel) == nil
                && $0.controllerReference?.kind != Pod.groupKind.kind
        }
        let selector = policy.flatMap { try? LabelSelector(parsing: $0.selector) }
        self.claims = Dictionary(lasting.map { ("\($0.namespace)/\($0.name)", $0) }) { $1 }
        selected = Set(self.claims.filter { selector?.matches($0.value.labels) == true }.keys)
        self.policy = policy
        self.backups = backups
        self.restores = restores
        self.now = now
    }

    /// The restores that have not ended.
    public var unfinished: [VolumeRestore] { restores.filter { !$0.isFinal } }

    /// The VolumeBackups that have to be created.
    public var missingBackups: [VolumeBackup] {
        selected.subtracting(backups.map(\.claim)).sorted().compactMap { claims[$0] }
            .map { VolumeBackup(claim: $0.name, in: $0.namespace) }
    }

    /// The objects to delete: old restores, and the VolumeBackups that list nothing and never will.
    public var obsolete: [ObjectKey] {
        let old = restores.filter { $0.isFinal && ($0.attemptedAt ?? now) + Self.restoreLifetime < now }
        let empty = backups.filter { $0.points.isEmpty && $0.quiescedPod == nil && !selected.contains($0.claim) }
        return old.map(\.key) + empty.map(\.key)
    }

    /// The VolumeBackups that ask for a backup which would never be taken. Somebody waits for the answer.
    public var unservedRequests: [VolumeBackup] {
        backups.filter { $0.request != $0.handledRequest && !selected.contains($0.claim) }
    }

    /// The restore to work on. One that is stuck takes turns with the others.
    public var nextRestore: VolumeRestore? {
        unfinished.filter { hasPassed(Self.shortRetry, since: $0.attemptedAt) }
            .min { order($0.attemptedAt, $0.name) < order($1.attemptedAt, $1.name) }
    }

    /// The VolumeBackups whose claims exist.
    public var currentBackups: [VolumeBackup] { backups.filter { claims[$0.claim] != nil } }

    /// The volumes that may be backed up now. One that is being restored has half of its data.
    private var eligibleBackups: [VolumeBackup] {
        let restoring = Set(unfinished.flatMap(\.claims))
        return backups.filter { selected.contains($0.claim) && !restoring.contains($0.claim) }
    }

    /// Returns the volumes that are backed up together with one: the others of its pod.
    ///
    /// A volume that several pods share would otherwise be backed up with each of them, and lose its older backups.
    public func group(of first: VolumeBackup, usedBy pod: Pod?) -> [VolumeBackup] {
        let others = eligibleBackups.filter { backup in
            let isShared =
                claims[backup.claim]?.spec["accessModes"]?.stringList?.contains { $0.hasSuffix("Many") } == true
            return backup.name != first.name && pod?.volumeClaims.contains(backup.claim) == true
                && (!isShared || pod?.runsVirtualMachine == true)
        }
        return [first] + others
    }

    /// The backup to take: a requested one, or else the one that has waited longest.
    public var nextBackup: VolumeBackup? {
        // A backup may take hours, during which the pods of a restore would stay down. One that is stuck for longer
        // must not end all backups.
        guard unfinished.allSatisfy({ hasPassed(Self.restorePriority, since: $0.creationTimestamp) }) else {
            return nil
        }
        let ready = eligibleBackups.filter { hasPassed(Self.shortRetry, since: $0.interruptedAt) }
        let sorted = ready.sorted { order($0.attemptedAt, $0.name) < order($1.attemptedAt, $1.name) }
        if let requested = sorted.first(where: { $0.request != $0.handledRequest }) { return requested }
        return sorted.first { backup in
            guard let interval = policy?.interval else { return false }
            let delay = backup.failure == nil ? interval : min(interval, Self.backupRetry)
            return hasPassed(delay, since: backup.attemptedAt)
        }
    }

    /// The value of the EdgeCluster's `status.volumes`.
    public var report: VolumeReport {
        let byClaim = Dictionary(backups.map { ($0.claim, $0) }) { $1 }
        let names = Set(claims.keys).union(unfinished.flatMap(\.claims))
        let entries = names.map { entry($0, byClaim[$0]) }
        let sorted = entries.sorted { (urgency(of: $0), $0.name) < (urgency(of: $1), $1.name) }
        return VolumeReport {
            $0.claims = Array(sorted.prefix(VolumeReport.limit))
            $0.total = sorted.count
        }
    }

    private func entry(_ name: String, _ backup: VolumeBackup?) -> VolumeReport.Claim {
        var entry = VolumeReport.Claim()
        entry.name = name
        if let restore = unfinished.first(where: { $0.claims.contains(name) }) {
            entry.restore = restore.message.isEmpty ? "waiting for its turn" : String(restore.message.prefix(500))
        }
        guard let backup else { return entry }
        entry.backedUpAt = backup.points.first?.time
        entry.consistency = backup.points.first?.consistency
        guard selected.contains(name) else { return entry }
        entry.failure = backup.failure.map { String($0.prefix(500)) }
        if let interval = policy?.interval, let last = entry.backedUpAt ?? backup.creationTimestamp {
            entry.deadline = last + (interval + min(max(interval, Self.backupRetry), Self.gracePeriod))
        }
        return entry
    }

    private func urgency(of entry: VolumeReport.Claim) -> Int {
        if entry.restore != nil { return 0 }
        if entry.failure != nil || entry.deadline.map({ $0 <= now }) == true { return 1 }
        return entry.backedUpAt == nil ? 2 : 3
    }

    /// A time in the future is from a clock that was wrong.
    private func hasPassed(_ delay: Duration, since time: Timestamp?) -> Bool {
        time.map { $0 + delay <= now || $0 > now + delay } ?? true
    }

    private func order(_ time: Timestamp?, _ name: String) -> (Int64, String) { (time?.microseconds ?? 0, name) }
}
