import Alerts
import ControlLoop
import CorbelAPI
import Testing

@Suite struct AlertReconcilerTests {
    /// A running cluster, and the log that the reconciler writes for it.
    private struct World {
        var cluster = EdgeCluster(namespace: "north", name: "shop")
        var others: [Unstructured] = []
        var log: AlertLog?
        var now = Timestamp(seconds: 1_800_000_000)
        var requeue: Duration?

        init() { cluster.phase = .running }

        var sent: [String] {
            (log?.notifications ?? []).map { "\($0.name) \($0.state.rawValue) \($0.severity.rawValue)" }
        }

        /// Reports a finding or none, and lets time pass. Reconciles at the start and at the end.
        mutating func report(_ reason: HealthStatus.Reason?, _ level: HealthStatus.Level = .yellow, for seconds: Int) {
            let findings = reason.map { [HealthStatus.Finding(level: level, reason: $0, message: "the\ncause")] }
            cluster.health = HealthStatus(level: level, findings: findings ?? [])
            if reason == .siteUnreachable { cluster.reportedHealth = HealthStatus(level: .green, findings: []) }
            settle()
            now = now + .seconds(seconds)
            settle()
        }

        mutating func settle() {
            for _ in 1...3 {
                var objects = others + [Unstructured(cluster)]
                if let log { objects.append(Unstructured(log)) }
                let outcome = AlertReconciler().reconcile(cluster.key, in: Snapshot(objects), now: now)
                requeue = outcome.requeueAfter
                switch outcome.mutations.first {
                case .create(let object)?, .updateStatus(let object)?: log = AlertLog(object)
                case .delete?: log = nil
                default: return
                }
            }
            Issue.record("the reconciler keeps writing")
        }
    }

    private static let alerts: [(HealthStatus.Reason, String)] = [
        (.hostUnreachable, "NodeHeartbeat"), (.crashLoopBackOff, "PodStatus"), (.profileDrift, "ProfileDrift"),
        (.datastoreMemberUnhealthy, "Datastore"), (.resourceThreshold, "ResourceUsage"),
        (.restoreDrillFailed, "RestoreDrillFailed"), (.certificateExpired, "CertificateExpired"),
    ]

    @Test("Each stop of a fleet rollout is announced once, by the first of its clusters", arguments: [true, false])
    func announcesRollout(isFirst: Bool) {
        var world = World()
        var rollout = FleetRollout(namespace: "north", name: "spring")
        rollout.namedUpdates = [isFirst ? "deleted-1-2-b" : "kiosk-1-2-b", "shop-1-2-b"]
        for phase in [FleetRollout.Phase.progressing, .halted, .halted, .progressing, .halted, .paused] {
            rollout.phase = phase
            world.others = [Unstructured(rollout), Unstructured(EdgeCluster(namespace: "north", name: "kiosk"))]
            world.settle()
        }
        let names = (world.log?.notifications ?? []).map { $0.name }
        #expect(names == (isFirst ? ["FleetRolloutHalted", "FleetRolloutHalted", "FleetRolloutPaused"] : []))
    }

    @Test("A lasting problem fires once with its cause, and is resolved once", arguments: alerts)
    func firesAndResolves(reason: HealthStatus.Reason, name: String) {
        var world = World()
        world.report(reason, for: 299)
        #expect(world.sent.isEmpty && world.requeue == .seconds(1))
        world.report(reason, for: 1000)
        #expect(world.log?.notifications.last?.message == "the cause")
        world.report(nil, for: 60)
        #expect(world.sent == ["\(name) Firing Warning", "\(name) Resolved Warning"])
        #expect(world.log?.alerts == [])
    }

    @Test("A problem that comes and goes fires once, and again only when it becomes critical")
    func toleratesFlapping() {
        var world = World()
        for level in [HealthStatus.Level.yellow, .yellow, .yellow, .red, .yellow, .red] {
            world.report(.resourceThreshold, level, for: 150)
            world.report(nil, for: 30)
        }
        #expect(world.sent == ["ResourceUsage Firing Warning", "ResourceUsage Firing Critical"])
    }

    @Test("An unreachable site resolves nothing, and a deleted cluster resolves everything")
    func keepsAlertsOfUnreachableSite() {
        var world = World()
        world.report(.crashLoopBackOff, for: 300)
        world.report(.siteUnreachable, .unknown, for: 300)
        #expect(world.sent == ["PodStatus Firing Warning", "SiteUnreachable Firing Critical"])
        world.cluster.json["metadata", "deletionTimestamp"] = .string(world.now.rfc3339)
        world.report(nil, for: 1)
        #expect(world.sent.suffix(2) == ["PodStatus Resolved Warning", "SiteUnreachable Resolved Critical"])
        world.report(nil, for: 86400)
        #expect(world.log == nil)
    }

