import CorbelAPI
import Effects
import EffectsLinux
import Foundation
import Networking
import ResourceStore
import StoreEtcd
import TestSupport

/// A cluster of real etcd servers on the loopback interface.
final class EtcdMembers: Sendable {
    private let clientPorts: [Int]
    private let processes: [Process]

    /// The address of the cluster in the form that `corbel` accepts.
    var address: String { "etcd://" + clientPorts.map { "127.0.0.1:\($0)" }.joined(separator: ",") }

    private static let files = LinuxFiles()

    /// Runs a cluster in its own directory while `body` runs.
    static func with(_ count: Int, _ body: (EtcdMembers) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            try await LoopbackPorts.with(2 * count) { ports in
                let members = try EtcdMembers(count, on: ports, in: directory)
                defer { for process in members.processes where process.isRunning { members.kill(process) } }
                try await members.waitUntilServing()
                try await body(members)
            }
        }
    }

    private init(_ count: Int, on ports: [Int], in directory: String) throws {
        clientPorts = Array(ports.prefix(count))
        let peers = ports.suffix(count).map { "http://127.0.0.1:\($0)" }
        let cluster = peers.enumerated().map { "m\($0)=\($1)" }.joined(separator: ",")
        processes = try clientPorts.indices.map { index in
            let process = Process()
            process.executableURL = URL(fileURLWithPath: "/usr/bin/etcd")
            let client = "http://127.0.0.1:\(ports[index])"
            process.arguments = [
                "--name", "m\(index)", "--data-dir", "\(directory)/m\(index)", "--listen-client-urls", client,
                "--advertise-client-urls", client, "--listen-peer-urls", peers[index],
                "--initial-advertise-peer-urls", peers[index], "--initial-cluster", cluster, "--logger", "zap",
            ]
            process.standardOutput = FileHandle.nullDevice
            process.standardError = FileHandle.nullDevice
            try process.run()
            return process
        }
    }

    private func waitUntilServing() async throws {
        _ = try await eventually("etcd is available") { try? await self.store() }
    }

    /// Returns the store as a hub accesses it.
    func store(ahead: Int64 = 0) async throws -> EtcdStore {
        let endpoints = clientPorts.map { "http://127.0.0.1:\($0)" }
        return try await EtcdStore.connect(
            .init(endpoints: endpoints, prefix: "/corbel", root: "/", ahead: ahead),
            httpClient: TLSHTTPClient(.init(), usesHTTP2: false, retriesConnections: false), time: SystemClock())
    }

    /// Kills the leader, as a crash would. That is the worst failure of a single member out of three.
    func killLeader() async throws {
        let httpClient = try TLSHTTPClient(.init(), usesHTTP2: false)
        // During an election, there is no leader.
        let leader = try await eventually("a member of etcd leads") { () -> Process? in
            for (port, process) in zip(clientPorts, processes) where process.isRunning {
                let request = HTTPRequest(
                    "POST", "http://127.0.0.1:\(port)/v3/maintenance/status", body: Array("{}".utf8))
                let status = try JSONValue(parsing: try await httpClient.send(request, limit: 1 << 16).body)
                if status["leader"] == status["header", "member_id"] { return process }
            }
            return nil
        }
        kill(leader)
    }

    private func kill(_ process: Process) {
        Foundation.kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }
}
