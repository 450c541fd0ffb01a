import CorbelAPI
import Effects
import HostDisk
import HubSync

/// The backup of a local hub as one tar file: what `corbel backup` writes, and the definition of the hub's own cluster.
struct HubArchive: Sendable {
    private static let timeout = Duration.seconds(14_400)

    let hub: LocalHub
    let inbox: BundleInbox

    /// The last backup. It has the hub's keys, so it goes when they do.
    var path: String { hub.layout.hub + "/backup.tar" }

    private var files: any FileStore { hub.effects.files }
    private var scratch: String { hub.layout.hub + "/scratch" }
    private var definition: String { "\(scratch)/\(DiskContent.clusterFile)" }

    /// Replaces the last backup, once the new one is complete.
    ///
    /// - Parameter cluster: The cluster that the hub runs on.
    func create(role: HubPlacement.Role?, cluster: EdgeCluster?) async throws {
        try await requireRoom()
        let store: [String] = role == .voter ? hub.layout.storeOptions : []
        let arguments = ["backup", "create", "--data-dir=\(hub.layout.hub)", "--to=\(scratch)"]
        try await hub.corbel(arguments + store, timeout: Self.timeout)
        if let cluster { try await files.writeDurably(definition, Self.template(of: cluster).encoded, mode: 0o600) }
        try await tar(["--create", "--file=\(path).part", "."])
        try await files.synchronize(path + ".part")
        try await files.rename(path + ".part", to: path)
    }

    /// Fills the hub's empty directory from the backup in the inbox, and leaves the definition there.
    func restore() async throws {
        try await files.makeDirectory(scratch, mode: 0o700)
        try await tar(["--extract", "--no-same-owner", "--no-same-permissions", "--file=\(inbox.backup)"])
        try await files.remove(inbox.backup)
        var arguments = ["restore", "--from=\(scratch)", "--data-dir=\(hub.layout.hub)"]
        var own: JSONValue?
        if try await files.entry(at: definition)?.kind == .file {
            own = try JSONValue(parsing: try await files.read(definition, limit: 16 << 20))
        }
        if let cluster = own?["cluster"] { arguments.append("--without-cluster=\(EdgeCluster(json: cluster).name)") }
        try await hub.corbel(arguments, timeout: Self.timeout)
        guard let own else { return }
        // The installer's profiles may be older than those of the backup.
        try await files.remove(inbox.bundle)
        try await files.writeDurably(inbox.definition, own.encoded, mode: 0o600)
    }

    /// Removes what either has left, whether it has succeeded or not.
    func cleanUp() async throws {
        for file in [scratch, path + ".part", inbox.backup] { try await files.remove(file) }
    }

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
        let arguments = ["--summarize", "--bytes", "--exclude=*.tar", hub.layout.directory]
        let usage = try await hub.effects.commands.run(Command("du", arguments))
        let size = Int64(String(decoding: usage.output, as: UTF8.self).prefix { $0.isNumber }) ?? 0
        let (needed, free) = (2 * size + HostRecordFiles.reserve, try await files.freeBytes(at: hub.layout.hub))
        guard needed > free else { return }
        throw StatusError(
            .conflict, "a backup needs \(needed >> 20) MiB, and this host has \(free >> 20) MiB: delete unused packs")
    }

    private func tar(_ arguments: [String]) async throws {
        try await hub.effects.commands.output(of: "tar", ["--directory=\(scratch)"] + arguments, timeout: Self.timeout)
    }
}
