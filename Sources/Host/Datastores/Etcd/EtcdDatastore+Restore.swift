import Distributions
import Effects
import HostStateMachine

/// Restores follow https://etcd.io/docs/v3.5/op-guide/recovery/.
extension EtcdDatastore {
    /// What a restore adds to the revision. A client that has seen a later revision than the snapshot's would otherwise
    /// keep its cache. This is more than a month of 300 writes a second.
    private static let revisionBump = 1_000_000_000

    private var keptDirectory: String { layout.keptDirectory ?? layout.dataDirectory + "-before-restore" }

    func serve(
        snapshot path: String, in directory: String,
        while body: @escaping @Sendable (any ScratchDatastore) async throws -> Void
    ) async throws {
        try await ScratchEtcd(tools: SnapshotTools(for: path, in: directory, effects: effects)).serve(path, body)
    }

    func restore(snapshot path: String, as name: String, id: String) async throws {
        if let target = layout.restoredSnapshot { return try await effects.stage(snapshot: path, at: target) }
        let record = "member/restore-\(id)"
        let scratch = layout.dataDirectory + "/restoring"
        if try await !effects.files.exists("\(layout.dataDirectory)/\(record)") {
            guard try await !isMember() else {
                throw HostFailure(.invalid, "\(layout.dataDirectory) has data that is not from the snapshot")
            }
            try await effects.files.makeDirectory(layout.dataDirectory, mode: 0o700)
            let tools = try await SnapshotTools(for: path, in: scratch, effects: effects)
            try await tools.restore(path, into: "data", options: restoreOptions(name: name, id: id))
            try await effects.files.writeDurably("\(scratch)/data/\(record)", [], mode: 0o600)
            // etcdutl does not sync all that it writes. The member appears at once, and complete.
            try await tools.run("sync", ["--file-system", "."])
            try await tools.run("mv", ["data/member", layout.dataDirectory])
        }
        try await effects.files.remove(scratch)
    }

    private func restoreOptions(name: String, id: String) -> [String] {
        let peer = "https://\(address.contains(":") ? "[\(address)]" : address):2380"
        return [
            "--name=\(name)", "--initial-cluster=\(name)=\(peer)", "--initial-advertise-peer-urls=\(peer)",
            // The cluster's ID follows from the token, so members of the former cluster are refused.
            "--initial-cluster-token=\(id)", "--bump-revision=\(Self.revisionBump)", "--mark-compacted",
        ]
    }

    /// A second link to the database takes no space and no time, and has all that etcd writes until it stops.
    func keepData(id: String) async throws {
        let (database, kept) = (layout.dataDirectory + "/member/snap/db", "\(keptDirectory)/\(id).db")
        // After an interrupted reset, etcd may have started again with an empty database.
        guard try await effects.files.exists(database), try await !effects.files.exists(kept) else { return }
        let tools = try await SnapshotTools(for: database, in: keptDirectory, effects: effects)
        // The data directory may be a file system of its own.
        let script = #"{ ln "$1" new || cp "$1" new; } && sync new && mv new "$2" && sync ."#
        try await tools.run("sh", ["-c", script, "sh", database, kept])
    }

    func removeKeptData() async throws { try await effects.files.remove(keptDirectory) }
}
