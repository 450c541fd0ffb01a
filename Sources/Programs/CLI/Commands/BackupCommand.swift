import ArgumentParser
import CorbelAPI
import Effects
import Hub
import HubStorage
import Reports
import Revisions

/// `corbel backup`: creates and verifies backups of a hub.
struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up a hub while it is serving, and verify or restore a backup.",
        discussion: """
              corbel backup create --data-dir /var/lib/corbel --to /backup/hub.tar.age
              corbel backup create --data-dir /var/lib/corbel --to /backup --keep 14
              corbel backup verify /backup/hub.tar.age --recovery-key corbel-recovery.key
              corbel backup restore --from /backup/hub.tar.age --data-dir /var/lib/corbel \\
                --recovery-key corbel-recovery.key

            For backups that the hub makes by itself, see `corbel help hub backup-policy`.
            """,
        subcommands: [Create.self, Verify.self, Restore.self], defaultSubcommand: Create.self)

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Back up a hub while it is serving.",
            discussion: """
                The backup is one file with a consistent snapshot of the store, the CA, all keys, the audit log and \
                the registry. It is encrypted with the hub's recovery key, and gets its name only after it has been \
                read back.

                With --keep, the file is named after the time, and this hub's oldest backups are then removed. \
                Renamed backups are kept, and so is the newest one that has an undamaged store and registry.

                  corbel backup create --data-dir /var/lib/corbel --to /backup/hub.tar.age
                  corbel backup create --data-dir /var/lib/corbel --keep 14 \\
                    --to https://s3.example.com/backups/hub --bucket-credentials s3.env
                  corbel backup create --data-dir /var/lib/corbel --to /backup --keep 14
                """)

        @Option(name: .customLong("data-dir"), help: "The data directory of the hub.", completion: .directory)
        var dataDirectory: String

        @Option(
            name: .customLong("to"),
            help: ArgumentHelp(
                "The path or the URL of a new file; with --keep, of the directory or bucket of all backups.",
                valueName: "place"),
            completion: .file())
        var target: String

        @Option(help: ArgumentHelp("How many backups to keep, including the new one.", valueName: "number"))
        var keep: Int?

        @Option(help: "The hub's shared store, as for `serve`.", transform: { try EtcdAddress(argument: $0) })
        var store: EtcdAddress?

        // The agent passes it; see docs/decisions/local-management.md.
        @Option(name: .customLong("on-host"), help: .private)
        var ownHost: String?

        @OptionGroup var recoveryKey: RecoveryKeyOption
        @OptionGroup var bucket: BackupBucketOptions
        @OptionGroup var etcd: EtcdOptions
        @OptionGroup var registry: BucketOptions

        @Flag(
            name: .customLong("without-registry"),
            help: "Exclude the registry, with its packs, images, snapshots and history, to copy it in another way.")
        var excludesRegistry = false

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func validate() throws {
            if let store { try etcd.validate(store, option: "--store") }
            guard store != nil || etcd.caFile == nil && etcd.certificate == nil else {
                throw ValidationError("--store-ca and --store-cert: can only be used with --store")
            }
            guard registry.url == nil || !excludesRegistry else {
                throw ValidationError("--registry-bucket: cannot be used with --without-registry")
            }
            guard target != "-" else {
                throw ValidationError("--to: cannot be standard output, since a backup is read back; name a file")
            }
            if let keep, keep < 1 { throw ValidationError("--keep: must be at least 1, not \(keep)") }
        }

        private func checkTarget(in context: CommandContext) async throws {
            guard !target.contains("://") else { return }
            func segments(_ path: String) -> [Substring] {
                var result: [Substring] = []
                for part in context.absolute(path).split(separator: "/") where part != "." {
                    if part == ".." { _ = result.popLast() } else { result.append(part) }
                }
                return result
            }
            for name in ["registry", "pki", "audit", "uploads", "backup-scratch"]
            where segments(target).starts(with: segments("\(dataDirectory)/\(name)")) {
                throw UserFacingError(
                    "--to: \(target) is in the hub's own directory \(name)", hint: "name a place outside --data-dir")
            }
            if keep == nil, try await context.files.entry(at: context.absolute(target))?.kind == .directory {
                throw UserFacingError(
                    "--to: \(target) exists, and is a directory",
                    hint: "name a new file, or add --keep NUMBER to keep that many backups in the directory")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try context.becomeOwner(of: dataDirectory)
            try await checkTarget(in: context)
            var hub = HubConfiguration(
                dataDirectory: context.absolute(dataDirectory), host: "", port: 0, version: CorbelVersion.current)
            hub.etcd = store.map { etcd.configuration(of: $0, in: context) }
            hub.bucket = registry.configuration(in: context)
            hub.ownHost = ownHost
            hub.recoveryKey = try await recoveryKey.read(in: context)
            var backup = HubBackup(of: hub.storage, files: context.files, time: context.time, random: context.random) {
                [progress = context.progress] in progress.event($0)
            }
            backup.excludesRegistry = excludesRegistry
            let report: BackupReport
            if let keep {
                report = try await backup.create(.rotated(keeping: keep), in: bucket.storage(at: target, in: context))
            } else {
                let (name, storage) = try await bucket.file(at: target, in: context)
                report = try await backup.create(.fixed(name), in: storage)
            }
            context.warn(of: report)
            context.terminal.writeResult(
                output.render(report.json, text: "\(report.location) contains \(report.summary)\n"))
            return 0
        }
    }

    struct Verify: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Restore a backup into a scratch directory, and remove that again.",
            discussion: """
                Takes the steps of a restore: loads the hub's keys, decrypts and parses every object, and \
                compares the registry's files with their digests. The exit code is 1 if the restore fails, or if \
                anything is damaged. Without --recovery-key, it uses the key in /var/lib/corbel.

                  corbel backup verify /backup/hub.tar.age --recovery-key corbel-recovery.key
                """)

        @Argument(help: "The path or the URL of the backup.", completion: .file())
        var backup: String

        @OptionGroup var recoveryKey: RecoveryKeyOption
        @OptionGroup var bucket: BackupBucketOptions

        @Option(
            name: .customLong("scratch-dir"),
            help: ArgumentHelp(
                "Where there is room for the unencrypted files. (default: $TMPDIR, or /var/tmp)", valueName: "directory"
            ),
            completion: .directory)
        var scratchDirectory: String?

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let (name, storage) = try await bucket.backup(at: backup, in: context)
            let restore = try await recoveryKey.restore(dataDirectory: "/var/lib/corbel", in: context)
            let scratch = context.absolute(scratchDirectory ?? context.environment["TMPDIR"] ?? "/var/tmp")
            let report = try await restore.verify(name, in: storage, below: scratch)
            context.warn(of: report)
            context.terminal.writeResult(
                output.render(report.json, text: "the backup can be restored: \(report.summary)\n"))
            return report.warning == nil ? 0 : 1
        }
    }
}

extension CommandContext {
    func warn(of report: BackupReport) {
        if let warning = report.warning { progress.event("warning: \(warning)") }
    }
}

extension BackupReport {
    var summary: String {
        "\(manifest.objects) objects as of \(manifest.time?.rfc3339 ?? "") in \(files) files, \(ByteCount.text(bytes))"
            + (manifest.excludesRegistry ? ", without the registry" : "")
    }
}
