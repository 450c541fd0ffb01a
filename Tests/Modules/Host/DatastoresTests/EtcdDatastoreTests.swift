import CorbelAPI
import Datastores
import Effects
import HostStateMachine
import Synchronization
import TestSupport
import Testing

@Suite("etcd as a datastore")
struct EtcdDatastoreTests {
    /// The second member has the ID that etcd's own tools show as `8e9e05c52164694d`.
    private static let members: JSONValue = [
        "members": [["ID": "26", "name": "host-1"], ["ID": "10276657743932975437", "name": "host-2"]]
    ]

    @Test(
        "A member is removed by its hexadecimal ID, and an unknown one counts as already removed",
        arguments: [
            ("8e9e05c52164694d", ["10276657743932975437"]), ("1a", ["26"]), ("26", []), ("host-2", []), ("", []),
        ])
    func removesMemberByID(id: String, expected: [String]) async throws {
        let host = EtcdHost { request in
            HTTPResponse(request.url.hasSuffix("member/list") ? Self.members : [:])
        }
        try await host.client().remove(id, of: nil)
        let removals = host.httpClient.calls.filter { $0.url == "https://192.0.2.11:2379/v3/cluster/member/remove" }
        let ids = try removals.map { try JSONValue(parsing: $0.body)["ID"]?.stringValue ?? "" }
        #expect(ids == expected)
    }

    @Test("IDs are reported in hexadecimal, and the leadership is transferred by the decimal ID")
    func transfersLeadership() async throws {
        let host = EtcdHost { request in
            HTTPResponse(request.url.hasSuffix("member/list") ? Self.members : ["leader": "26"])
        }
        let membership = try await host.client().membership()
        #expect(membership.leader == "1a" && membership.members.map(\.id) == ["1a", "8e9e05c52164694d"])
        try await host.client().moveLeader(to: nil, from: EtcdHost.name)
        let transfer = try #require(host.httpClient.calls.last)
        #expect(transfer.url.hasSuffix("maintenance/transfer-leadership"))
        #expect(try JSONValue(parsing: transfer.body) == ["targetID": "10276657743932975437"])
    }

    @Test("A response that is not JSON is a failure of etcd, not of the host")
    func treatsNonJSONAsUnavailable() async throws {
        let host = EtcdHost { _ in
            HTTPResponse(status: 404, body: Array("404 page not found".utf8))
        }
        let etcd = host.client()
        let failure = await #expect(throws: HostFailure.self) { _ = try await etcd.members() }
        #expect(failure?.kind == .unavailable)
    }

    @Test(
        "A member that another host has taken over is not removed",
        arguments: [("host-2", true), ("", true), ("host-3", false)])
    func keepsMemberOfOtherHost(name: String, isRemoved: Bool) async throws {
        let list: JSONValue = ["members": [["ID": "7", "name": .string(name)]]]
        let host = EtcdHost { request in
            HTTPResponse(request.url.hasSuffix("member/list") ? list : [:])
        }
        try await host.client().remove("7", of: "host-2")
        #expect(host.httpClient.calls.contains { $0.url.hasSuffix("member/remove") } == isRemoved)
    }

