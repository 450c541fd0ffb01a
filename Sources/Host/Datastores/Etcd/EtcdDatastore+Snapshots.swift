import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// Snapshots are taken with etcdctl, which every control-plane host has.
extension EtcdDatastore {
    /// The write throughput of a slow disk that etcd also uses, from which the timeouts follow.
    private static let minimumBytesPerSecond: Int64 = 1 << 20

    func databaseSize() async throws -> Int64 {
        Int64(try await effects.files.entry(at: layout.dataDirectory + "/member/snap/db")?.size ?? 0)
    }

    func saveSnapshot(to path: String) async throws -> SnapshotResult {
        _ = try await etcdctl(["snapshot", "save", path])
        return try await snapshotStatus(at: path)
    }

    func snapshotStatus(at path: String) async throws -> SnapshotResult {
        var result = SnapshotResult(json: try JSONValue(parsing: try await statusOutput(ofSnapshot: path)))
        result.path = path
        return result
    }

    /// Returns the output of `snapshot status`, which etcdctl no longer has since 3.6, and etcdutl has had since 3.5.
    private func statusOutput(ofSnapshot path: String) async throws -> [UInt8] {
        let words = ["snapshot", "status", path]
        do {
            return try await run("etcdutl", ["--write-out=json"] + words)
        } catch let error as EffectError where error.code == .notFound {
            return try await etcdctl(words)
        }
    }

    /// The options with which etcdctl reaches the member.
    var connectionOptions: [String] {
        [
            "--endpoints=\(url)", "--cacert=\(layout.ca)", "--cert=\(layout.clientCertificate)",
            "--key=\(layout.clientKey)",
        ]
    }

    /// The time that an operation on the whole database may take.
    func databaseTimeout() async throws -> Duration {
        .seconds(60 + (try await databaseSize()) / Self.minimumBytesPerSecond)
    }

    func etcdctl(_ words: [String]) async throws -> [UInt8] {
        try await run("etcdctl", connectionOptions + ["--write-out=json"] + words)
    }

    private func run(_ program: String, _ arguments: [String]) async throws -> [UInt8] {
        var environment = Command.plainEnvironment
        environment["ETCDCTL_API"] = "3"
        let timeout = try await databaseTimeout()
        let result = try await effects.commands.run(
            Command(program, arguments, environment: environment, timeout: timeout))
        guard result.isSuccess else {
            let words = arguments.filter { !$0.hasPrefix("--") }.joined(separator: " ")
            throw HostFailure(.unavailable, "\(program) \(words): \(result.failureReason)")
        }
        return result.output
    }
}
