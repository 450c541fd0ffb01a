import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@testable import ClusterControllers

@Suite("Bootstrap attempts")
struct BootstrapAttemptTests {
    private static let failure = Timestamp(seconds: 1_800_000_000)

    struct Row: Sendable {
        /// The number of the last attempt; `nil` if there was none.
        var last: Int?
        var phase: HostTaskStatus.Phase?
        var allowed: String?
        /// The time since the failure.
        var seconds = 0
        /// The expected number of the next or current attempt.
        var number: Int
        var isInProgress = false
        var delay: Int?
    }

    @Test(
        "A failed bootstrap is retried after a delay that doubles, or on request",
        arguments: [
            Row(number: 1), Row(allowed: "3", number: 3), Row(last: 1, number: 1, isInProgress: true),
            Row(last: 1, phase: .applying, number: 1, isInProgress: true),
            Row(last: 1, phase: .reverted, seconds: 10, number: 1, delay: 20),
            Row(last: 1, phase: .failed, seconds: 30, number: 2),
            Row(last: 3, phase: .refused, seconds: 30, number: 3, delay: 90),
            Row(last: 40, phase: .failed, seconds: 0, number: 40, delay: 900),
            Row(last: 2, phase: .failed, allowed: "3", seconds: 1, number: 3),
            Row(last: 2, phase: .failed, allowed: "2", seconds: 1, number: 2, delay: 59),
            Row(last: 1, phase: .failed, seconds: -86_400, number: 2),
            // A number that would overflow is ignored.
            Row(last: .max, phase: .failed, seconds: 30, number: 2), Row(allowed: String(Int.max), number: 1),
        ])
    func retriesWithBackoff(_ row: Row) {
        var host = HostMachine(namespace: "site", name: "edge-a")
        if let last = row.last {
            let id = "bootstrap-edge-1-1-0123456789-\(last)"
            host.task = HostTask(id: id, type: .bootstrap, epoch: 1, leaseTransitions: 0)
            host.taskStatus = row.phase.map { HostTaskStatus(id: id, phase: $0, since: Self.failure) }
        }
        if let allowed = row.allowed { host.annotations[Annotation.retry] = allowed }
        let attempt = BootstrapAttempt(of: host, now: Self.failure + .seconds(row.seconds))
        #expect(attempt.number == row.number)
        #expect(attempt.isInProgress == row.isInProgress)
        #expect(attempt.delay == row.delay.map { .seconds($0) })
    }

    @Test("A host whose clock is wrong by years is retried after the usual delay", arguments: [-10, 10])
    func backoffIgnoresWrongClock(years: Int) {
        let id = "bootstrap-edge-1-1-0123456789-1"
        var host = HostMachine(namespace: "site", name: "edge-a")
        host.attempt(HostTask(id: id, type: .bootstrap, epoch: 1, leaseTransitions: 0), now: Self.failure)
        let since = Self.failure + .seconds(years * 365 * 86_400)
        host.taskStatus = HostTaskStatus(id: id, phase: .failed, since: since)
        #expect(BootstrapAttempt(of: host, now: Self.failure + .seconds(10)).delay == .seconds(20))
        #expect(BootstrapAttempt(of: host, now: Self.failure + .seconds(30)).number == 2)
    }

    @Test("After the pivot, an Init task says that the cluster is already initialised")
    func marksClusterAsInitialized() throws {
        let world = TestWorld.running()
        for (name, isFirst) in [("edge-a", true), ("edge-b", false)] {
            var host = try #require(world.site.get(HostMachine.self, name))
            (host.running, host.task) = (nil, nil)
            var snapshot = world.site.snapshot
            snapshot.insert(Unstructured(host))
            let outcome = HostMachineReconciler(term: LeadershipTerm(transitions: 1))
                .reconcile(host.key, in: snapshot, now: world.now)
            guard case .update(let written)? = outcome.mutations.first else {
                Issue.record("\(name) gets no task: \(outcome.waits)")
                continue
            }
            let parameters = HostMachine(json: written.json).task?.parameters
            #expect((parameters?.isClusterInitialized == true) == isFirst, "\(name): \(parameters?.json ?? [:])")
        }
    }

    @Test("The remedy for a failed bootstrap says that the HostMachine is at the site")
    func remedyPointsToSite() throws {
        let world = TestWorld.running()
        var host = try #require(world.site.get(HostMachine.self, "edge-b"))
        let id = "bootstrap-edge-1-1-0123456789-1"
        host.running = nil
        host.task = HostTask(id: id, type: .bootstrap, epoch: 1, leaseTransitions: 0)
        host.taskStatus = HostTaskStatus(id: id, phase: .failed, since: world.now)
        var snapshot = world.site.snapshot
        snapshot.insert(Unstructured(host))
        let waits = HostMachineReconciler(term: LeadershipTerm(transitions: 1))
            .reconcile(host.key, in: snapshot, now: world.now).waits
        let end = "is set to 2 in the site's namespace site (`corbel cluster kubeconfig edge -n site`)"
        #expect(waits.first?.unblockedBy.hasSuffix(end) == true, "\(waits)")
    }
}
