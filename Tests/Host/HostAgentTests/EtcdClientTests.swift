import CorbelAPI
import Effects
import HostStateMachine
import TestSupport
import Synchronization
import Testing

@testable import HostAgent

@Suite("etcd client")
struct EtcdClientTests {
    /// The second member has the ID that etcd's own tools show as `8e9e05c52164694d`.
    private static let members: JSONValue = [
        "members": [["ID": "26", "name": "host-1"], ["ID": "10276657743932975437", "name": "host-2"]]
    ]

    @Test(
        "A member is removed by its hexadecimal ID, and an unknown one counts as already removed",
        arguments: [
            ("8e9e05c52164694d", ["10276657743932975437"]), ("1a", ["26"]), ("26", []), ("host-2", []), ("", []),
        ])
    func removes(id: String, expected: [String]) async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            HTTPResponse(call.url.hasSuffix("member/list") ? Self.members : [:])
        }
        try await EtcdClient(effects: host.effects, address: TestHost.address).remove(id, of: nil)
        let removals = host.httpClient.calls.filter { $0.url == "https://192.0.2.11:2379/v3/cluster/member/remove" }
        let ids = try removals.map { try JSONValue(parsing: $0.body)["ID"]?.stringValue ?? "" }
        #expect(ids == expected)
    }

    @Test("A response that is not JSON is a failure of etcd, not of the host")
    func notJSON() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { _ in
            HTTPResponse(status: 404, body: Array("404 page not found".utf8))
        }
        let etcd = EtcdClient(effects: host.effects, address: TestHost.address)
        let failure = await #expect(throws: HostFailure.self) { _ = try await etcd.members() }
        #expect(failure?.kind == .unavailable)
    }

    @Test(
        "A member that another host has taken over is not removed",
        arguments: [("host-2", true), ("", true), ("host-3", false)])
    func sparesOtherHost(name: String, isRemoved: Bool) async throws {
        let list: JSONValue = ["members": [["ID": "7", "name": .string(name)]]]
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            HTTPResponse(call.url.hasSuffix("member/list") ? list : [:])
        }
        try await EtcdClient(effects: host.effects, address: TestHost.address).remove("7", of: "host-2")
        #expect(host.httpClient.calls.contains { $0.url.hasSuffix("member/remove") } == isRemoved)
    }

    @Test("A member that may not know of the latest changes removes none")
    func removesNoneWithoutQuorum() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            if call.url.hasSuffix("kv/range") { throw StatusError(.serviceUnavailable, "no response") }
            return HTTPResponse(Self.members)
        }
        let failure = await #expect(throws: HostFailure.self) {
            try await EtcdClient(effects: host.effects, address: TestHost.address).remove("1a", of: "host-1")
        }
        #expect(failure?.kind == .unavailable)
        #expect(!host.httpClient.calls.contains { $0.url.hasSuffix("member/remove") })
    }

    @Test(
        "A host leaves etcd through the first voter that answers, whether or not its own member has started",
        arguments: [
            (["name": "host-1", "clientURLs": ["https://192.0.2.11:2379"]], ["7"]),
            (["peerURLs": ["https://192.0.2.11:2380"], "isLearner": true], ["7"]),
            (["name": "host-4", "clientURLs": ["https://192.0.2.11:2379"]], []),
            (["peerURLs": ["https://192.0.2.14:2380"], "isLearner": true], []),
        ] as [(JSONValue, [String])])
    func leaves(member: JSONValue, removed: [String]) async throws {
        var member = member
        member["ID"] = "7"
        let list: JSONValue = ["members": [["ID": "26", "name": "host-3"], member]]
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            guard call.url.hasPrefix("https://192.0.2.13:") else {
                return HTTPResponse(["message": "etcdserver: rpc not supported for learner"], status: 503)
            }
            return HTTPResponse(call.url.hasSuffix("member/list") ? list : [:])
        }
        try await EtcdClient(effects: host.effects, address: TestHost.address)
            .leave(as: TestHost.name, asking: ["192.0.2.12", "192.0.2.13"])
        let removals = host.httpClient.calls.filter { $0.url.hasSuffix("member/remove") }
        #expect(try removals.map { try JSONValue(parsing: $0.body)["ID"]?.stringValue ?? "" } == removed)
    }

    @Test("A host that is to leave asks its own member first, then all others at their client URLs")
    func checksDowntime() async throws {
        let list = (1...3).map { number -> JSONValue in
            [
                "ID": .string(String(number)), "name": .string("host-\(number)"),
                "clientURLs": [.string("https://192.0.2.1\(number):2379")],
            ]
        }
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            if call.url.hasPrefix("https://192.0.2.13:") { throw StatusError(.serviceUnavailable, "no response") }
            return HTTPResponse(call.url.hasSuffix("member/list") ? ["members": .array(list)] : [:])
        }
        let client = EtcdClient(effects: host.effects, address: TestHost.address)
        let uptime = host.time.uptime
        let check = try await client.downtimeCheck(of: TestHost.name)
        #expect(check == EtcdDowntimeCheck(isHealthy: true, uptime: uptime, voters: 3, healthyOthers: 1))
        let stranger = try await client.downtimeCheck(of: "stranger")
        #expect(
            stranger == EtcdDowntimeCheck(isHealthy: true, uptime: uptime), "a host that does not vote costs no quorum")
    }

    @Test("Members have IPv6 addresses too")
    func asksByIPv6() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { _ in
            HTTPResponse(["members": [["ID": "1", "clientURLs": ["https://[2001:db8::12]:2379"]]]])
        }
        let members = try await EtcdClient(effects: host.effects, address: "2001:db8::11").members()
        #expect(members.map(\.host) == ["2001:db8::12"])
        #expect(host.httpClient.calls.map(\.url) == ["https://[2001:db8::11]:2379/v3/cluster/member/list"])
    }

    @Test("A member that does not answer is unhealthy, and no other member is asked")
    func isSilent() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { _ in
            throw StatusError(.serviceUnavailable, "no response")
        }
        let check = try await EtcdClient(effects: host.effects, address: TestHost.address)
            .downtimeCheck(of: TestHost.name)
        #expect(check == EtcdDowntimeCheck(isHealthy: false, uptime: host.time.uptime))
        #expect(host.httpClient.calls.count == 1)
    }

    @Test("A member without certificates is unhealthy, and does not keep its host from rolling back")
    func hasNoCertificates() async throws {
        let host = try TestHost(files: ["/var/lib/etcd/member/wal": ""])
        let client = EtcdClient(effects: host.effects, address: TestHost.address)
        #expect(try await client.isHealthy() == false)
        host.time.pass(EtcdDowntimeCheck.startupGracePeriod)
        #expect(try await client.downtimeCheck(of: TestHost.name).refusal == nil)
    }

    /// A host with the tools of one version of etcd.
    private struct Tools: CommandRunner {
        var hasUtility: Bool

        func run(_ command: Command) async throws -> CommandResult {
            let isStatus = command.arguments.contains("status")
            if command.program == "etcdutl", !hasUtility { throw EffectError(.notFound, "there is no etcdutl") }
            if command.program == "etcdctl", isStatus, hasUtility {
                return CommandResult(.exited(1), errorOutput: Array("unknown command".utf8))
            }
            return CommandResult(.exited(0), output: isStatus ? Array(#"{"revision": 7}"#.utf8) : [])
        }
    }

    @Test("A snapshot is checked with the tool that its version of etcd provides", arguments: [true, false])
    func snapshots(hasUtility: Bool) async throws {
        var effects = try TestHost().effects
        effects.commands = Tools(hasUtility: hasUtility)
        let snapshot = try await EtcdClient(effects: effects, address: TestHost.address).snapshot(to: "/s.db")
        #expect(snapshot == ["revision": 7, "path": "/s.db"])
    }

    @Test("A snapshot of a larger database may take longer", arguments: [(0, 60), (30 << 20, 90)])
    func takesTime(size: Int, seconds: Int) async throws {
        let timeouts = Mutex<Set<Duration>>([])
        let commands = RecordedCommands { command in
            _ = timeouts.withLock { $0.insert(command.timeout) }
            return CommandResult(.exited(0), output: Array("{}".utf8))
        }
        let host = try TestHost(commands: commands)
        let database = [UInt8](repeating: 0, count: size)
        try await host.files.writeDurably("/var/lib/etcd/member/snap/db", database, mode: 0o600)
        _ = try await EtcdClient(effects: host.effects, address: TestHost.address).snapshot(to: "/s.db")
        #expect(timeouts.withLock { $0 } == [.seconds(seconds)])
    }

    @Test("An upgrade that fails while etcd needs this member waits for etcd", arguments: [true, false])
    func spares(othersAreHealthy: Bool) async throws {
        let list = (1...3).map { number -> JSONValue in
            [
                "ID": .string(String(number)), "name": .string("host-\(number)"),
                "clientURLs": [.string("https://192.0.2.1\(number):2379")],
            ]
        }
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            let isOwn = call.url.hasPrefix("https://192.0.2.11:")
            if !isOwn, !othersAreHealthy { throw StatusError(.serviceUnavailable, "no response") }
            return HTTPResponse(call.url.hasSuffix("member/list") ? ["members": .array(list)] : [:])
        }
        let failure = await #expect(throws: HostFailure.self) {
            try await EtcdClient(effects: host.effects, address: TestHost.address).whileRestartingMember(TestHost.name)
            {
                throw HostFailure(.commandFailed, "etcd cluster is not healthy")
            }
        }
        #expect(failure?.kind == (othersAreHealthy ? .commandFailed : .unavailable))
    }

    @Test("An error from etcd is reported in its own words")
    func refused() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            guard call.url.hasSuffix("member/remove") else { return HTTPResponse(Self.members) }
            return HTTPResponse(["message": "etcdserver: unhealthy cluster"], status: 503)
        }
        let failure = await #expect(throws: HostFailure.self) {
            try await EtcdClient(effects: host.effects, address: TestHost.address).remove("1a", of: nil)
        }
        #expect(failure?.message == "etcd: cluster/member/remove: etcdserver: unhealthy cluster")
    }
}
