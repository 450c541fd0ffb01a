import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import Synchronization
import TestSupport
import Testing

@testable import HostAgent
@testable import SiteServices

@Suite("The handover of a site's leader", .timeLimit(.minutes(1)))
struct SiteHandoverTests {
    private let site = ScriptedSite(endpoint: "192.0.2.9")
    private let taken = "ip address replace 192.0.2.9/32 dev eth0"
    private let deleted = "ip address delete 192.0.2.9/32 dev eth0"

    private func makeHost(_ name: String, knowing servers: [String] = ["192.0.2.12:6443"]) throws -> TestHost {
        var files = TestHost.registeredFiles.mapValues { $0.replacing("host-1", with: name) }
        files[TestHost.adminKubeconfigPath] = TestHost.kubeconfig
        files["/var/lib/corbel/site.json"] = SiteAddress(endpoints: servers, caBundle: "pem").json.encodedText
        return try TestHost(files: files, commands: ScriptedSite.commands()) { [site] in try await site.response(to: $0)
        }
    }

    /// Runs `body` once the host leads and has the address. `body` may start more tasks, which end with it.
    private func whileLeading(
        _ host: TestHost, _ body: (inout ThrowingTaskGroup<Void, any Error>) async throws -> Void
    ) async throws {
        let leader = try await host.leader()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await host.run(leader.components) }
            try await until { site.lease.annotations[EndpointController.termAnnotation] != nil }
            try await body(&group)
            group.cancelAll()
        }
    }

    /// Returns once the host has released the lease and sleeps between two checks for a successor.
    private func untilWaitingForSuccessor(_ host: TestHost) async throws {
        try await until { site.lease.holder != "host-1" }
        // The first three reads precede acquiring the lease, taking the address, and releasing the lease.
        try await until { host.httpClient.calls.count { $0.url.contains("/leases/") && $0.method == "GET" } >= 4 }
        // The others are two more checks, the handover's timeout, the lease monitor, and the pause before an election.
        try #require(await host.time.waitForSleepers(6))
    }

    @Test("A leader serves the address until its successor has it, and only then reboots")
    func makesBeforeBreaking() async throws {
        let (old, new) = (try makeHost("host-1"), try makeHost("host-2"))
        let successor = try await new.leader()
        let power = HandoverPower(machine: old.power, handover: old.handover)
        try await whileLeading(old) { group in
            let gate = Signal()
            site.patchGate.withLock { $0 = gate }
            group.addTask { try await new.run(successor.components) }
            try await until { new.httpClient.calls.contains { $0.url.contains("watch=true") } }
            group.addTask { try await power.reboot() }
            // No time passes on the successor.
            try await until { new.addressChanges == [taken] }
            try await untilWaitingForSuccessor(old)
            #expect(site.lease.holder == "host-2")
            #expect(old.addressChanges == [taken] && old.balancer.listeners.count == 1)
            #expect(try await power.bootID() == "boot-1")
            gate.send()
            try await until { site.lease.annotations[EndpointController.termAnnotation] == "\(site.lease.transitions)" }
            old.time.pass(.milliseconds(100))
            try await until { try await power.bootID() == "boot-2" }
            #expect(old.addressChanges == [taken, deleted])
        }
    }

    @Test("A leader whose certificate is renewed keeps its lease with the new one")
    func followsRenewal() async throws {
        var host = try makeHost("host-1")
        let client = ScriptedHTTPClient { [site] in try await site.response(to: $0) }
        host.clients[[4]] = client
        try await whileLeading(host) { _ in
            let renewed = TestHost.kubeconfig.replacing(Base64.encode([2]), with: Base64.encode([4]))
            try await host.files.writeDurably(TestHost.adminKubeconfigPath, Array(renewed.utf8), mode: 0o600)
            try await host.passTime { client.calls.contains { $0.method == "PUT" && $0.url.contains("/leases/") } }
        }
    }

    @Test("Without a successor, a leader goes down after four seconds, and stays out of the election meanwhile")
    func timesOutWithoutSuccessor() async throws {
        let host = try makeHost("host-1")
        let power = HandoverPower(machine: host.power, handover: host.handover)
        try await whileLeading(host) { group in
            group.addTask { try await power.reboot() }
            try await untilWaitingForSuccessor(host)
            host.time.pass(.seconds(4))
            try await group.next()
            #expect(host.addressChanges == [taken, deleted])
            let rebooted = host.time.uptime
            try await host.passTime { site.lease.holder == "host-1" }
            #expect(host.time.uptime - rebooted >= SiteHandover.shutdownTimeout)
        }
    }

    @Test("A host whose reboot fails takes part in the election again")
    func rejoinsElectionAfterFailedReboot() async throws {
        let host = try makeHost("host-1")
        await #expect(throws: EffectError.self) {
            try await host.handover.shutDown { throw EffectError(.ioError, "cannot reboot") }
        }
        #expect(host.leadership.enterElection(at: host.time.uptime) != nil)
    }

    @Test("The only control-plane host reboots at once, and keeps the address until it is down")
    func onlyHostRebootsAtOnce() async throws {
        let host = try makeHost("host-1", knowing: ["\(TestHost.address):6443"])
        try await whileLeading(host) { _ in
            try await HandoverPower(machine: host.power, handover: host.handover).reboot()
            #expect(site.lease.holder == "host-1" && host.addressChanges == [taken])
        }
    }

    private static let state = HostState(
        revision: "r2", osVersion: "1", osImage: "", osDigest: "", kubernetesVersion: "")

    @Test(
        "A host is out of the election while it leaves the control plane, and only then",
        arguments: [
            (HostAction.Operation.resetHost, true), (.removeDatastoreMember("a1", of: "host-1"), true),
            (.removeDatastoreMember("a2", of: "host-2"), false), (.confirmQuorum, false),
        ])
    func withdrawsOnlyWhenNeeded(operation: HostAction.Operation, withdraws: Bool) async throws {
        let host = try makeHost("host-1")
        let leadership = host.leadership
        #expect(try await host.handover.perform(operation) { leadership.isWithdrawn } == withdraws)
        #expect(leadership.enterElection(at: host.time.uptime) != nil)
    }

    @Test("A leader gives up the address before it upgrades Kubernetes, and takes it back if nobody else does")
    func handsOverBeforeUpgrade() async throws {
        let host = try makeHost("host-1")
        let handover = host.handover
        let upgrade = HostAction.Operation.runSteps(.upgradeKubernetes(from: Self.state, to: Self.state))
        try await whileLeading(host) { group in
            group.addTask { try await handover.perform(upgrade) { await Signal().wait() } }
            try await untilWaitingForSuccessor(host)
            host.time.pass(EndpointPolicy.successorTimeout)
            try await until { host.addressChanges.starts(with: [taken, deleted]) }
            try await host.passTime { host.addressChanges.starts(with: [taken, deleted, taken]) }
        }
    }

    @Test("New connections go to another API server while the host's own may restart")
    func prefersOtherServersDuringRestart() async throws {
        let handover = try makeHost("host-1").handover
        let during = try await handover.perform(.renewCertificates(Self.state, within: nil)) {
            await handover.directory.backends()
        }
        #expect(during.map(\.host) == ["192.0.2.12", TestHost.address])
        #expect(await handover.directory.backends().map(\.host) == [TestHost.address, "192.0.2.12"])
    }

    @Test("An agent that is stopped releases the lease, and its balancer runs until it has handed over")
    func handsOverOnShutdown() async throws {
        let host = try makeHost("host-1")
        var effects = host.effects
        effects.random = Half()
        let agent = Agent(host.configuration, effects: effects, logger: host.logger)
        let ending = Signal()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await agent.run(until: ending) }
            try await until { site.lease.annotations[EndpointController.termAnnotation] != nil }
            try await until { host.balancer.listeners.count == 3 }
            ending.send()
            try await until { site.lease.holder.isEmpty }
            #expect(host.balancer.listeners.count == 3 && host.addressChanges == [taken])
            try await host.passTime { host.balancer.listeners.isEmpty }
            try await group.waitForAll()
        }
    }
}
