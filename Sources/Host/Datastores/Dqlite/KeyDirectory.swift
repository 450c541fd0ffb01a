import CorbelAPI
import Effects

/// The files of `k8s-dqlite migrator`: `N.key` and `N.data` for each key, from 0 on. A restore ends at the first gap.
struct KeyDirectory: ScratchDatastore {
    let tools: SnapshotTools
    let files: any FileStore

    func keys(below prefix: String) async throws -> [String] { try await allKeys().filter { $0.hasPrefix(prefix) } }

    func forEachValue(below prefix: String, _ body: (String, [UInt8]) -> Void) async throws {
        for (index, key) in try await allKeys().enumerated() where key.hasPrefix(prefix) {
            body(key, try await files.read(path(index, "data"), limit: 16 << 20))
        }
    }

    func setValue(of key: String, to value: String) async throws {
        let keys = try await allKeys()
        let index = keys.firstIndex(of: key) ?? keys.count
        try await files.writeDurably(path(index, "key"), Array(key.utf8), mode: 0o600)
        try await files.writeDurably(path(index, "data"), Array(value.utf8), mode: 0o600)
    }

    func remove(_ keys: [String]) async throws {
        let (all, removed) = (try await allKeys(), Set(keys))
        var last = all.count - 1
        for index in all.indices.reversed() where removed.contains(all[index]) {
            for part in ["key", "data"] {
                try await files.remove(path(index, part))
                if index != last { try await files.rename(path(last, part), to: path(index, part)) }
            }
            last -= 1
        }
    }

    func saveSnapshot(to path: String) async throws {
        let script = #"umask 077 && tar -czf "$1.part" . && sync "$1.part" && mv "$1.part" "$1""#
        try await tools.run("sh", ["-c", script, "sh", path])
    }

    private func allKeys() async throws -> [String] {
        var keys: [String] = []
        while try await files.exists(path(keys.count, "key")) {
            let bytes = try await files.read(path(keys.count, "key"), limit: 64 << 10)
            keys.append(String(repairing: bytes))
        }
        return keys
    }

    private func path(_ index: Int, _ part: String) -> String { "\(tools.directory)/\(index).\(part)" }
}
