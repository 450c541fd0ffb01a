import ArgumentParser
import CorbelAPI
import Effects
import Hub
import Revisions

/// `corbel backup`: creates and verifies backups of a hub.
struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up a hub while it is serving, or verify a backup.",
        discussion: """
              corbel backup --data-dir /var/lib/corbel --to /backup/2026-03-01
              corbel backup --data-dir /var/lib/corbel --to /backup --keep 14
              corbel backup verify /backup/2026-03-01
              corbel restore --from /backup/2026-03-01 --data-dir /var/lib/corbel
            """,
        subcommands: [Create.self, Verify.self], defaultSubcommand: Create.self)

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Back up a hub while it is serving.",
            discussion: """
                The backup contains a consistent snapshot of the store, the CA, all keys, and the \
                registry, unless that is in a bucket. backup.json is written last: without it, the backup is \
                incomplete and cannot be restored. The audit log is not included; copy DIR/audit separately.

                Anyone who can read a backup can impersonate the hub, so only the files' owner has access.

                With --keep, each backup gets a directory of its own, named after the time. Once the new backup has \
                been verified, this hub's oldest backups are removed. Renamed backups are kept.

                  corbel backup --data-dir /var/lib/corbel --to /backup/2026-03-01
                  corbel backup --data-dir /var/lib/corbel --to /backup/new --without-registry
                  corbel backup --data-dir /var/lib/corbel --to /backup --keep 14
                """)

        @Option(name: .customLong("data-dir"), help: "The data directory of the hub.", completion: .directory)
        var dataDirectory: String

        @Option(
            name: .customLong("to"),
            help: ArgumentHelp(
                "A new directory for the backup; with --keep, the directory of all backups.", valueName: "directory"),
            completion: .directory)
        var target: String

        @Option(help: ArgumentHelp("How many backups to keep, including the new one.", valueName: "number"))
        var keep: Int?

        @Option(help: "The hub's shared store, as for `serve`.", transform: { try EtcdAddress(argument: $0) })
        var store: EtcdAddress?

        @OptionGroup var etcd: EtcdOptions

        @Flag(name: .customLong("without-registry"), help: "Exclude DIR/registry, to copy it in another way.")
        var excludesRegistry = false

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func validate() throws {
            if let store { try etcd.validate(store, option: "--store") }
            guard store != nil || etcd.caFile == nil && etcd.certificate == nil else {
                throw ValidationError("--store-ca and --store-cert: can only be used with --store")
            }
            if let keep, keep < 1 { throw ValidationError("--keep: must be at least 1, not \(keep)") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let (directory, now) = (context.absolute(target), context.time.now)
            let path = keep == nil ? directory : "\(directory)/\(HubBackup.name(at: now))"
            var backup = context.backup
            backup.sharedStore = store.map {
                SharedStoreExport(etcd.configuration(of: $0, in: context), time: context.time)
            }
            let manifest = try await backup.create(
                of: context.absolute(dataDirectory), to: path, withRegistry: !excludesRegistry,
                version: CorbelVersion.current, at: now)
            context.terminal.writeResult(
                output.render(manifest.json, text: "\(path) contains \(manifest.summary)\n"))
            if let keep { try await context.backup.removeOldest(in: directory, after: manifest, keeping: keep) }
            return 0
        }
    }

    struct Verify: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Check that a backup is complete and undamaged.",
            discussion: """
                Reads every file, compares it with its digest, and checks the database. Nothing is changed.

                  corbel backup verify /backup/2026-03-01
                """)

        @Argument(help: "The directory of the backup.", completion: .directory)
        var backup: String

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let manifest = try await context.backup.verify(context.absolute(backup))
            context.terminal.writeResult(
                output.render(manifest.json, text: "the backup is intact: \(manifest.summary)\n"))
            return 0
        }
    }
}

extension CommandContext {
    fileprivate var backup: HubBackup {
        HubBackup(files: files) { [progress] in progress.event($0) }
    }
}

extension BackupManifest {
    var summary: String {
        "\(objects) objects as of \(time.rfc3339) in \(files.count) files, \(ByteCount.text(bytes))"
    }
}