    @Test("A restart of the hub raises no alert before the heartbeats are overdue")
    func awaitsHeartbeats() {
        var world = World()
        world.cluster.members = ["a"]
        var host = EdgeHost(namespace: "north", name: "a")
        for (status, count) in [(Condition.Status.unknown, 0), (.isFalse, 1)] {
            host.set(Condition(.reachable, status, reason: .noHeartbeatSinceStart, message: ""), now: world.now)
            world.others = [Unstructured(host)]
            world.report(.siteUnreachable, .unknown, for: 300)
            #expect(world.sent.count == count)
        }
    }

    @Test("A site that has lost its quorum raises an alert without a report")
    func noticesLostControlPlane() {
        var world = World()
        world.cluster.owner = .site
        world.cluster.members = ["a", "b", "c"]
        world.cluster.controlPlaneMembers = ["a", "b", "c"]
        for name in ["a", "b"] {
            var host = EdgeHost(namespace: "north", name: name)
            host.consumerCluster = "shop"
            host.set(Condition(.reachable, .isFalse, reason: .notReady), now: world.now)
            world.others.append(Unstructured(host))
        }
        world.report(nil, .green, for: 300)
        #expect(world.sent == ["NodeHeartbeat Firing Critical"])
    }

    @Test("A cluster's settings shorten the wait for an alert, or disable it", arguments: [false, true])
    func appliesOverrides(isDisabled: Bool) {
        var world = World()
        let settings = HealthPolicy.Override {
            $0.name = "PodStatus"
            $0.alertAfter = .seconds(10)
            $0.isDisabled = isDisabled
        }
        world.cluster.healthPolicy = HealthPolicy { $0.overrides = [settings] }
        world.report(.crashLoopBackOff, for: 10)
        #expect(world.sent.isEmpty == isDisabled)
    }

    @Test("Each phase of an update is announced once")
    func announcesUpdates() {
        var (world, update) = (World(), ClusterUpdate(namespace: "north", name: "shop-1-2-abc"))
        for phase in [ClusterUpdate.Phase.pendingApproval, .progressing, .halted, .halted, .completed, .completed] {
            update.phase = phase
            world.others = [Unstructured(update)]
            world.cluster.openUpdates = update.isFinal ? [] : [update.name]
            world.settle()
        }
        let events = ["PendingApproval Event Info", "Progressing Event Info", "Halted Event Warning"]
        #expect(world.sent == (events + ["Completed Event Info"]).map { "Update" + $0 })
        #expect(world.log?.announcedUpdates == [:])
    }

    @Test("A wait that outlasts its deadline fires, also during provisioning")
    func firesForOverdueWait() {
        var world = World()
        world.cluster.phase = .provisioning
        let deadline = world.now + .seconds(3600)
        world.cluster.waits = [RecordedWait { $0.deadline = deadline }]
        world.report(nil, for: 3599)
        #expect(world.sent.isEmpty && world.requeue == .seconds(1))
        for seconds in [1, 300] { world.report(nil, for: seconds) }
        world.cluster.waits = []
        world.report(nil, for: 60)
        #expect(world.sent == ["WaitOverdue Firing Warning", "WaitOverdue Resolved Warning"])
    }

    @Test("A site that is shut down raises an alert only when it is overdue, or does not start")
    func awaitsReturn() throws {
        var world = World()
        world.cluster.shutdown = try SiteShutdown(timeout: .seconds(60), backIn: .seconds(7200), now: world.now)
        var broken = world
        world.report(.siteUnreachable, .unknown, for: 3600)
        #expect(world.sent == [] && world.requeue == .seconds(3600))
        for _ in 1...2 { world.report(.siteUnreachable, .unknown, for: 3600) }
        broken.report(.kubernetesDown, .red, for: 30)
        #expect(broken.requeue == .seconds(30) + Defaults.heartbeatTimeout, "K3s stops before its hosts do")
        for _ in 1...2 { broken.report(.kubernetesDown, .red, for: 3600) }
        #expect(world.sent.count == 1 && broken.sent.count == 1)
    }

    @Test("A host in maintenance raises no alert, but its neighbour does", arguments: ["a", "b"])
    func excusesMaintenance(host: String) {
        var world = World()
        world.cluster.hostsInMaintenance = ["a": world.now]
        let finding = HealthStatus.Finding(level: .yellow, reason: .hostUnreachable, message: "off").about(host: host)
        world.cluster.health = HealthStatus(level: .yellow, findings: [finding])
        var wait = RecordedWait(
            reason: .nodeNotReady, message: "off", on: Node.key(name: host).description, unblockedBy: "on")
        wait.deadline = world.now
        world.cluster.waits = [wait]
        world.settle()
        #expect(world.log?.alerts.count ?? 0 == (host == "a" ? 0 : 2))
    }
}
