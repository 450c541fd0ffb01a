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
    let now: Timestamp

    private static func load(_ context: PageContext) async throws -> any Page {
        BackupsPage(backups: try await context.administration.backups(), now: context.now)
    }

    private static func start(_ context: PageContext) async throws -> Outcome {
        _ = try await context.administration.startBackupJob(verifying: context.form.nonEmpty("verify"))
        return .redirect(Section.backups.path)
    }

    var title: String { "Backups" }
    var section: Section? { .backups }
    var subtitle: String { "A backup has the hub's objects, keys, registry and audit log, encrypted." }
    var status: DisplayStatus? { backups.status(at: now) }
    var isLive: Bool { true }

    private var canStart: Bool { backups.problem == nil && backups.job?.isRunning != true }

    var actions: HTML {
        HTML.button("Recovery key", link: BackupSettingsPages.keyPath)
        HTML.button("Edit the policy", link: BackupSettingsPages.policyPath)
        if canStart { HTML.button("Back up now", post: Section.backups.path, style: .primary, icon: .plus) }
    }

    var content: HTML {
        if let job = backups.job { notice(of: job) }
        if let problem = backups.problem {
            HTML.emptyState("Backups are unavailable", problem, icon: .history)
        } else {
            HTML.table(backups.backups, id: \.name, empty: empty, columns: columns)
        }
        HTML.card("Policy", subtitle: "To restore a backup, stop the hub and run `corbel backup restore`.") {
            HTML.facts {
                HTML.fact("Schedule", backups.policy.summary)
                HTML.fact("Destination", backups.destination.isEmpty ? "none" : backups.destination)
                HTML.fact("ID of the recovery key") { HTML.code(backups.recoveryKeyID) }
            }
        }
    }

    private var empty: HTML {
        .emptyState("No backups yet", "`\(backups.destination)` has none. Choose Back up now.", icon: .history)
    }

    private func notice(of job: BackupJob) -> HTML {
        let tone: Tone =
            job.isRunning ? .progress : job.failure != nil ? .danger : job.warning == nil ? .success : .warning
        return HTML.notice(job.summary, tone, title: job.isRunning ? "Running" : "Last job") {
            HTML.moment(job.endTime ?? job.startTime, now: now)
        }
    }

    private var columns: [TableColumn<BackupSummary>] {
        [
            TableColumn("Name") {
                HTML([.code($0.name), $0.isDamaged ? DisplayStatus(.danger, "Damaged").badge : HTML()])
            }, TableColumn("Created") { HTML.moment($0.time, now: now) },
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
    func status(at now: Timestamp) -> DisplayStatus {
        guard let time = self.lastBackupTime else {
            return DisplayStatus(.warning, "No backup", detail: "This hub has never been backed up.")
        }
        guard self.isRecoveryKeySaved else {
            return DisplayStatus(.warning, "Key not saved", detail: "Download the recovery key: a restore needs it.")
        }
        let detail = "The last backup is \(HumanDuration.text(max(now - time, .zero))) old."
        return now - time > overdueAge
            ? DisplayStatus(.warning, "Overdue", detail: detail) : DisplayStatus(.success, "Recent", detail: detail)
    }
}
