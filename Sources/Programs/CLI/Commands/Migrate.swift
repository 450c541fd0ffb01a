import ArgumentParser
import Hub
import CorbelAPI
import Effects
import EffectsLinux
import ResourceStore
import StoreEtcd
import StoreSQLite

/// `corbel migrate`: moves a hub's objects from one store to another.
struct Migrate: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Move a hub's objects from its data directory to etcd, or back.",
        discussion: """
            Stop the hub first. The target must be empty. All objects are copied, then compared. From then on, no \
            hub can serve from the source. If the command is interrupted, run it again to continue.

              corbel migrate --from sqlite:/var/lib/corbel --to etcd://127.0.0.1:2379
              corbel serve --data-dir /var/lib/corbel --store etcd://127.0.0.1:2379
              corbel migrate --from etcd://127.0.0.1:2379 --to sqlite:/var/lib/corbel-2

            The hub's certificate authority and keys move with the objects. Images and the audit log stay where \
            they are.
            """)

    @Option(
        name: .customLong("from"), help: "The current store: sqlite:DIR, or etcd://HOST:PORT,… as for `serve`.",
        transform: { try StoreAddress($0) })
    var source: StoreAddress

    @Option(
        name: .customLong("to"), help: "The new store, empty and of the other kind.",
        transform: { try StoreAddress($0) })
    var target: StoreAddress

    @OptionGroup var etcd: EtcdOptions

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
        let (objects, from, to) =
            switch (source, target) {
            case (.sqlite(let path), .etcd(let address)): try await move(context.absolute(path), to: address, context)
            case (.etcd(let address), .sqlite(let path)): try await move(address, to: context.absolute(path), context)
            default: preconditionFailure("validate lets one of each kind pass")
            }
        let json: JSONValue = ["from": .string(from), "to": .string(to), "objects": JSONValue(objects)]
        context.terminal.writeResult(
            output.render(json, text: "\(to) now contains the \(objects) objects of \(from); serve from there\n"))
        return 0
    }

    private typealias Outcome = (objects: Int, from: String, to: String)

    private func move(_ path: String, to address: EtcdAddress, _ context: CommandContext) async throws -> Outcome {
        guard try await context.files.exists(path + "/store.sqlite") else {
            throw CommandFailure("\(path) contains no store: no hub has served from it")
        }
        return try await FileLock(directory: path).hold {
            let local = try SQLiteStore(directory: path)
            // If closing fails, the next start finds the log next to the database, and nothing is lost.
            defer { try? local.close() }
            let source = StoreMigration.Place("sqlite:\(path)", local, dataDirectory: path)
            return try await etcd.withCluster(address, in: context) { cluster in
                let next = try await local.currentRevision().rawValue + StoreMigration.leap
                let ahead = try await HubRecord.find(in: try await cluster.store())?.record.ahead ?? next
                let target = StoreMigration.Place(address.text, try await cluster.store(ahead: ahead))
                let objects = try await context.migration.run(from: source, to: target, ahead: ahead)
                return (objects, source.name, target.name)
            }
        }
    }

    private func move(_ address: EtcdAddress, to path: String, _ context: CommandContext) async throws -> Outcome {
        try await etcd.withCluster(address, in: context) { cluster in
            let record = try await HubRecord.find(in: try await cluster.store())?.record
            let remote = try await cluster.store(ahead: record?.ahead ?? 0)
            let source = StoreMigration.Place(address.text, remote)
            try await context.files.makeDirectory(path, mode: 0o700)
            return try await FileLock(directory: path).hold {
                let local = try await Self.open(path, after: try await remote.currentRevision())
                defer { try? local.close() }
                let target = StoreMigration.Place("sqlite:\(path)", local, dataDirectory: path)
                let objects = try await context.migration.run(from: source, to: target, ahead: 0)
                return (objects, source.name, target.name)
            }
        }
    }

    /// Opens the store in a directory. An empty one continues from the other store's revision.
    private static func open(_ path: String, after revision: StoreRevision) async throws -> SQLiteStore {
        if try await isEmpty(path) {
            _ = try SQLiteArchive.resetHistory(storeIn: path, ahead: revision.rawValue + StoreMigration.leap)
        }
        return try SQLiteStore(directory: path)
    }

    private static func isEmpty(_ path: String) async throws -> Bool {
        let store = try SQLiteStore(directory: path)
        defer { try? store.close() }
        return try await store.count("/") == 0
    }
}

extension CommandContext {
    fileprivate var migration: StoreMigration {
        StoreMigration(files: files, time: time, random: random) { [progress] in progress.event($0) }
    }
}
