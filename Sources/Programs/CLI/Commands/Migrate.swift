import ArgumentParser
import CorbelAPI
import Effects
import HubStorage

/// `corbel hub migrate`: moves a hub's objects from one store to another.
struct Migrate: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Move a hub's objects from its data directory to etcd, or back.",
        discussion: """
            Stop the hub first. The target must be empty. All objects are copied, then compared. From then on, no \
            hub can serve from the source. If the command is interrupted, run it again to continue.

              corbel hub migrate --from sqlite:/var/lib/corbel --to etcd://127.0.0.1:2379
              corbel serve --data-dir /var/lib/corbel --store etcd://127.0.0.1:2379
              corbel hub migrate --from etcd://127.0.0.1:2379 \\
                --to sqlite:/var/lib/corbel-2 --recovery-key corbel-recovery.key

            The hub's CA and keys move with the objects. The recovery key, the registry and the audit log stay \
            where they are.
            """)

    @Option(
        name: .customLong("from"), help: "The current store: sqlite:DIR, or etcd://HOST:PORT,… as for `serve`.",
        transform: { try StoreAddress($0) })
    var source: StoreAddress

    @Option(
        name: .customLong("to"), help: "The new store, empty and of the other type.",
        transform: { try StoreAddress($0) })
    var target: StoreAddress

    @OptionGroup var etcd: EtcdOptions
    @OptionGroup var recoveryKey: RecoveryKeyOption

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    func validate() throws {
        switch (source, target) {
        case (.sqlite, .etcd(let address)): try etcd.validate(address, option: "--to")
        case (.etcd(let address), .sqlite): try etcd.validate(address, option: "--from")
        default: throw ValidationError("--from and --to: one must be sqlite:DIR, the other etcd://HOST:PORT")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        for case .sqlite(let directory) in [source, target] { try context.becomeOwner(of: directory) }
        let summary = try await migrate(in: context)
        let (from, to) = (summary.source, summary.target)
        let json: JSONValue = ["from": .string(from), "to": .string(to), "objects": JSONValue(summary.objects)]
        let text = "\(to) now contains the \(summary.objects) objects of \(from); serve from there\n"
        context.terminal.writeResult(output.render(json, text: text))
        return 0
    }

    private func migrate(in context: CommandContext) async throws -> StoreMigration.Summary {
        var migration = StoreMigration(files: context.files, time: context.time, random: context.random) {
            context.progress.event($0)
        }
        migration.recoveryKey = try await recoveryKey.read(in: context)
        switch (source, target) {
        case (.sqlite(let path), .etcd(let address)):
            return try await migration.run(
                fromDirectory: context.absolute(path), to: etcd.configuration(of: address, in: context))
        case (.etcd(let address), .sqlite(let path)):
            return try await migration.run(
                from: etcd.configuration(of: address, in: context), toDirectory: context.absolute(path))
        default: preconditionFailure("validate() accepts only one store of each kind")
        }
    }
}
