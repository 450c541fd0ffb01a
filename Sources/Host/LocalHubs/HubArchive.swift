import CorbelAPI
import Disruption
import Effects
import HostDisk
import HostStorage
import HubSync
import PKI

/// The backups that a host keeps of its local hub, and the restore of one.
struct HubArchive: Sendable {
    private static let timeout = Duration.seconds(14_400)
    private static let upgradePrefix = "before-upgrade-", suffix = ".tar.age"
    /// How long it may take to notice that an upgrade has done damage.
    private static let upgradeRetention = Duration.seconds(30 * 86_400)

    let hub: LocalHub
    let inbox: BundleInbox

    /// The backups go when the hub's keys do.
    var directory: String { hub.layout.hub + "/backups" }
    private var files: any FileStore { hub.effects.files }

    /// Replaces the last backup that a user has requested, once the new one is verified.
    func create(role: HubPlacement.Role?) async throws {
        try await create(["--to=\(directory)", "--keep=1"], role: role)
    }

    /// Creates the one backup from before an OS image. A resumed upgrade writes the image again, and by then that
    /// image may have damaged the store.
    func create(beforeUpgradeTo digest: String) async throws {
        let path = "\(directory)/\(Self.upgradePrefix)\(digest.trimmingPrefix("sha256:").prefix(12))\(Self.suffix)"
        guard try await !files.exists(path) else { return }
        try await create(["--to=\(path)"], role: .voter)
        for name in Self.expired(try await list(), at: hub.effects.time.now) {
            try await files.remove("\(directory)/\(name)")
        }
    }

    /// Returns the backups from before upgrades that another one has followed long ago.
    ///
    /// - Parameter backups: Newest first.
    static func expired(_ backups: [FileEntry], at now: Timestamp) -> [String] {
        let own = backups.filter { $0.name.hasPrefix(upgradePrefix) }
        return own.drop { now - ($0.modified ?? now) < upgradeRetention }.dropFirst().map(\.name)
    }

    /// Returns the complete backups, newest first.
    func list() async throws -> [FileEntry] {
        guard try await files.exists(directory) else { return [] }
        return try await files.list(directory).filter { $0.name.hasSuffix(Self.suffix) }
            .sorted { $0.modified?.microseconds ?? 0 > $1.modified?.microseconds ?? 0 }
    }

    private func create(_ target: [String], role: HubPlacement.Role?) async throws {
        try await requireRoom()
        let store: [String] = role == .voter ? hub.layout.storeOptions : []
        let arguments = ["backup", "create", "--data-dir=\(hub.layout.hub)", "--on-host=\(hub.layout.host.name)"]
        try await hub.corbel(arguments + target + store, timeout: Self.timeout)
    }

    /// Fills the hub's empty directory from the backup in the inbox, and leaves the definition of its cluster there.
    func restore(with key: RecoveryKey) async throws {
        let arguments = [
            "backup", "restore", "--from=\(inbox.backup)", "--data-dir=\(hub.layout.hub)", "--recovery-key=-",
            "--without-own-cluster", "--output=json",
        ]
        let output = try await hub.corbel(arguments, input: Array(key.text.utf8), timeout: Self.timeout)
        guard let cluster = try JSONValue(parsing: output)["backup", "formerCluster"] else { return }
        let own = Self.template(of: EdgeCluster(json: cluster))
        // The installer's profiles may be older than those of the backup.
        try await files.remove(inbox.bundle)
        try await files.writeDurably(inbox.definition, own.encoded, mode: 0o600)
    }

    /// Removes the uploaded backup, whether its restore has succeeded or not.
    func cleanUp() async throws { try await files.remove(inbox.backup) }

    /// Returns the cluster for other hosts, in the format of `corbel cluster definition`.
    private static func template(of cluster: EdgeCluster) -> JSONValue {
        var fresh = EdgeCluster(name: cluster.name)
        fresh.spec = cluster.spec
        fresh.pools = cluster.pools.map { pool -> HostPool in
            var empty = pool
            empty.hosts = []
            empty.spares = []
            empty.requestedReplicas = nil
            return empty
        }
        return ["cluster": fresh.json]
    }

    /// A full disk would stop both etcds.
    private func requireRoom() async throws {
        let arguments = ["--summarize", "--bytes", "--exclude=*.tar", "--exclude=*.age", hub.layout.directory]
        let usage = try await hub.effects.commands.run(Command("du", arguments))
        let size = Int64(String(repairing: usage.output).prefix { $0.isNumber }) ?? 0
        let (needed, free) = (size + DiskBudget.reserve, try await files.freeBytes(at: hub.layout.hub))
        guard needed > free else { return }
        throw StatusError(
            .conflict, "a backup needs \(needed >> 20) MiB, and this host has \(free >> 20) MiB: delete unused packs")
    }
}
