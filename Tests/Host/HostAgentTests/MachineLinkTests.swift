import CorbelAPI
import Effects
import HostStateMachine
import KubeClient
import TestSupport
import Synchronization
import Testing

@testable import HostAgent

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

    @Test("A plane that answers \"too many requests\" gets no report until its retry time has passed")
    func waitsForRetryTime() async throws {
        let host = try TestHost { call in
            guard call.method == "PUT" else { return HTTPResponse(Self.machines) }
            let refusal = StatusError(.tooManyRequests, "later", retryAfter: .seconds(60))
            return HTTPResponse(refusal.json, status: refusal.code)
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

    @Test("A plane that hangs does not block new reports, and gets the latest one when it answers")
    func hangs() async throws {
        let isHanging = Mutex(false)
        let silence = ManualClock()
        let host = try TestHost { call in
            guard call.method == "PUT" else { return HTTPResponse(Self.machines) }
            if isHanging.withLock({ $0 }) { try await silence.sleep(for: .seconds(30)) }
            return HTTPResponse(status: 200, body: call.body)
        }
        let link = try await link(of: host)
        isHanging.withLock { $0 = true }
        let before = host.httpClient.calls.count
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await link.deliverNews() }
            await link.take(serving(at: "first:6443"))
            #expect(await silence.waitForSleepers(1))
            await link.take(serving(at: "second:6443"))
            await link.take(serving(at: "third:6443"))
            silence.pass(.seconds(30))
            #expect(await silence.waitForSleepers(1))
            group.cancelAll()
        }
        let bodies = host.httpClient.calls.dropFirst(before).map { String(decoding: $0.body, as: UTF8.self) }
        #expect(bodies.count == 2)
        #expect(bodies.first?.contains("first:6443") == true)
        #expect(bodies.last?.contains("third:6443") == true)
    }

    /// A plane that accepts a write only if it is based on the newest version of the machine.
    private final class StrictPlane: Sendable {
        private let machine: Mutex<HostMachine>
        /// The methods whose next call is answered late, with the state from when the request arrived.
        let late = Mutex<Set<String>>([])
        let delay = ManualClock()

        init() {
            var machine = HostMachine(namespace: "default", name: "m")
            machine.hostName = TestHost.name
            machine.resourceVersion = "7"
            self.machine = Mutex(machine)
        }

        var endpoint: String? { machine.withLock { $0.apiServer?.endpoint } }
        var etcd: JSONValue? { machine.withLock { $0.json["status", "etcd"] } }
        var resources: JSONValue? { machine.withLock { $0.json["status", "resources"] } }
        var ready: Condition? { machine.withLock { $0.condition("Ready") } }

        func change(_ body: (inout HostMachine) -> Void) { machine.withLock { body(&$0) } }

        func reply(to call: HTTPRequest) async throws -> HTTPResponse {
            let reply = call.method == "PUT" ? write(HostMachine(json: try JSONValue(parsing: call.body))) : list
            if late.withLock({ $0.remove(call.method) }) != nil { try await delay.sleep(for: .seconds(20)) }
            return reply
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
    func waitsForItsTurn() async throws {
        let plane = StrictPlane()
        let link = try await link(of: try TestHost { try await plane.reply(to: $0) })
        plane.late.withLock { $0 = ["PUT"] }
        await withTaskGroup(of: Void.self) { group in
            await link.take(serving(at: "first:6443"))
            group.addTask { await link.deliverIfPossible() }
            #expect(await plane.delay.waitForSleepers(1))
            await link.take(serving(at: "last:6443"))
            group.addTask { await link.deliverIfPossible() }
            await withTaskGroup(of: Void.self) { cancelled in
                cancelled.addTask { await link.deliverIfPossible() }
                // Gives both tasks time to begin.
                for _ in 0..<1000 { await Task.yield() }
                cancelled.cancelAll()
            }
            plane.delay.pass(.seconds(20))
        }
        #expect(plane.endpoint == "last:6443")
    }

    @Test("A late answer to a list request does not replace a machine that a report has updated since")
    func ignoresLateList() async throws {
        let plane = StrictPlane()
        let host = try TestHost { try await plane.reply(to: $0) }
        let link = try await link(of: host)
        plane.late.withLock { $0 = ["GET"] }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { try? await link.follow { _ in } }
            #expect(await plane.delay.waitForSleepers(1))
            await link.take(serving(at: "first:6443"))
            await link.deliverIfPossible()
            plane.delay.pass(.seconds(20))
            #expect(await host.time.waitForSleepers(1))
            group.cancelAll()
        }
        await link.take(serving(at: "last:6443"))
        await link.deliverIfPossible()
        #expect(plane.endpoint == "last:6443")
    }

    @Test("A host that is not ready says why")
    func notReady() async throws {
        let plane = StrictPlane()
        let link = try await link(of: try TestHost { try await plane.reply(to: $0) })
        var observation = HostObservation()
        observation.health.network = .failing("no interface that is up has the address 192.0.2.11")
        await link.take(observation)
        await link.deliverIfPossible()
        #expect(plane.ready?.message == "network: no interface that is up has the address 192.0.2.11")
    }

    @Test("A host reports its usage of resources, and keeps the last report until it knows better")
    func resources() async throws {
        let plane = StrictPlane()
        plane.change { $0.json["status", "resources"] = ["cpu": 10, "disk": 90] }
        let link = try await link(of: try TestHost { try await plane.reply(to: $0) })
        #expect(plane.resources == ["cpu": 10, "disk": 90])
        await link.take(["disk": 80])
        await link.deliverIfPossible()
        #expect(plane.resources == ["cpu": 10, "disk": 80])
    }

    private static let healthyMember: JSONValue = [
        "id": "1a", "name": .string(TestHost.name), "learner": false, "leader": true, "healthy": true,
        "members": [["id": "1a", "name": .string(TestHost.name), "learner": false]],
    ]

    /// The member when it has no quorum or does not answer.
    private static var failingMember: JSONValue {
        var member = healthyMember
        member["leader"] = false
        member["healthy"] = false
        return member
    }

    @Test(
        "An etcd member is unhealthy once it has failed two checks in a row, whether or not it answers",
        arguments: [true, false])
    func failingEtcdMember(isSilent: Bool) async throws {
        let plane = StrictPlane()
        let link = try await link(of: try TestHost { try await plane.reply(to: $0) })
        func reported(after observation: HostObservation) async -> JSONValue? {
            await link.take(observation)
            await link.deliverIfPossible()
            return plane.etcd
        }
        let success = observation(of: Self.healthyMember, isHealthy: true)
        let failure = observation(of: isSilent ? nil : Self.failingMember, isHealthy: false)
        for _ in 0..<2 {
            #expect(await reported(after: success) == Self.healthyMember)
            #expect(await reported(after: failure) == Self.healthyMember, "one failed check changes nothing")
        }
        #expect(await reported(after: failure) == Self.failingMember)
        #expect(await reported(after: success) == Self.healthyMember)
    }

    @Test(
        "An etcd member that has not answered since the agent started is unhealthy, or gone if its host leaves",
        arguments: [true, false])
    func silentEtcdMemberAfterStart(isLeaving: Bool) async throws {
        let plane = StrictPlane()
        plane.change {
            $0.json["status", "etcd"] = Self.healthyMember
            if isLeaving { $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }
        }
        let link = try await link(of: try TestHost { try await plane.reply(to: $0) })
        #expect(plane.etcd == Self.healthyMember, "nothing has been checked yet")
        for _ in 0..<2 { await link.take(observation(of: nil, isHealthy: false)) }
        await link.deliverIfPossible()
        #expect(plane.etcd == (isLeaving ? nil : Self.failingMember))
    }

    private func observation(of etcd: JSONValue?, isHealthy: Bool) -> HostObservation {
        var observation = HostObservation()
        observation.hasEtcdMember = true
        observation.health.etcdMember = isHealthy ? .healthy : .failing("it does not answer")
        observation.etcd = etcd
        return observation
    }

    private func serving(at endpoint: String) -> HostObservation {
        var observation = HostObservation()
        observation.apiServer = APIServerAddress(endpoint: endpoint, authority: "")
        return observation
    }

    /// Returns a link that has found its machine.
    private func link(of host: TestHost) async throws -> MachineLink {
        let client = KubeClient(server: "https://hub", httpClient: host.httpClient, registry: .hub, userAgent: "test")
        let link = MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", planes: { [("hub", client)] },
            time: host.time, logger: host.logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await link.follow { _ in }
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
