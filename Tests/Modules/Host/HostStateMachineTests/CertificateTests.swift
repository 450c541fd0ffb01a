import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("Certificates that a host renews by itself")
struct CertificateTests {
    private func renewals(_ world: CrashWorld) -> Int { world.performed.count { $0.hasPrefix("renew") } }

    /// Returns a running host without a task, whose first certificate expires after `last`.
    private func idle(_ last: Duration) -> CrashWorld {
        var world = CrashWorld(.good, task: nil)
        world.certificateLifetime = last
        world.boot()
        return world
    }

    @Test("A host renews a certificate only if it has expired or is about to", arguments: [-1_000_000, 0, 599, 1200])
    func renewsOnlyNearExpiry(_ seconds: Int) {
        var world = idle(.seconds(seconds))
        world.run(rounds: 30) { _ in false }
        #expect(renewals(world) == (seconds < 600 ? 1 : 0))
        world.run(rounds: 120) { _ in false }
        #expect(renewals(world) == 1)
        #expect(world.reports.last?.certificates?.message == "")
    }

    @Test("A failed renewal is retried with backoff, and the host reports the reason")
    func retriesFailedRenewal() {
        var world = idle(.zero)
        world.failing["renew expiring"] = .init(failure: HostFailure(.commandFailed, "kubeadm ended with 1"), times: 3)
        world.run(rounds: 10) { _ in false }
        #expect(world.failing["renew expiring"]?.times == 2)
        #expect(world.reports.last?.certificates?.message == "kubeadm ended with 1")
        world.run(rounds: 200) { _ in false }
        #expect(renewals(world) == 1)
        #expect(world.reports.last?.certificates?.message == "")
    }

    @Test("A renewal is retried every few minutes while the site is unreachable")
    func retriesWhileSiteIsUnreachable() {
        var world = idle(.zero)
        world.failing["renew expiring"] = .init(
            failure: HostFailure(.unavailable, "the site is unreachable"), times: 10)
        world.run(rounds: 720) { _ in false }
        #expect(renewals(world) == 1)
    }

    @Test("A renewal without effect is retried with backoff")
    func backsOffIfExpiryIsUnchanged() {
        var world = idle(.zero)
        world.renewedLifetime = .zero
        world.run(rounds: 720) { _ in false }
        #expect((3...8).contains(renewals(world)))
        #expect(world.reports.last?.certificates?.message.contains("clock") == true)
    }

    @Test("A host that waits for its cluster to recover still renews certificates, and its task continues")
    func renewsDuringTask() {
        var world = CrashWorld(.clusterFails, task: CrashWorld.task())
        world.certificateLifetime = .seconds(86_400)
        world.boot()
        world.run { $0.booted == .b && $0.stateMachine.wantsHealth }
        world.certificateLifetime = .zero
        world.run(rounds: 5) { _ in false }
        #expect(renewals(world) == 1)
        #expect(world.stateMachine.record.current?.step == .validating)
    }

    @Test("A host without a cluster renews nothing")
    func renewsNothingWithoutCluster() {
        var world = CrashWorld(.good, task: nil)
        world.journal = HostJournal.encode([.committed(.a)])
        world.certificateLifetime = .zero
        world.boot()
        world.run(rounds: 30) { _ in false }
        #expect(renewals(world) == 0)
    }
}
