import ArgumentParser
import CorbelAPI
import Effects
import HubStorage

/// `corbel backup restore`: restores a hub from its backup.
struct Restore: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Restore a backup to a data directory that has no store.",
        discussion: """
            The backup is verified first. If the restore is interrupted, run it again: no hub can serve from the \
            directory until a restore is complete.

              corbel backup restore --from /backup/hub.tar.age --data-dir /var/lib/corbel \\
                --recovery-key corbel-recovery.key --revoke host-7
              corbel serve --data-dir /var/lib/corbel --listen 0.0.0.0:7443 \\
                --tls-san hub.example.com

            A restore undoes revocations that are newer than the backup: repeat them with --revoke.

            Sites keep running as they are. The hub changes nothing in a cluster until its site has reported what \
            it runs. To see what the hub is waiting for, run `corbel explain edgecluster NAME`.
            """)

    @Option(
        name: .customLong("from"), help: ArgumentHelp("The path or the URL of the backup.", valueName: "backup"),
        completion: .file())
    var backup: String

    @OptionGroup var recoveryKey: RecoveryKeyOption
    @OptionGroup var bucket: BackupBucketOptions

    @Option(
        name: .customLong("data-dir"), help: "The data directory that the hub will serve from.",
        completion: .directory)
    var dataDirectory: String

    @Option(
        name: .customLong("revoke"),
        help: "A host that was revoked after the backup, as NAME or NAMESPACE/NAME. May be repeated.")
    var revoked: [String] = []

    // The agent passes it; see docs/decisions/local-management.md.
    @Flag(name: .customLong("without-own-cluster"), help: .private)
    var discardsOwnCluster = false

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    func run(in context: CommandContext) async throws -> Int32 {
        try context.becomeOwner(of: dataDirectory)
        let target = context.absolute(dataDirectory)
        // After a failure, the user of an appliance may choose to set up a new hub.
        if !discardsOwnCluster { try await HubRestore.reserve(target, files: context.files) }
        let (name, storage) = try await bucket.backup(at: backup, in: context)
        var restore = try await recoveryKey.restore(dataDirectory: target, in: context)
        restore.discardsOwnCluster = discardsOwnCluster
        restore.revokedHosts = revoked.map(Self.host)
        let report = try await restore.restore(name, in: storage, to: target)
        context.warn(of: report)
        let json: JSONValue = ["dataDirectory": .string(target), "backup": report.json]
        let text = """
            \(target) contains \(report.summary); start the hub with its usual options:
                corbel serve --data-dir \(target)

            """
        context.terminal.writeResult(output.render(json, text: text))
        return 0
    }

    private static func host(_ text: String) -> ObjectKey {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        return EdgeHost.key(namespace: parts.count == 2 ? parts[0] : "default", name: parts.last ?? "")
    }
}
