import CorbelAPI
import Effects
import HostStateMachine

/// An etcd that listens only on sockets in its own directory. It has no authentication, and every pod in the host's
/// network could reach a port.
struct ScratchEtcd: ScratchDatastore {
    /// etcd requires a host and a port even here, and takes both for the name of a file in its working directory.
    private static let url = "unix://client:1"
    /// By default, etcd accepts 128 operations in a transaction.
    private static let batchSize = 100
    /// So many of the largest values fit into the output of one command.
    private static let pageSize = 50
    /// The largest quota that etcd recommends, in bytes. With the default, a large database would be read-only.
    private static let quota = 8 << 30

    let tools: SnapshotTools

    /// Restores a snapshot into the directory of ``tools``, and serves it while `body` runs.
    func serve(_ snapshot: String, _ body: @escaping @Sendable (any ScratchDatastore) async throws -> Void) async throws
    {
        try await tools.restore(snapshot, into: "data")
        try await runTogether([
            runServer,
            {
                // An alarm that the snapshot has recorded would keep the restored cluster from writing.
                try await etcdctl(["alarm", "disarm"])
                try await body(self)
            },
        ])
    }

    private func runServer() async throws {
        var server = tools
        // The server is stopped when its clients are done, each of which has a timeout.
        server.timeout = .seconds(86_400)
        try await server.run(
            "etcd",
            [
                "--data-dir=data", "--listen-client-urls=\(Self.url)", "--advertise-client-urls=\(Self.url)",
                "--listen-peer-urls=unix://peer:2", "--quota-backend-bytes=\(Self.quota)", "--log-level=error",
            ])
        throw HostFailure(.commandFailed, "etcd has stopped serving the snapshot")
    }

    func keys(below prefix: String) async throws -> [String] {
        let output = try await etcdctl(["get", prefix, "--prefix", "--keys-only"])
        return output.split(separator: UInt8(ascii: "\n")).map { String(repairing: $0) }
    }

    func forEachValue(below prefix: String, _ body: (String, [UInt8]) -> Void) async throws {
        let all = try await keys(below: prefix)
        for start in stride(from: 0, to: all.count, by: Self.pageSize) {
            let limit = min(Self.pageSize, all.count - start)
            let output = try await etcdctl(["get", all[start], "--from-key", "--limit=\(limit)", "--write-out=json"])
            let page = try JSONValue(parsing: output, limits: JSONLimits(bytes: output.count))
            for entry in page["kvs"]?.arrayValue ?? [] {
                let decoded: (String) -> [UInt8] = { Base64.decode(entry[$0]?.stringValue ?? "") ?? [] }
                body(String(repairing: decoded("key")), decoded("value"))
            }
        }
    }

    func setValue(of key: String, to value: String) async throws {
        try await etcdctl(["put", key], input: value)
    }

    func remove(_ keys: [String]) async throws {
        for start in stride(from: 0, to: keys.count, by: Self.batchSize) {
            let requests = keys[start...].prefix(Self.batchSize).map { "del \($0.debugDescription)\n" }
            // Empty lines end the conditions, the requests for success, and those for failure.
            try await etcdctl(["txn", "--interactive=false"], input: "\n" + requests.joined() + "\n\n")
        }
    }

    func saveSnapshot(to path: String) async throws { try await etcdctl(["snapshot", "save", path]) }

    /// Waits for the server to start.
    @discardableResult
    private func etcdctl(_ words: [String], input: String = "") async throws -> [UInt8] {
        let timeout = "\(tools.timeout.components.seconds)s"
        let options = ["--endpoints=\(Self.url)", "--dial-timeout=\(timeout)", "--command-timeout=\(timeout)"]
        return try await tools.run("etcdctl", words + options, input: input)
    }
}
