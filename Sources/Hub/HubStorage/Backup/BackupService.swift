public import Administration
import Components
import CorbelAPI
import Effects
public import Logging
import PKI
import ResourceClient
public import ResourceStore
import Synchronization

/// Lists the hub's backups, and creates or verifies one at a time in the background, on request or on a schedule.
public final class BackupService: Sendable {
    /// The backups in a destination.
    private struct Listing: Sendable {
        var summaries: [BackupStorage.File: BackupSummary] = [:]
        var problem: String?
    }

    private static let listLimit = 200
    private static let checkInterval = Duration.seconds(60)

    private let configuration: StorageConfiguration
    private let directory: DataDirectory
    private let store: any ResourceStore
    private let logger: Logger
    private let started = AsyncStream.makeStream(of: BackupJob.self, bufferingPolicy: .bufferingNewest(1))
    private let latest = Mutex<BackupJob?>(nil)
    private let listing = Mutex(Listing())

    public init(
        _ configuration: StorageConfiguration, directory: DataDirectory, store: any ResourceStore, logger: Logger
    ) {
        self.configuration = configuration
        self.directory = directory
        self.store = store
        self.logger = logger
    }

    /// Follows the schedule and performs the jobs, until it is cancelled.
    public func run() async throws { try await runTogether([performJobs, followSchedule]) }

    public func status() async throws -> BackupStatus {
        var status = BackupStatus()
        // Read first, so that a job that has ended is never shown without its backup.
        status.job = latest.withLock { $0 }
        let record = try await BackupRecord.read(from: store)
        // A bucket is listed in the background, so that no page waits for one that is unreachable.
        if record.policy.bucket == nil { await list(record.policy) }
        status.lastBackupTime = try await directory.lastBackup()
        status.destination = record.policy.bucket ?? configuration.backupDirectory ?? ""
        status.policy = record.policy
        status.policy.credentials = nil
        status.recoveryKeyID = try await directory.recoveryKey().id
        status.isRecoveryKeySaved = record.isKeySaved || configuration.recoveryKey != nil
        let found = listing.withLock { $0 }
        let order = { (backup: BackupSummary) in (backup.time?.microseconds ?? 0, backup.name) }
        status.backups = found.summaries.values.sorted { order($0) > order($1) }
        status.problem = found.problem
        return status
    }

    /// Returns the recovery key's file, and records that somebody has it.
    public func handOverRecoveryKey() async throws -> String {
        let key = try await directory.recoveryKey()
        try await BackupRecord.change(in: store) { $0.isKeySaved = true }
        return key.text
    }

    /// - Throws: `invalid` if the policy has a schedule or a new bucket, and the hub cannot write to its destination.
    public func setPolicy(_ requested: HubBackupPolicy) async throws {
        var policy = requested
        let former = try await BackupRecord.read(from: store).policy
        if policy.credentials == nil, policy.bucket == former.bucket { policy.credentials = former.credentials }
        let isSameDestination =
            policy.bucket == former.bucket && policy.credentials == former.credentials
            && policy.ca?.split(whereSeparator: \.isNewline) == former.ca?.split(whereSeparator: \.isNewline)
        do {
            if policy.interval != nil || policy.bucket != nil && !isSameDestination {
                try await storage(of: policy).requireWritable()
            }
        } catch {
            throw StatusError(.invalid, "\(error)")
        }
        try await BackupRecord.change(in: store) { record in
            record.policy = policy
            record.lastAttempt = nil
            if policy.bucket != former.bucket { record.lastSuccess = nil }
        }
        if policy.interval != nil || !isSameDestination { await list(policy) }
        try await startIfDue()
    }

    /// Starts to create a backup, or to verify the one with this name.
    ///
    /// - Throws: `conflict` while another job runs, `notFound` if there is no such backup.
    public func start(verifying name: String?) async throws {
        let policy = try await BackupRecord.read(from: store).policy
        // The job opens the bucket, so that a failure to do so is recorded as its result.
        if name == nil, policy.bucket != nil { return try enqueue(verifying: nil) }
        let storage = try await storage(of: policy)
        // Only a name from the list becomes part of a path.
        if let name, try await !storage.list().contains(where: { $0.name == name }) {
            throw StatusError(.notFound, "there is no backup \"\(name.prefix(100))\" in \(storage.root)")
        }
        try enqueue(verifying: name)
    }

    /// Of the hubs of a store, the one that records the attempt makes the backup.
    func startIfDue() async throws {
        guard latest.withLock({ $0?.isRunning != true }) else { return }
        let now = directory.time.now
        let isClaimed = try await BackupRecord.change(in: store) { if $0.isDue(at: now) { $0.lastAttempt = now } }
        if isClaimed { try enqueue(verifying: nil) }
    }

    private func enqueue(verifying name: String?) throws {
        var job = BackupJob()
        let now = directory.time.now
        job.backup = name ?? BackupName.at(now)
        job.isVerification = name != nil
        job.startTime = now
        try latest.withLock { [job] latest in
            if let running = latest, running.isRunning {
                throw StatusError(.conflict, "the hub is \(running.summary); try again when it has finished")
            }
            latest = job
        }
        started.continuation.yield(job)
    }