    @Test("A member that may not know of the latest changes removes none")
    func removesNoneWithoutQuorum() async throws {
        let host = EtcdHost { request in
            if request.url.hasSuffix("kv/range") { throw StatusError(.serviceUnavailable, "no response") }
            return HTTPResponse(Self.members)
        }
        let failure = await #expect(throws: HostFailure.self) {
            try await host.client().remove("1a", of: "host-1")
        }
        #expect(failure?.kind == .unavailable)
        #expect(!host.httpClient.calls.contains { $0.url.hasSuffix("member/remove") })
    }

    @Test(
        "A host leaves etcd through the first healthy voter, whether or not its own member has started",
        arguments: [
            (["name": "host-1", "clientURLs": ["https://192.0.2.11:2379"]], ["7"]),
            (["peerURLs": ["https://192.0.2.11:2380"], "isLearner": true], ["7"]),
            (["name": "host-4", "clientURLs": ["https://192.0.2.11:2379"]], []),
            (["peerURLs": ["https://192.0.2.14:2380"], "isLearner": true], []),
        ] as [(JSONValue, [String])])
    func leavesThroughFirstHealthyVoter(member: JSONValue, removed: [String]) async throws {
        var member = member
        member["ID"] = "7"
        let list: JSONValue = ["members": [["ID": "26", "name": "host-3"], member]]
        let host = EtcdHost { request in
            guard request.url.hasPrefix("https://192.0.2.13:") else {
                return HTTPResponse(["message": "etcdserver: rpc not supported for learner"], status: 503)
            }
            return HTTPResponse(request.url.hasSuffix("member/list") ? list : [:])
        }
        try await host.client()
            .leave(as: EtcdHost.name, through: ["192.0.2.12", "192.0.2.13"])
        let removals = host.httpClient.calls.filter { $0.url.hasSuffix("member/remove") }
        #expect(try removals.map { try JSONValue(parsing: $0.body)["ID"]?.stringValue ?? "" } == removed)
    }

    @Test("The downtime check queries the local member first, then all others at their client URLs")
    func checksDowntime() async throws {
        let list = (1...3).map { number -> JSONValue in
            [
                "ID": .string(String(number)), "name": .string("host-\(number)"),
                "clientURLs": [.string("https://192.0.2.1\(number):2379")],
            ]
        }
        let host = EtcdHost { request in
            if request.url.hasPrefix("https://192.0.2.13:") { throw StatusError(.serviceUnavailable, "no response") }
            return HTTPResponse(request.url.hasSuffix("member/list") ? ["members": .array(list)] : [:])
        }
        let client = host.client()
        let uptime = host.time.uptime
        let check = try await client.downtimeCheck(of: EtcdHost.name)
        #expect(
            check
                == DatastoreDowntimeCheck(
                    datastore: "etcd", isHealthy: true, uptime: uptime, voters: 3, healthyOthers: 1))
        let nonMember = try await client.downtimeCheck(of: "host-9")
        #expect(
            nonMember == DatastoreDowntimeCheck(datastore: "etcd", isHealthy: true, uptime: uptime),
            "a host that does not vote costs no quorum")
    }

    @Test("Members have IPv6 addresses too")
    func supportsIPv6() async throws {
        let host = EtcdHost { _ in
            HTTPResponse(["members": [["ID": "1", "clientURLs": ["https://[2001:db8::12]:2379"]]]])
        }
        let members = try await host.client(at: "2001:db8::11").members()
        #expect(members.map(\.address) == ["2001:db8::12"])
        #expect(host.httpClient.calls.map(\.url) == ["https://[2001:db8::11]:2379/v3/cluster/member/list"])
    }

    @Test("A member that is unreachable is unhealthy, and no other member is queried")
    func unreachableMemberIsUnhealthy() async throws {
        let host = EtcdHost { _ in
            throw StatusError(.serviceUnavailable, "no response")
        }
        let check = try await host.client()
            .downtimeCheck(of: EtcdHost.name)
        #expect(check == DatastoreDowntimeCheck(datastore: "etcd", isHealthy: false, uptime: host.time.uptime))
        #expect(host.httpClient.calls.count == 1)
    }

    @Test("A member without certificates is unhealthy, and does not keep its host from rolling back")
    func hasNoCertificates() async throws {
        let host = EtcdHost(files: ["/var/lib/etcd/member/wal": ""])
        let client = host.client()
        #expect(try await client.isHealthy() == false)
        host.time.pass(DatastoreDowntimeCheck.startupGracePeriod)
        #expect(try await client.downtimeCheck(of: EtcdHost.name).blocker == nil)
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
    func verifiesSnapshotWithAvailableTool(hasUtility: Bool) async throws {
        let host = EtcdHost(commands: Tools(hasUtility: hasUtility))
        let snapshot = try await host.client().saveSnapshot(to: "/s.db")
        #expect(snapshot.json == ["revision": 7, "path": "/s.db"])
    }

    @Test("A snapshot of a larger database may take longer", arguments: [(0, 60), (30 << 20, 90)])
    func scalesTimeoutWithDatabaseSize(size: Int, seconds: Int) async throws {
        let timeouts = Mutex<Set<Duration>>([])
        let commands = RecordedCommands { command in
            _ = timeouts.withLock { $0.insert(command.timeout) }
            return CommandResult(.exited(0), output: Array("{}".utf8))
        }
        let host = EtcdHost(commands: commands)
        let database = [UInt8](repeating: 0, count: size)
        try await host.files.writeDurably("/var/lib/etcd/member/snap/db", database, mode: 0o600)
        _ = try await host.client().saveSnapshot(to: "/s.db")
        #expect(timeouts.withLock { $0 } == [.seconds(seconds)])
    }

    @Test("An upgrade that fails while etcd needs this member waits for etcd", arguments: [true, false])
    func failedUpgradeWaitsForQuorum(othersAreHealthy: Bool) async throws {
        let list = (1...3).map { number -> JSONValue in
            [
                "ID": .string(String(number)), "name": .string("host-\(number)"),
                "clientURLs": [.string("https://192.0.2.1\(number):2379")],
            ]
        }
        let host = EtcdHost { request in
            let isOwn = request.url.hasPrefix("https://192.0.2.11:")
            if !isOwn, !othersAreHealthy { throw StatusError(.serviceUnavailable, "no response") }
            return HTTPResponse(request.url.hasSuffix("member/list") ? ["members": .array(list)] : [:])
        }
        let failure = await #expect(throws: HostFailure.self) {
            try await host.client().whileRestartingMember(EtcdHost.name) {
                throw HostFailure(.commandFailed, "etcd cluster is not healthy")
            }
        }
        #expect(failure?.kind == (othersAreHealthy ? .commandFailed : .unavailable))
    }

    @Test("An error from etcd is reported verbatim")
    func reportsEtcdError() async throws {
        let host = EtcdHost { request in
            guard request.url.hasSuffix("member/remove") else { return HTTPResponse(Self.members) }
            return HTTPResponse(["code": 14, "message": "etcdserver: unhealthy cluster"], status: 503)
        }
        let failure = await #expect(throws: HostFailure.self) {
            try await host.client().remove("1a", of: nil)
        }
        #expect(
            failure?.message
                == "cannot remove the member 1a at https://192.0.2.11:2379: etcd: etcdserver: unhealthy cluster")
    }
}
