import CorbelAPI
import PKI
import ResourceClient
import TestSupport
import Testing

@testable import APIServer
@testable import HostRegistration

@Suite("Limits on the writes of a host")
struct HostWriteTests {
    private let time = ManualClock()

    /// Returns a write of slightly more than `bytes` to the status of an object.
    private func write<Kind: TypedResource>(
        _: Kind.Type, _ bytes: Int, by user: UserInfo = HostIdentity(namespace: "a", name: "h").user(uid: "u")
    ) -> AdmissionRequest {
        var object = Kind(namespace: "a", name: "h")
        object.json["status"] = ["message": .string(String(repeating: "x", count: bytes))]
        return AdmissionRequest(
            object: Unstructured(object), old: nil, subresource: "status", user: user, now: time.now,
            definition: Kind.definition)
    }

    @Test("A host's own status is limited in size, and its site's status is not")
    func limitsStatusSize() throws {
        let admission = HostWriteAdmission(budget: HostWriteBudget(time: time))
        _ = try admission.admit(write(EdgeHost.self, 15_000))
        _ = try admission.admit(write(HostMachine.self, 60_000))
        _ = try admission.admit(write(EdgeCluster.self, 1_400_000))
        _ = try admission.admit(write(EdgeHost.self, 70_000, by: UserInfo(name: "ada", groups: [])))
        for request in [write(EdgeHost.self, 17_000), write(HostMachine.self, 70_000)] {
            let error = #expect(throws: StatusError.self) { _ = try admission.admit(request) }
            #expect(error?.reason == .requestEntityTooLarge)
        }
    }

    @Test(
        "A host cannot change the status fields that the hub writes",
        arguments: [
            "registrationToken", "certificateExpires", "publicKeyDigest", "lastHeartbeatTime", "assignedTask",
            "observedRetries", "site",
        ])
    func protectsHubFields(field: String) throws {
        let admission = HostWriteAdmission(budget: HostWriteBudget(time: time))
        var request = write(EdgeHost.self, 1)
        request.object.json["status", field] = "other"
        #expect(try admission.admit(request).json["status", field] == nil)
        request.old = request.object
        request.object.json["status", field] = nil
        #expect(try admission.admit(request).json["status", field] == "other")
    }

    @Test("A host cannot add, change or remove its Reachable condition")
    func protectsReachableCondition() throws {
        let admission = HostWriteAdmission(budget: HostWriteBudget(time: time))
        var omitted = write(EdgeHost.self, 1)
        var forged = omitted
        forged.object.set(Condition(.reachable, .isTrue, reason: .heartbeatReceived), now: time.now)
        #expect(try admission.admit(forged).condition(.reachable) == nil)

        var stored = omitted.object
        stored.set(Condition(.reachable, .isFalse, reason: .heartbeatMissing), now: time.now)
        forged.old = stored
        omitted.old = stored
        #expect(try admission.admit(forged).conditions == stored.conditions)
        #expect(try admission.admit(omitted).conditions == stored.conditions)
    }

    @Test("A host that writes too much is throttled, and others are not")
    func throttlesEachHost() throws {
        let admission = HostWriteAdmission(budget: HostWriteBudget(time: time))
        let flood = write(EdgeCluster.self, 1 << 20)
        var rejection: StatusError?
        var count = 0
        while rejection == nil, count < 100 {
            do {
                _ = try admission.admit(flood)
                count += 1
            } catch let error as StatusError {
                rejection = error
            }
        }
        #expect(count == 15 && rejection?.reason == .tooManyRequests)
        let other = HostIdentity(namespace: "a", name: "i").user(uid: "u")
        _ = try admission.admit(write(EdgeCluster.self, 1 << 20, by: other))
        time.pass(try #require(rejection?.retryAfter) + .milliseconds(1))
        _ = try admission.admit(flood)
        #expect(throws: StatusError.self) { _ = try admission.admit(flood) }
    }

    @Test("Repeated registrations count towards the write limit of a host")
    func countsRegistrations() async throws {
        let hub = try await InMemoryHub()
        var host = EdgeHost(namespace: "default", name: "h1")
        host.json["spec", "consumerRef"] = ["name": .string(String(repeating: "x", count: 1 << 18))]
        _ = try await hub.client.create(host, by: "test")
        let (key, token) = (PrivateKey(), try await hub.token(["hostNames": ["h1"]]))
        var statuses: Set<Int> = []
        for round in 0..<80 {
            let changes: JSONValue = ["address": .string("192.0.2.\(round)")]
            statuses.insert(try await hub.register("h1", key, token: token, changes).status)
        }
        #expect(statuses == [201, 429])
    }

    /// Returns an EdgeHost of slightly more than that many megabytes.
    private func largeHost(_ name: String, token: String, cluster: String? = nil, megabytes: Int = 1) -> EdgeHost {
        var host = EdgeHost(namespace: "default", name: name)
        host.json["metadata", "annotations"] = ["note": .string(String(repeating: "x", count: megabytes << 20))]
        host.json["status", "registrationToken"] = .string(token)
        host.consumerCluster = cluster
        return host
    }

    @Test("The hosts of a registration token share one limit until a cluster claims them")
    func sharesLimitPerToken() throws {
        let budget = HostWriteBudget(time: time)
        for number in 1...15 { try budget.spend(on: largeHost("h\(number)", token: "t")) }
        #expect(throws: StatusError.self) { try budget.spend(on: largeHost("h16", token: "t")) }
        try budget.spend(on: largeHost("h16", token: "t", cluster: "shop"))
        try budget.spend(on: largeHost("h16", token: "u"))
    }

    @Test("A throttled registration creates nothing, and does not use up the token")
    func throttledRegistrationHasNoEffect() async throws {
        var hub = try await InMemoryHub()
        let budget = HostWriteBudget(time: hub.clock)
        hub.handler = RegistrationHandler(
            client: hub.client, ca: hub.ca, time: hub.clock, random: hub.random,
            monitor: hub.monitor, budget: budget, revisionKey: try hub.signer.verifier.pem,
            sessions: hub.sessions, authorizer: hub.hosts, keys: hub.keys)
        let token = try await hub.token(in: "default", ["maxUses": 1])
        try budget.spend(on: largeHost("other", token: String(token.prefix { $0 != "." }), megabytes: 16))
        #expect(try await hub.register("h1", PrivateKey(), token: token).status == 429)
        #expect(try await hub.client.list(EdgeHost.self).isEmpty)
        hub.clock.pass(.seconds(1))
        #expect(try await hub.register("h1", PrivateKey(), token: token).status == 201)
    }
}