    private func followSchedule() async throws {
        try await runPeriodically(
            to: "schedule backups", every: Self.checkInterval, time: directory.time, logger: logger
        ) {
            try await startIfDue()
            try await refresh()
            let record = try await BackupRecord.read(from: store)
            // Another hub may have made the backup. If the file cannot be written, this hub's alert fires.
            guard let time = record.lastSuccess, (try? await directory.lastBackup()).map({ $0 < time }) ?? true else {
                return
            }
            try? await directory.recordBackup(at: time)
        }
    }

    /// Lists the backups. If the last one is damaged, the newest other one takes its place in schedule and metrics.
    private func refresh() async throws {
        let record = try await BackupRecord.read(from: store)
        await list(record.policy)
        let backups = listing.withLock { Array($0.summaries.values) }
        func isDamaged(_ time: Timestamp?) -> Bool {
            guard let time else { return false }
            return backups.contains {
                $0.isDamaged && ($0.time == time || BackupName.matches($0.name, time, history: record.history))
            }
        }
        let newest = backups.filter { !$0.isDamaged }.compactMap { $0.time }.max()
        try await BackupRecord.change(in: store) { if isDamaged($0.lastSuccess) { $0.lastSuccess = newest } }
        if isDamaged(try await directory.lastBackup()) { try await directory.recordBackup(at: newest) }
    }

    private func performJobs() async throws {
        for await var job in started.stream {
            do {
                let report = try await perform(job)
                job.backup = String(report.location.split(separator: "/").last ?? "")
                job.warning = report.warning
            } catch {
                try Task.checkCancellation()
                job.failure = "\(error)"
            }
            // The schedule repeats this, and logs its failure.
            try? await refresh()
            job.endTime = directory.time.now
            let isGood = job.failure == nil && job.warning == nil
            logger.log(level: isGood ? .info : .warning, "backup job ended", metadata: ["result": "\(job.summary)"])
            latest.withLock { [job] in $0 = job }
        }
        throw CancellationError()
    }

    private func perform(_ job: BackupJob) async throws -> BackupReport {
        let policy = try await BackupRecord.read(from: store).policy
        let (storage, files, time, random) = (
            try await storage(of: policy), directory.files, directory.time, directory.random
        )
        let progress: @Sendable (String) -> Void = { [self] step in latest.withLock { $0?.progress = step } }
        if job.isVerification {
            let restore = HubRestore(
                key: try await directory.recoveryKey(), files: files, time: time, random: random, report: progress)
            do {
                let report = try await directory.withBackupScratch {
                    try await restore.verify(job.backup, in: storage, below: $0)
                }
                try await storage.mark(job.backup, isDamaged: false)
                return report
            } catch var error as StatusError where error.reason == .invalid && !error.isUnsupported {
                if (try? await storage.mark(job.backup, isDamaged: true)) == nil {
                    error.message += "; the hub cannot mark the backup as damaged, so remove it"
                }
                throw error
            }
        }
        var backup = HubBackup(of: configuration, files: files, time: time, random: random, report: progress)
        backup.excludesRegistry = policy.excludesRegistry
        let report = try await backup.create(.rotated(keeping: policy.keep), in: storage)
        try await BackupRecord.change(in: store) {
            if $0.policy.bucket == policy.bucket { $0.lastSuccess = report.manifest.time }
        }
        return report
    }

    private func storage(of policy: HubBackupPolicy) async throws -> BackupStorage {
        if let bucket = try policy.bucketConfiguration() {
            return try await BackupStorage(bucket, files: directory.files, time: directory.time)
        }
        guard let path = configuration.backupDirectory else {
            throw StatusError(
                .conflict,
                "the hub has no place for backups: add a bucket to its backup policy, or start it with --backup-dir")
        }
        return BackupStorage(directory: path, files: directory.files)
    }

    private func list(_ policy: HubBackupPolicy) async {
        let known = listing.withLock { $0.summaries }
        var found = Listing()
        do {
            let (storage, key) = (try await storage(of: policy), try await directory.recoveryKey())
            for file in try await storage.list().suffix(Self.listLimit) {
                found.summaries[file] = known[file]
                guard known[file] == nil else { continue }
                // A damaged backup, or another hub's, is listed without details. Its verification tells why.
                let manifest = try? await BackupReader(file.name, in: storage, key: key).manifest
                found.summaries[file] = BackupSummary(with: {
                    $0.name = file.name
                    $0.time = manifest?.time
                    $0.version = manifest?.corbel ?? "unknown"
                    $0.objects = manifest?.objects ?? 0
                    $0.size = file.size
                    $0.isDamaged = file.isDamaged
                })
            }
        } catch {
            found.problem = "\(error)"
        }
        if !Task.isCancelled { listing.withLock { [found] in $0 = found } }
    }
}
