import CorbelAPI
import Effects
import HostStateMachine
import KubeClient
import Synchronization
import TestSupport
import Testing

@testable import SiteServices

@Suite("Reports of a host to its HostMachine", .timeLimit(.minutes(1)))
struct MachineLinkTests {
    private static let machines: JSONValue = [
        "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "HostMachineList",
        "metadata": ["resourceVersion": "7"],
        "items": [
            [
                "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "HostMachine",
                "metadata": ["name": "m", "namespace": "default"],
                "spec": ["clusterName": "edge", "hostName": .string(TestHost.name), "role": "worker"],
            ]
        ],
    ]

    @Test("After a 429, no report is sent until Retry-After has passed")
    func waitsForRetryTime() async throws {
        let host = try TestHost { request in
            guard request.method == "PUT" else { return HTTPResponse(Self.machines) }
            let error = StatusError(.tooManyRequests, "later", retryAfter: .seconds(60))
            return HTTPResponse(error.json, status: error.code)
        }
        func reports() -> Int { host.httpClient.calls.count { $0.method == "PUT" } }
        let link = try await link(of: host)
        #expect(reports() == 1)
        host.time.pass(.seconds(59))
        await link.deliverIfPossible()
        #expect(reports() == 1)
        host.time.pass(.seconds(1))
        await link.deliverIfPossible()
        #expect(reports() == 2)
    }

