import APIMachinery
import Administration
import CorbelAPI
import HTML
import Revisions
import WebUI

/// The backups of the hub, and the job that creates or verifies one.
struct BackupsPage: Page {
    static let routes: [Route] = [.page(Section.backups.path, load), .action(Section.backups.path, start)]

    let backups: BackupStatus
    let isStoreShared: Bool
    let now: Timestamp

    private static func load(_ context: PageContext) async throws -> any Page {
        let client = context.administration
        return BackupsPage(
            backups: try await client.backups(), isStoreShared: try await client.status().isStoreShared,
            now: context.now)
    }

    private static func start(_ context: PageContext) async throws -> Outcome {
        _ = try await context.administration.startBackupJob(verifying: context.form.nonEmpty("verify"))
        return .redirect(Section.backups.path)
    }

    var title: String { "Backups" }
    var section: Section? { .backups }
    var subtitle: String { "A backup has the hub's objects, keys and registry. It has no audit log." }
    var status: DisplayStatus? { isStoreShared ? nil : backups.status(at: now) }
    var isLive: Bool { true }

    private var canStart: Bool { backups.problem == nil && backups.job?.isRunning != true }

    var actions: HTML {
        if canStart { HTML.button("Back up now", post: Section.backups.path, style: .primary, icon: .plus) }
    }

    var content: HTML {
        if let job = backups.job { notice(of: job) }
        if let problem = backups.problem {
            HTML.emptyState("Backups are not available here", problem, icon: .history)
        } else {
            HTML.table(backups.backups, id: \.name, empty: empty, columns: columns)
        }
        if !isStoreShared { HTML.notice(Self.schedule, title: "Schedule and restore") }
    }

    private static let schedule =
        "The systemd timer `corbel-backup.timer` on the hub's machine makes a backup every night, and removes the "
        + "oldest. To restore one, stop the hub and run `corbel restore`."

    private var empty: HTML {
        .emptyState("No backups yet", "`\(backups.directory)` has none. Choose Back up now.", icon: .history)
    }

    private func notice(of job: BackupJob) -> HTML {
        let tone: Tone = job.isRunning ? .progress : job.failure == nil ? .success : .danger
        return HTML.notice(job.summary, tone, title: job.isRunning ? "Running" : "Last job") {
            HTML.moment(job.endTime ?? job.startTime, now: now)
        }
    }

    private var columns: [TableColumn<BackupSummary>] {
        [
            TableColumn("Name") { HTML.code($0.name) }, TableColumn("Created") { HTML.moment($0.time, now: now) },
            TableColumn("Version") { HTML(text: $0.version) },
            TableColumn("Objects", isTrailing: true) { HTML(text: String($0.objects)) },
            TableColumn("Size", isTrailing: true) { HTML(text: ByteCount.text($0.size)) },
            TableColumn("", isTrailing: true) { verifyButton($0) },
        ]
    }

    private func verifyButton(_ backup: BackupSummary) -> HTML {
        guard canStart else { return HTML() }
        return .button("Verify", post: Section.backups.path, fields: [("verify", backup.name)], style: .small)
    }
}

extension BackupStatus {
    /// The age from which a nightly backup has been missed twice.
    private static let overdueAge = Duration.seconds(48 * 3600)

    func status(at now: Timestamp) -> DisplayStatus {
        guard let time = self.lastBackupTime else {
            return DisplayStatus(.warning, "No backup", detail: "This hub has never been backed up.")
        }
        let detail = "The last backup is \(HumanDuration.text(max(now - time, .zero))) old."
        return now - time > Self.overdueAge
            ? DisplayStatus(.warning, "Overdue", detail: detail) : DisplayStatus(.success, "Recent", detail: detail)
    }
}
