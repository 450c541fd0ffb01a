import Administration
import CorbelAPI
import HTML
import PKI
import WebUI

/// The policy of the hub's backups, and the key that opens them.
enum BackupSettingsPages {
    static let policyPath = Section.backups.path + "/policy"
    /// The last step of the hub's setup.
    static let keyPath = Section.backups.path + "/recovery-key"

    static let routes: [Route] = [
        .form(policyPath, page: policyForm, submit: setPolicy), .page(keyPath, keyPage), .action(keyPath, downloadKey),
    ]

    private static func keyPage(_ context: PageContext) async throws -> any Page {
        try await context.requireSystemAdministrator()
        let purpose = "The recovery key encrypts the hub's Secrets and backups. No backup can be restored without it."
        return BasicPage("Save the recovery key", section: .backups, subtitle: purpose) {
            HTML.card {
                HTML.paragraph(
                    "Keep the key away from the hub and from its backups, such as in a password manager. Whoever has "
                        + "the key and a backup can act as the hub.")
                HTML.row {
                    HTML.button("Download the key", post: keyPath, style: .primary, icon: .download)
                    HTML.button("Continue", link: ConsolePath.root)
                }
            }
        }
    }

    private static func downloadKey(_ context: PageContext) async throws -> Outcome {
        .download(Array(try await context.administration.downloadRecoveryKey().utf8), name: RecoveryKey.fileName)
    }

    private static func policyForm(_ context: PageContext) async throws -> any Page {
        let (policy, form) = (try await context.administration.backups().policy, context.form)
        // Like a password, the credentials are never sent back to the browser.
        var withoutInput = form
        withoutInput.fields = nil
        let fields = HTML([
            form.text(
                "intervalMinutes", "Minutes between backups", value: String(policy.intervalMinutes),
                hint: "1440 is a day. 0 turns the schedule off."),
            form.text(
                "keep", "Backups to keep", value: String(policy.keep), hint: "Older ones go after the next backup."),
            form.checkbox("withoutRegistry", "Leave out the registry", isOn: policy.excludesRegistry),
            form.text(
                "bucket", "Bucket", value: policy.bucket ?? "", hint: "If empty, the hub's `--backup-dir`.",
                placeholder: "https://s3.example.com/backups/hub"),
            withoutInput.textArea(
                "credentials", "Credentials", rows: 3,
                hint: "The lines `AWS_ACCESS_KEY_ID=…`, `AWS_SECRET_ACCESS_KEY=…` and optionally `AWS_REGION=…`. If "
                    + "empty, the same bucket keeps its credentials."),
            form.textArea("ca", "CA bundle", value: policy.ca ?? "", hint: "As PEM, if the server has a private CA."),
        ])
        return BasicPage("Backup policy", section: .backups, subtitle: "When the hub backs itself up, and where to.") {
            form.render(submit: "Save", cancel: Section.backups.path, showsYAML: false) { HTML.card { fields } }
        }
    }

    private static func setPolicy(_ context: PageContext) async throws -> Submission {
        let form = context.form
        var policy = HubBackupPolicy()
        _ = try form.required("intervalMinutes")
        if let minutes = try form.integer("intervalMinutes") { policy.intervalMinutes = minutes }
        policy.requestedKeep = try form.integer("keep")
        policy.excludesRegistry = form.isChecked("withoutRegistry")
        policy.bucket = form.nonEmpty("bucket")
        policy.credentials = form.nonEmpty("credentials")
        policy.ca = form.nonEmpty("ca").map { $0 + "\n" }
        return Submission([]) { [policy] _ in
            let summary = try await context.administration.setBackupPolicy(policy).policy.summary
            return .redirect(Section.backups.path, notice: "The hub makes backups \(summary).")
        }
    }
}