    @Test("A server that hangs does not block new reports, and gets the latest one once it responds")
    func deliversLatestReportAfterHang() async throws {
        let isHanging = Mutex(false)
        let delay = ManualClock()
        let host = try TestHost { request in
            guard request.method == "PUT" else { return HTTPResponse(Self.machines) }
            if isHanging.withLock({ $0 }) { try await delay.sleep(for: .seconds(30)) }
            return HTTPResponse(status: 200, body: request.body)
        }
        let link = try await link(of: host)
        isHanging.withLock { $0 = true }
        let before = host.httpClient.calls.count
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await link.deliverChanges() }
            await link.record(observation(at: "first:6443"))
            #expect(await delay.waitForSleepers(1))
            await link.record(observation(at: "second:6443"))
            await link.record(observation(at: "third:6443"))
            delay.pass(.seconds(30))
            #expect(await delay.waitForSleepers(1))
            group.cancelAll()
        }
        let bodies = host.httpClient.calls.dropFirst(before).map { String(decoding: $0.body, as: UTF8.self) }
        #expect(bodies.count == 2)
        #expect(bodies.first?.contains("first:6443") == true)
        #expect(bodies.last?.contains("third:6443") == true)
    }

    /// An API server that accepts a write only if it is based on the newest version of the machine.
    private final class FakeAPIServer: Sendable {
        private let machine: Mutex<HostMachine>
        /// The methods whose next response is delayed, with the state from when the request arrived.
        let late = Mutex<Set<String>>([])
        let delay = ManualClock()

        init() {
            var machine = HostMachine(namespace: "default", name: "m")
            machine.hostName = TestHost.name
            machine.resourceVersion = "7"
            self.machine = Mutex(machine)
        }

        var endpoint: String? { machine.withLock { $0.apiServer?.endpoint } }
        var etcd: JSONValue? { machine.withLock { $0.json["status", "datastore"] } }
        var resources: JSONValue? { machine.withLock { $0.json["status", "resources"] } }
        var ready: Condition? { machine.withLock { $0.condition(.ready) } }

        func change(_ body: (inout HostMachine) -> Void) { machine.withLock { body(&$0) } }

        func response(to request: HTTPRequest) async throws -> HTTPResponse {
            let result = request.method == "PUT" ? write(HostMachine(json: try JSONValue(parsing: request.body))) : list
            if late.withLock({ $0.remove(request.method) }) != nil { try await delay.sleep(for: .seconds(20)) }
            return result
        }

        private var list: HTTPResponse {
            HTTPResponse(["metadata": ["resourceVersion": "7"], "items": [machine.withLock { $0.json }]])
        }

        private func write(_ new: HostMachine) -> HTTPResponse {
            machine.withLock { machine in
                guard new.resourceVersion == machine.resourceVersion else {
                    let conflict = StatusError(.conflict, "it has been changed")
                    return HTTPResponse(conflict.json, status: conflict.code)
                }
                machine = new
                machine.resourceVersion += "1"
                return HTTPResponse(machine.json)
            }
        }
    }

    @Test("The last report waits for the one in flight and is accepted; a cancelled caller stops waiting")
    func serializesDeliveries() async throws {
        let server = FakeAPIServer()
        let link = try await link(of: try TestHost { try await server.response(to: $0) })
        server.late.withLock { $0 = ["PUT"] }
        await withTaskGroup(of: Void.self) { group in
            await link.record(observation(at: "first:6443"))
            group.addTask { await link.deliverIfPossible() }
            #expect(await server.delay.waitForSleepers(1))
            await link.record(observation(at: "last:6443"))
            group.addTask { await link.deliverIfPossible() }
            await withTaskGroup(of: Void.self) { cancelled in
                cancelled.addTask { await link.deliverIfPossible() }
                // Gives both tasks time to start.
                for _ in 0..<1000 { await Task.yield() }
                cancelled.cancelAll()
            }
            server.delay.pass(.seconds(20))
        }
        #expect(server.endpoint == "last:6443")
    }

    @Test("A late response to a list request does not replace a machine that a report has updated since")
    func ignoresLateList() async throws {
        let server = FakeAPIServer()
        let host = try TestHost { try await server.response(to: $0) }
        let link = try await link(of: host)
        server.late.withLock { $0 = ["GET"] }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await link.watch { _ in } }
            #expect(await server.delay.waitForSleepers(1))
            await link.record(observation(at: "first:6443"))
            await link.deliverIfPossible()
            server.delay.pass(.seconds(20))
            #expect(await host.time.waitForSleepers(1))
            group.cancelAll()
        }
        await link.record(observation(at: "last:6443"))
        await link.deliverIfPossible()
        #expect(server.endpoint == "last:6443")
    }

    @Test("A host that is not ready says why")
    func reportsWhyNotReady() async throws {
        let server = FakeAPIServer()
        let link = try await link(of: try TestHost { try await server.response(to: $0) })
        var observation = HostObservation()
        observation.health.network = .failing("no interface that is up has the address 192.0.2.11")
        await link.record(observation)
        await link.deliverIfPossible()
        #expect(server.ready?.message == "network: no interface that is up has the address 192.0.2.11")
    }

    @Test("A host reports its usage of resources, and keeps the last report until it has a new sample")
    func mergesResourceUsage() async throws {
        let server = FakeAPIServer()
        server.change { $0.json["status", "resources"] = ["cpu": 10, "disk": 90] }
        let link = try await link(of: try TestHost { try await server.response(to: $0) })
        #expect(server.resources == ["cpu": 10, "disk": 90])
        await link.record(ResourceUsage { $0.disk = 80 })
        await link.deliverIfPossible()
        #expect(server.resources == ["cpu": 10, "disk": 80])
    }

    private static let healthyMember: JSONValue = [
        "id": "1a", "name": .string(TestHost.name), "learner": false, "leader": true, "healthy": true,
        "members": [["id": "1a", "name": .string(TestHost.name), "learner": false]],
    ]

    /// The member when it has no quorum or is unreachable.
    private static var failingMember: JSONValue {
        var member = healthyMember
        member["leader"] = false
        member["healthy"] = false
        return member
    }

    @Test(
        "An etcd member is unhealthy once it has failed two checks in a row, whether or not it responds",
        arguments: [true, false])
    func failingEtcdMember(isUnreachable: Bool) async throws {
        let server = FakeAPIServer()
        let link = try await link(of: try TestHost { try await server.response(to: $0) })
        func reported(after observation: HostObservation) async -> JSONValue? {
            await link.record(observation)
            await link.deliverIfPossible()
            return server.etcd
        }
        let success = observation(of: Self.healthyMember, isHealthy: true)
        let failure = observation(of: isUnreachable ? nil : Self.failingMember, isHealthy: false)
        for _ in 0..<2 {
            #expect(await reported(after: success) == Self.healthyMember)
            #expect(await reported(after: failure) == Self.healthyMember, "one failed check changes nothing")
        }
        #expect(await reported(after: failure) == Self.failingMember)
        #expect(await reported(after: success) == Self.healthyMember)
    }

    @Test(
        "An etcd member that has not responded since the agent started is unhealthy, or gone if its host leaves",
        arguments: [true, false])
    func unreachableEtcdMemberAfterStart(isLeaving: Bool) async throws {
        let server = FakeAPIServer()
        server.change {
            $0.json["status", "datastore"] = Self.healthyMember
            if isLeaving { $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }
        }
        let link = try await link(of: try TestHost { try await server.response(to: $0) })
        #expect(server.etcd == Self.healthyMember, "nothing has been checked yet")
        for _ in 0..<2 { await link.record(observation(of: nil, isHealthy: false)) }
        await link.deliverIfPossible()
        #expect(server.etcd == (isLeaving ? nil : Self.failingMember))
    }

    private func observation(of etcd: JSONValue?, isHealthy: Bool) -> HostObservation {
        var observation = HostObservation()
        observation.hasDatastoreMember = true
        observation.health.datastoreMember = isHealthy ? .healthy : .failing("not responding")
        observation.datastore = etcd.map(DatastoreStatus.init(json:))
        return observation
    }

    private func observation(at endpoint: String) -> HostObservation {
        var observation = HostObservation()
        observation.apiServer = APIServerAddress(endpoint: endpoint, caBundle: "")
        return observation
    }

    /// Returns a link that has found its machine.
    private func link(of host: TestHost) async throws -> MachineLink {
        let client = KubeClient(server: "https://hub", httpClient: host.httpClient, registry: .hub, userAgent: "test")
        let link = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", owners: { [("hub", client)] },
            time: host.time, logger: host.logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await link.watch { _ in }
                } catch is CancellationError {
                    // The link knows its machine now.
                }
            }
            #expect(await host.time.waitForSleepers(1))
            group.cancelAll()
            try await group.waitForAll()
        }
        return link
    }
}
