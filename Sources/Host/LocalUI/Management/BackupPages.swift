import APIServer
import CorbelAPI
import Effects
import HTML
import PKI
import Revisions
import WebUI

/// The backup of a local hub, and its restore on a new host.
struct BackupPages: Sendable {
    private static let path = "/host/backup"
    static let restorePath = "/host/backup/restore"
    private static let uploadPath = restorePath + "/upload"

    static var keyButton: HTML { .button("Recovery key", post: path + "/key", icon: .download) }

    let hub: any LocalHubControl

    var section: LocalSection {
        let restore = UploadPage(
            path: Self.uploadPath, title: "Restore a backup",
            hint: "The former hosts of the hub must stay off. Their own cluster and its snapshots are not restored.",
            store: { try await hub.uploadBackup($0) })
        let routes: [LocalRoute] = [
            LocalRoute(path: Self.path, page: page, action: "Create a backup", submit: create), restore.route,
            LocalRoute(path: Self.path + "/download", page: page, action: "Download the backup", submit: download),
            LocalRoute(path: Self.path + "/key", page: page, action: "Download the recovery key", submit: downloadKey),
            LocalRoute(path: Self.restorePath, page: keyPage, action: "Enter a recovery key", submit: enterKey),
        ]
        return LocalSection(title: "Backup", icon: .storage, routes: routes)
    }

    private func page(_ context: LocalContext) async throws -> LocalResponse {
        let job = hub.status.backup
        let backups = try await hub.backups().map { file -> HTML in
            let time = file.modified?.dateAndTime ?? "an unknown time"
            return HTML([
                .paragraph("`\(file.name)`: \(ByteCount.text(Int64(file.size))), of \(time)."),
                .button("Download", post: Self.path + "/download", fields: [("name", file.name)], icon: .download),
            ])
        }
        let actions = HTML([
            .button("Refresh", link: Self.path), Self.keyButton,
            .button("Create a backup", post: Self.path, style: .primary),
        ])
        return .page("Backup", subtitle: "The objects, the registry and the keys of the hub.", actions: actions) {
            context.form.summary
            HTML.card("Backups on this host", subtitle: "They are encrypted: a restore needs the recovery key.") {
                if let job { HTML.lines([LocalStatus.Line("State", job.display)]) }
                backups.isEmpty ? HTML.paragraph("This host has no complete backup.") : HTML(backups)
            }
            HTML.paragraph("To send backups to a bucket on a schedule, choose Backups in the hub's system console.")
        }
    }

    private func create(_ context: LocalContext) async throws -> LocalResponse {
        try hub.startBackup()
        return .redirect(Self.path, notice: "The backup has started. It replaces the last one that was created here.")
    }

    private func downloadKey(_ context: LocalContext) async throws -> LocalResponse {
        let content = Array(try await hub.recoveryKey().utf8)
        return LocalResponse(
            body: .file(name: RecoveryKey.fileName, type: "application/octet-stream", content: content),
            notice: "Downloaded \(RecoveryKey.fileName).")
    }

    private func keyPage(_ context: LocalContext) async throws -> LocalResponse {
        let hint = "The line of `\(RecoveryKey.fileName)` that starts with `AGE-SECRET-KEY-1`."
        let field = context.form.text("key", "Recovery key", kind: .password, hint: hint, isRequired: true)
        return .page("Restore a backup") {
            context.form.html(submit: "Continue", cancel: ClusterPages.path) { HTML.card { field } }
        }
    }

    private func enterKey(_ context: LocalContext) async throws -> LocalResponse {
        let key = try RecoveryKey(parsing: Array(try context.form.required("key").utf8.prefix(4096)), from: "key")
        try hub.prepareRestore(with: key)
        return .redirect(Self.uploadPath, notice: "Choose a backup that \(key) opens.")
    }

    private func download(_ context: LocalContext) async throws -> LocalResponse {
        guard let file = try await hub.backups().first(where: { $0.name == context.form["name"] }) else {
            throw FormError("This host no longer has that backup. Choose another one.")
        }
        let (files, path) = (context.server.files, "\(hub.backupDirectory)/\(file.name)")
        let content = APIResponse.Content(contentType: "application/octet-stream", length: Int64(file.size)) { offset in
            // The download fails if another backup replaces this one.
            guard try await files.entry(at: path) == file else { return [] }
            return try await files.read(path, at: offset, count: 256 << 10)
        }
        return LocalResponse(body: .largeFile(name: file.name, content: content), notice: "Started.")
    }
}
