import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import Networking
import PKI
import ResourceClient
import Synchronization
import TestSupport
import Testing

/// Several `corbel serve` processes with one etcd cluster.
@Suite("Hubs that share a store", .serialized, .timeLimit(.minutes(5)))
struct SharedStoreTests {
    private static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")

    @Test("Hosts and clients see one hub, and each server survives a crash of the other")
    func hubsShareKeysAndObjects() async throws {
        try await EtcdMembers.with(1) { etcd in
            try await ScratchDirectory.with { directory in
                let (one, two) = (directory + "/one", directory + "/two")
                let options = ["--store", etcd.address]
                try await ServeProcess.run(in: one, options: options) { first in
                    try await ServeProcess.run(in: two, options: options + [first.keyOption]) { second in
                        _ = try await first.client().create(ConfigMap(namespace: "default", name: "a"), by: "test")
                        first.send(SIGKILL)
                        // With the certificate of the first hub, at the address of the second.
                        let client = try await first.client(at: second.url)
                        _ = try await client.get(ConfigMap.key(namespace: "default", name: "a"))
                        _ = try await client.create(ConfigMap(namespace: "default", name: "b"), by: "test")
                        second.send(SIGTERM)
                    }
                }
                for name in ["ca.key", "tokens.key", "revisions.key"] {
                    let files = LinuxFiles()
                    let key = try await files.read("\(one)/pki/\(name)", limit: 1 << 16)
                    #expect(try await files.read("\(two)/pki/\(name)", limit: 1 << 16) == key)
                    #expect(try await files.entry(at: "\(two)/pki/\(name)")?.mode == 0o600)
                }
                let ended = try await ServeProcess.run(in: one, options: options) { first in
                    _ = try await first.client().get(ConfigMap.key(namespace: "default", name: "b"))
                    first.send(SIGTERM)
                }
                #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
            }
        }
    }

    @Test("A hub that has served from another store cannot join")
    func rejectsForeignHub() async throws {
        try await EtcdMembers.with(1) { etcd in
            try await ScratchDirectory.with { directory in
                let (own, shared) = (directory + "/own", directory + "/shared")
                try await ServeProcess.run(in: own) { $0.send(SIGTERM) }
                let options = ["--store", etcd.address]
                let early = Corbel.CommandOutput(
                    try await ServeProcess.run(in: own, options: options) { $0.send(SIGKILL) })
                #expect(
                    early.termination == .exited(1) && early.errors.contains("corbel hub migrate"), "\(early.errors)")
                try await ServeProcess.run(in: shared, options: options) { $0.send(SIGTERM) }
                let late = Corbel.CommandOutput(
                    try await ServeProcess.run(in: own, options: options) { $0.send(SIGKILL) })
                #expect(late.termination == .exited(1) && late.errors.contains("a different hub"), "\(late.errors)")
                let alone = Corbel.CommandOutput(try await ServeProcess.run(in: shared) { $0.send(SIGKILL) })
                #expect(alone.termination == .exited(1) && alone.errors.contains("--store"), "\(alone.errors)")
            }
        }
    }

    @Test("No write is lost when a hub is killed under load, and then the leader of three etcd members")
    func failoverLosesNoWrite() async throws {
        try await EtcdMembers.with(3) { etcd in
            try await ScratchDirectory.with { directory in
                let options = ["--store", etcd.address]
                try await ServeProcess.run(in: directory + "/one", options: options) { first in
                    let leader = try await eventually("the first one leads") {
                        try await first.client().find(Lease.self, namespace: "kube-system", name: Self.lease.name)?
                            .holder
                    }
                    try await ServeProcess.run(in: directory + "/two", options: options + [first.keyOption]) { second in
                        try await Self.balancing([first, second]) { url in
                            let load = ClientLoad(try await first.client(at: url))
                            try await load.run {
                                try await load.waitForWrites()
                                first.send(SIGKILL)
                                try await load.waitForWrites()
                                try await etcd.killLeader()
                                try await load.waitForWrites()
                                let client = try await second.client()
                                _ = try await eventually("the second one leads") { () -> Bool? in
                                    let lease = try? await client.get(Self.lease)
                                    let holder = lease.map { Lease($0).holder } ?? leader
                                    return holder == leader ? nil : true
                                }
                            }
                            try await load.check()
                        }
                        second.send(SIGTERM)
                    }
                }
            }
        }
    }

    /// Provides one address for several hubs, as users would. Clients of a hub that exits have to
    /// reconnect.
    private static func balancing(
        _ servers: [ServeProcess], _ body: @escaping @Sendable (_ url: String) async throws -> Void
    ) async throws {
        let backends = try servers.map { server in
            SocketEndpoint(host: "127.0.0.1", port: try #require(Int(server.url.split(separator: ":").last ?? "")))
        }
        let (ports, port) = AsyncStream.makeStream(of: Int.self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await TCPBalancer(time: SystemClock()).forward(
                        from: SocketEndpoint(host: "127.0.0.1", port: 0), to: { backends },
                        onListening: { port.yield($0) })
                } catch is CancellationError {
                    return  // The test has finished.
                }
            }
            group.addTask { for await port in ports { return try await body("https://127.0.0.1:\(port)") } }
            try await group.next()
            group.cancelAll()
        }
    }
}
