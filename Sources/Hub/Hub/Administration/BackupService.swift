import Administration
import CorbelAPI
import Effects
import Logging
import Synchronization

/// Lists the backups in the hub's backup directory, and creates or verifies one at a time in the background.
final class BackupService: Sendable {
    private static let listLimit = 100

    private let configuration: HubConfiguration
    private let directory: DataDirectory
    private let logger: Logger
    private let started = AsyncStream.makeStream(of: BackupJob.self, bufferingPolicy: .bufferingNewest(1))
    private let latest = Mutex<BackupJob?>(nil)
    /// The summaries of the last listing by their manifests, which are long: they name every blob.
    private let summaries = Mutex<[[FileEntry]: BackupSummary]>([:])

    init(_ configuration: HubConfiguration, directory: DataDirectory, logger: Logger) {
        self.configuration = configuration
        self.directory = directory
        self.logger = logger
    }

    /// Performs the jobs until it is cancelled.
    func run() async throws {
        for await job in started.stream {
            var failure: String?
            do {
                try await perform(job)
            } catch {
                try Task.checkCancellation()
                failure = "\(error)"
                logger.warning("backup job failed", metadata: ["backup": "\(job.backup)", "error": "\(error)"])
            }
            let now = directory.time.now
            latest.withLock { [failure] in
                $0?.failure = failure
                $0?.endTime = now
            }
        }
        throw CancellationError()
    }

    func status() async throws -> BackupStatus {
        var status = BackupStatus()
        // Read first, so that a job that has ended is never shown without its backup.
        status.job = latest.withLock { $0 }
        status.lastBackupTime = configuration.sharesStore ? nil : try await directory.lastBackup()
        status.directory = configuration.backupDirectory ?? ""
        do {
            status.backups = try await list()
        } catch let error as StatusError {
            status.problem = error.message
        } catch let error as EffectError {
            status.problem = "cannot read \(status.directory): \(error)"
        }
        return status
    }

    /// Starts to create a backup, or to verify the one with this name.
    ///
    /// - Throws: `conflict` while another job runs, `notFound` if there is no such backup.
    func start(verifying name: String?) async throws {
        // Only a name from the list becomes part of a path.
        let names = try await list().map(\.name)
        if let name, !names.contains(name) {
            throw StatusError(.notFound, "there is no backup \"\(name.prefix(100))\" in \(try root())")
        }
        var job = BackupJob()
        let now = directory.time.now
        job.backup = name ?? HubBackup.name(at: now)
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

    private func root() throws -> String {
        guard !configuration.sharesStore else {
            throw StatusError(.conflict, "this hub's store is etcd; back it up with etcd's tools")
        }
        guard let path = configuration.backupDirectory else {
            throw StatusError(.conflict, "the hub has no backup directory; start it with --backup-dir")
        }
        return path
    }

    private var backup: HubBackup {
        HubBackup(files: directory.files) { [self] step in latest.withLock { $0?.progress = step } }
    }

    private func perform(_ job: BackupJob) async throws {
        let path = "\(try root())/\(job.backup)"
        if job.isVerification {
            _ = try await backup.verify(path)
        } else {
            _ = try await backup.create(
                of: directory.path, to: path, withRegistry: true, version: configuration.version,
                at: job.startTime ?? directory.time.now)
        }
    }

    private func list() async throws -> [BackupSummary] {
        let (root, known) = (try root(), summaries.withLock { $0 })
        var found: [[FileEntry]: BackupSummary] = [:]
        for entry in try await directory.files.list(root).filter({ $0.kind == .directory }).suffix(Self.listLimit) {
            let path = "\(root)/\(entry.name)"
            // Directories that are not complete backups, or are another user's such as `lost+found`, are left out.
            guard let file = try? await directory.files.entry(at: "\(path)/\(BackupManifest.name)") else { continue }
            found[[entry, file]] = known[[entry, file]]
            guard found[[entry, file]] == nil, let manifest = try? await backup.manifest(of: path) else { continue }
            found[[entry, file]] = BackupSummary(with: {
                $0.name = entry.name
                $0.time = manifest.time
                $0.version = manifest.corbel
                $0.objects = manifest.objects
                $0.size = manifest.bytes
            })
        }
        summaries.withLock { [found] in $0 = found }
        let order = { (backup: BackupSummary) in (backup.time?.microseconds ?? 0, backup.name) }
        return found.values.sorted { order($0) > order($1) }
    }
}
