import APIServer
import CorbelAPI
import Effects
import HTML
import Revisions
import WebUI

/// The backup of a local hub, and its restore on a new host.
struct BackupPages: Sendable {
    private static let path = "/host/backup"
    static let restorePath = "/host/backup/restore"

    let hub: any LocalHubControl

    var section: LocalSection {
        let restore = UploadPage(
            path: Self.restorePath, title: "Restore a backup",
            hint: "The former hosts of the hub must stay off. Their own cluster and its snapshots are not restored.",
            store: { try await hub.uploadBackup($0) })
        let routes: [LocalRoute] = [
            LocalRoute(path: Self.path, page: page, action: "Create a backup", submit: create), restore.route,
            LocalRoute(path: Self.path + "/download", page: page, action: "Download the backup", submit: download),
        ]
        return LocalSection(title: "Backup", icon: .storage, routes: routes)
    }

    private func page(_ context: LocalContext) async throws -> LocalResponse {
        let job = hub.status.backup
        var last = HTML.paragraph("This host has no complete backup.")
        if job != .running, let file = try await context.server.files.entry(at: hub.backupPath) {
            let summary = "\(ByteCount.text(Int64(file.size))), of \(file.modified?.dateAndTime ?? "an unknown time")."
            last = HTML([.paragraph(summary), .button("Download", post: Self.path + "/download", icon: .download)])
        }
        let actions = HTML([
            .button("Refresh", link: Self.path), .button("Create a backup", post: Self.path, style: .primary),
        ])
        return .page("Backup", subtitle: "The objects, the registry and the keys of the hub.", actions: actions) {
            context.form.summary
            HTML.card("Last backup", subtitle: "It is not encrypted. Whoever has it can impersonate the hub.") {
                if let job { HTML.lines([LocalStatus.Line("State", job.display)]) }
                last
            }
        }
    }

    private func create(_ context: LocalContext) async throws -> LocalResponse {
        try hub.startBackup()
        return .redirect(Self.path, notice: "The backup has started. It replaces the last one.")
    }

    private func download(_ context: LocalContext) async throws -> LocalResponse {
        let (files, path) = (context.server.files, hub.backupPath)
        guard let file = try await files.entry(at: path) else { throw FormError("Create a backup first.") }
        let content = APIResponse.Content(contentType: "application/x-tar", length: Int64(file.size)) { offset in
            // The download fails if another backup replaces this one.
            guard try await files.entry(at: path) == file else { return [] }
            return try await files.read(path, at: offset, count: 256 << 10)
        }
        return LocalResponse(body: .largeFile(name: "hub-backup.tar", content: content), notice: "Started.")
    }
}
