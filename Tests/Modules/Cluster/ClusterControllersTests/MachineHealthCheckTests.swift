import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// When a spare replaces a failed host. All times are in minutes before now.
@Suite struct MachineHealthCheckTests {
    struct Host: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let isReplaced: Bool
        /// When the host became able to join.
        var ready = 200
        /// When the node became unreachable; `nil` if it is reachable or does not exist.
        var unreachable: Int?
        /// When the controller observed the change, if its clock differs from the reporter's.
        var observed: Int?
        /// When the node lost its pod network; `nil` if it has one or does not exist.
        var withoutNetwork: Int?
        /// The task that the host has not finished yet.
        var task: HostTask.TaskType?
        /// When the host last started or finished a task.
        var taskChanged = 100
        var isMember = true
        var isInMaintenance = false
        /// When the current leader started; `nil` if that is long ago.
        var leaderStarted: Int?
        /// When the host's last maintenance ended; `nil` if it has had none.
        var maintenanceEnded: Int?

        init(_ description: String, isReplaced: Bool, _ change: (inout Host) -> Void) {
            testDescription = description
            self.isReplaced = isReplaced
            change(&self)
        }
    }

    private static let hosts = [
        Host("unreachable for four minutes", isReplaced: false) { $0.unreachable = 4 },
        Host("unreachable for six minutes", isReplaced: true) { $0.unreachable = 6 },
        Host("unreachable for a minute, but for an hour by a clock that is behind", isReplaced: false) {
            ($0.unreachable, $0.observed) = (61, 1)
        },
        Host("unreachable for six minutes, noticed by a clock that was ahead", isReplaced: true) {
            ($0.unreachable, $0.observed) = (6, -60)
        },
        Host("switched off for maintenance", isReplaced: false) { ($0.unreachable, $0.isInMaintenance) = (200, true) },
        Host("unreachable before its whole site lost power, which is just back", isReplaced: false) {
            ($0.unreachable, $0.leaderStarted) = (60, 2)
        },
        Host("unreachable since its whole site lost power", isReplaced: true) {
            ($0.unreachable, $0.leaderStarted) = (60, 6)
        },
        Host("joining for hours by a clock that has just been set", isReplaced: false) {
            ($0.ready, $0.task, $0.isMember, $0.leaderStarted) = (81, .bootstrap, false, 2)
        },
        Host("switched on as its maintenance ended", isReplaced: false) {
            ($0.unreachable, $0.maintenanceEnded) = (200, 2)
        },
        Host("unreachable since its maintenance", isReplaced: true) {
            ($0.unreachable, $0.maintenanceEnded) = (200, 6)
        },
        Host("rebooting for an update", isReplaced: false) {
            ($0.unreachable, $0.task, $0.taskChanged) = (7, .repave, 8)
        },
        Host("unhealthy on its new OS image", isReplaced: false) {
            ($0.unreachable, $0.task, $0.taskChanged) = (70, .repave, 71)
        },
        Host("lost during an update", isReplaced: true) {
            ($0.unreachable, $0.task, $0.taskChanged) = (81, .repave, 82)
        },
        Host("rolled back a minute ago", isReplaced: false) { ($0.unreachable, $0.taskChanged) = (30, 1) },
        Host("unreachable since it rolled back", isReplaced: true) { ($0.unreachable, $0.taskChanged) = (30, 6) },
        Host("lost while renewing certificates", isReplaced: true) {
            ($0.unreachable, $0.task, $0.taskChanged) = (6, .renewCertificates, 7)
        },
        Host("without a pod network for ten minutes", isReplaced: false) { $0.withoutNetwork = 10 },
        Host("without a pod network for longer than a boot takes", isReplaced: true) {
            $0.withoutNetwork = 81
        },
        Host("downloading its first image", isReplaced: false) {
            ($0.ready, $0.task, $0.isMember) = (30, .bootstrap, false)
        },
        Host("never a member", isReplaced: true) { ($0.ready, $0.task, $0.isMember) = (81, .bootstrap, false) },
        Host("registering its node again with every attempt to join", isReplaced: true) {
            ($0.ready, $0.unreachable, $0.task, $0.isMember) = (81, 6, .bootstrap, false)
        },
        Host("waiting for its turn", isReplaced: false) { $0.isMember = false },
    ]

    /// A cluster whose only worker is replaced when it fails.
    private static let watched: TestWorld = {
        var world = TestWorld.running(workers: ["w"])
        world.edit { $0.changePool(1) { $0["replaceFailedHosts"] = true } }
        world.run(rounds: 5)
        return world
    }()

    @Test("A host is replaced if it is dead, and not while it starts, is updated or waits", arguments: hosts)
    func replacesOnlyDeadHosts(host: Host) {
        var world = Self.watched
        let now = world.now
        let ago = { (minutes: Int) in now - .seconds(60 * minutes) }
        world.site.change(Machine.self, "edge-w") { machine in
            machine.json["metadata", "creationTimestamp"] = .string(ago(200).rfc3339)
            let isUpdating = host.task != nil && host.isMember
            for (type, holds, minutes) in [
                ("InfrastructureReady", true, host.ready), ("BootstrapConfigReady", true, 200),
                ("Updating", isUpdating, host.taskChanged),
            ] {
                machine.removeCondition(ConditionType(type))
                machine.set(Condition(ConditionType(type), .init(holds), reason: "Test"), now: ago(minutes))
            }
            if let minutes = host.maintenanceEnded {
                machine.set(Condition(.inMaintenance, .isFalse, reason: "Ended"), now: ago(minutes))
            }
        }
        world.site.change(HostMachine.self, "edge-w") { machine in
            let target = host.task == .renewCertificates ? nil : machine.running
            machine.task = host.task.map { HostTask(id: "x", type: $0, target: target, epoch: 2, leaseTransitions: 1) }
            if !host.isMember { machine.running = nil }
        }
        if host.isInMaintenance {
            world.site.change(EdgeCluster.self, "edge") { $0.hostsInMaintenance = ["w": ago(200)] }
        }
        let unhealthy = host.withoutNetwork.map { (Condition.noPodNetwork, $0) }
        let unreachable = host.unreachable.map { (Condition(.ready, .unknown, reason: "NodeStatusUnknown"), $0) }
        if let (condition, minutes) = unreachable ?? unhealthy {
            world.site.change(Node.self, "w") {
                $0.removeCondition(.ready)
                $0.set(condition, now: ago(minutes))
            }
            world.site.change(Machine.self, "edge-w") {
                $0.removeCondition(.nodeReady)
                $0.set(
                    Condition(.nodeReady, condition.status, reason: condition.reason),
                    now: ago(host.observed ?? minutes))
            }
        } else {
            world.site.remove(Node.key(name: "w"))
        }
        let check = MachineHealthCheck.key(namespace: "site", name: "edge-workers")
        var snapshot = world.site.snapshot
        snapshot.watchedSince = host.leaderStarted.map(ago)
        let outcome = MachineHealthCheckReconciler().reconcile(check, in: snapshot, now: now)
        let marked = outcome.mutations.contains { mutation in
            guard case .update(let object) = mutation else { return false }
            return object.key == Machine.key(namespace: "site", name: "edge-w")
                && object.annotation(Annotation.remediate) != nil
        }
        #expect(marked == host.isReplaced)
        #expect(world.site.snapshot[check] != nil)
    }

    @Test(
        "A clock that is set back by hours for a moment does not delay the replacement by hours",
        arguments: [(300, 300), (0, nil)] as [(Int, Int?)])
    func requeuesDespiteClockJump(timeout: Int, delay: Int?) {
        var world = Self.watched
        let now = world.now
        world.site.change(MachineHealthCheck.self, "edge-workers") {
            $0.json["spec", "checks", "unhealthyNodeConditions"] = [
                ["type": "Ready", "status": "Unknown", "timeoutSeconds": JSONValue(timeout)]
            ]
        }
        world.site.change(Node.self, "w") {
            $0.removeCondition(.ready)
            $0.set(Condition(.ready, .unknown, reason: "NodeStatusUnknown"), now: now + .seconds(7200))
        }
        let check = MachineHealthCheck.key(namespace: "site", name: "edge-workers")
        let outcome = MachineHealthCheckReconciler().reconcile(check, in: world.site.snapshot, now: now)
        #expect(outcome.requeueAfter == delay.map { .seconds($0) })
    }
}
