import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("A system for a host without a cluster, and the hub during a trial")
struct StandaloneTests {
    private static let down = HealthSignal.failing("down")

    /// Returns a host without Kubernetes that has seen a high fencing token, and has a standalone task.
    private static func spare(_ behaviour: CrashWorld.Behaviour = .good) -> CrashWorld {
        var task = CrashWorld.task(id: "system", parameters: TaskParameters { $0.isStandalone = true })
        task.target?.revision = ""
        task.target?.kubernetesVersion = ""
        task.epoch = 0
        var world = CrashWorld(behaviour, task: nil)
        (world.standaloneTask, world.hasDatastoreMember) = (task, false)
        world.journal = HostJournal.encode([.committed(.a), .fencingToken(FencingToken(epoch: 1))])
        world.changeHealth = { _, report in
            report = HealthReport(network: .healthy, agent: .healthy, nodeService: Self.down)
            report.hub = .healthy
        }
        return world
    }

    /// Returns a host that reached the hub, and has just rebooted for `task`.
    private static func rebooted(for task: HostTask) -> CrashWorld {
        var world = CrashWorld(.good, task: task)
        world.spec.task?.gate = .prepare
        world.changeHealth = { _, report in report.hub = .healthy }
        _ = run(&world, rounds: 3)
        world.spec.task?.gate = .proceed
        world.feed(.specChanged(world.spec))
        world.run { $0.boots == 2 }
        return world
    }

    @Test("The host commits a system without Kubernetes, wherever the power is cut")
    func commitsWithoutKubernetes() {
        var plain = Self.spare()
        #expect(run(&plain)?.phase == .done)
        #expect(plain.performed.contains("commit") && !plain.performed.contains { $0.hasPrefix("configure") })
        #expect(plain.stateMachine.record.running == nil && plain.stateMachine.record.fencingToken.epoch == 1)
        for action in 1...plain.actions {
            var world = Self.spare()
            world.cuts = [.init(action: action, kind: .during)]
            #expect(run(&world)?.phase == .done && world.blocks.current?.committed == .b, "action \(action)")
        }
    }

    @Test("An image that has failed is installed again only on request")
    func retriesOnRequest() {
        var world = Self.spare(.panics)
        #expect(run(&world)?.message.contains("did not boot") == true && world.booted == .a)
        world.behaviours[CrashWorld.newDigest] = .good
        world.standaloneTask?.id = "again"
        #expect(run(&world)?.reason == .imageFailedBefore)
        world.standaloneTask?.id = "requested"
        world.standaloneTask?.parameters.retriesFailedImage = true
        #expect(run(&world)?.phase == .done)
    }

    @Test(
        "A cluster's task replaces a standalone one before its reboot, and follows it after", arguments: [false, true])
    func yieldsToCluster(hasRebooted: Bool) {
        var world = Self.spare()
        world.boot()
        world.run { hasRebooted ? $0.booted == .b : $0.status?.phase == .prepared }
        world.changeHealth = { _, report in report.hub = .healthy }
        world.assign(HostSpec(task: CrashWorld.task(.bootstrap)))
        #expect(world.status?.id == "t1" && world.status?.phase == .done)
        let finished = world.stateMachine.record.finished.first { $0.id == "system" }
        #expect(hasRebooted ? finished?.phase == .done : finished?.reason == .superseded)
    }

    @Test("A member ignores a standalone task, and accepts the next one after its reset")
    func waitsForReset() {
        var world = Self.spare()
        world.journal = HostJournal.encode([.running(CrashWorld.old), .committed(.a)])
        _ = run(&world, rounds: 20)
        #expect(!world.performed.contains("downloadImage"))
        // The hub is unreachable, so it can neither withdraw its task nor repeat it after the reboot.
        let task = world.standaloneTask.take()
        world.assign(HostSpec(task: CrashWorld.task(.reset)))
        #expect(world.status?.type == .reset && world.status?.phase == .done)
        (world.spec, world.standaloneTask) = (HostSpec(), task)
        world.feed(.standaloneSpecChanged(HostSpec(task: task)))
        world.run()
        #expect(world.status?.id == "system" && world.status?.phase == .done)
        #expect(world.performed.count { $0 == "resetHost" } == 1)
    }

    @Test("A task that the hub withdraws before the reboot is dropped")
    func dropsWithdrawnTask() {
        var world = Self.spare()
        world.boot()
        world.run { $0.status?.phase == .prepared }
        world.feed(.standaloneSpecChanged(HostSpec()))
        world.run()
        #expect(world.status?.reason == .superseded && world.bootsOfNew == 0)
    }

    @Test(
        "A system that loses the hub fails if a neighbour or the previous OS image reaches it",
        arguments: [
            (true, true, HostTaskStatus.Reason.notHealthy), (true, false, nil), (true, nil, .hubUnreachable),
            (false, true, nil),
        ] as [(Bool, Bool?, HostTaskStatus.Reason?)])
    func blamesImageOnEvidence(previousReaches: Bool, neighbourReaches: Bool?, reason: HostTaskStatus.Reason?) {
        var world = CrashWorld(.good)
        world.spec.task?.gate = .prepare
        world.changeHealth = { isNew, report in
            report.hub = previousReaches && !isNew ? .healthy : Self.down
            report.neighbourReachesHub = neighbourReaches
        }
        _ = run(&world, rounds: 3)
        world.assign(HostSpec(task: CrashWorld.task()))
        #expect(world.status?.phase == (reason == nil ? .done : .reverted) && world.status?.reason == reason)
        #expect(world.reports.last?.failedImages.isEmpty == (reason == nil))
    }

    @Test("After an outage of the hub, a spare tries the image again")
    func retriesAfterOutage() {
        var world = Self.spare()
        let reachable = world.changeHealth
        world.boot()
        world.run { $0.booted == .b }
        world.changeHealth = { _, report in report.hub = Self.down }
        world.run(rounds: 200)
        #expect(world.booted == .a && world.bootsOfNew == 1 && world.status?.phase == .prepared)
        world.changeHealth = reachable
        world.run()
        #expect(world.status?.phase == .done && world.reports.allSatisfy(\.failedImages.isEmpty))
    }

    @Test("A host that cannot join because its new OS image has no network returns to its previous one")
    func rollsBackJoinWithoutNetwork() {
        var world = Self.spare()
        world.spec.task = CrashWorld.task(.bootstrap, parameters: TaskParameters { $0.mode = .join })
        world.failing["bootstrap"] = .init(failure: HostFailure(.unavailable, "no join material"))
        world.changeHealth = { isNew, report in
            report = HealthReport(network: isNew ? Self.down : .healthy, agent: .healthy)
        }
        #expect(run(&world)?.message == "not healthy in time: network: down" && world.booted == .a)
    }

    @Test("A host whose cluster's stages cut it off is reset, and reboots without them")
    func rollsBackJoinThatStagesCutOff() {
        var world = Self.spare()
        var task = CrashWorld.task(.bootstrap, parameters: TaskParameters { $0.mode = .join })
        task.target = CrashWorld.old
        task.gate = .prepare
        world.standaloneTask = nil
        world.spec.task = task
        world.joinsAfterReboot = true
        _ = run(&world, rounds: 3)
        world.spec.task?.gate = .proceed
        world.feed(.specChanged(world.spec))
        let reachable = world.changeHealth
        world.run { $0.boots == 2 }
        world.failing["bootstrap"] = .init(failure: HostFailure(.unavailable, "no join material"))
        world.changeHealth = { _, report in
            report = HealthReport(network: .healthy, agent: .healthy)
            report.hub = Self.down
            report.hasNewStages = true
        }
        world.run { $0.boots == 3 }
        world.changeHealth = reachable
        world.run()
        #expect(world.status?.phase == .reverted && world.status?.reason == .hubUnreachable)
        #expect(world.status?.cause == .host)
        #expect(world.performed.filter { $0 == "resetHost" || $0 == "reboot" }.suffix(2) == ["resetHost", "reboot"])
        #expect(world.reports.allSatisfy { $0.failedImages.isEmpty })
    }

    @Test(
        "A reboot that loses the hub is rolled back if it has new stages, unless the neighbours have lost it too",
        arguments: [(true, true, .notHealthy), (true, false, nil), (true, nil, .hubUnreachable), (false, nil, nil)]
            as [(Bool, Bool?, HostTaskStatus.Reason?)])
    func rollsBackStagesWithoutHub(hasNewStages: Bool, neighbourReaches: Bool?, reason: HostTaskStatus.Reason?) {
        var task = CrashWorld.task(.reboot)
        task.target = CrashWorld.old
        task.target?.revision = "r2"
        var world = Self.rebooted(for: task)
        let reachable = world.changeHealth
        world.changeHealth = { _, report in
            report.hub = Self.down
            report.hasNewStages = hasNewStages
            report.neighbourReachesHub = neighbourReaches
        }
        world.run { $0.boots == 3 || $0.hasEnded }
        world.changeHealth = reachable
        world.run()
        #expect(world.status?.phase == (reason == nil ? .done : .reverted) && world.status?.reason == reason)
        #expect(world.configured == (reason == nil ? "r2" : "r1"))
        #expect(world.reports.allSatisfy { $0.failedImages.isEmpty })
    }

    @Test(
        "A host that starts slowly after its rollback, and then reaches the hub, does not repeat the task",
        arguments: [HostTask.TaskType.reboot, .repave])
    func endsRollbackAfterSlowStart(type: HostTask.TaskType) {
        var task = CrashWorld.task(type)
        if type == .reboot { task.target?.osDigest = CrashWorld.old.osDigest }
        var world = Self.rebooted(for: task)
        let reachable = world.changeHealth
        world.changeHealth = { _, report in
            report.hub = Self.down
            report.hasNewStages = true
        }
        world.run { $0.boots == 3 }
        world.changeHealth = { _, report in
            report.hub = Self.down
            report.nodeService = Self.down
        }
        world.run { $0.uptime > .seconds(100) }
        world.changeHealth = reachable
        world.run()
        #expect(world.status?.phase == .reverted && world.status?.cause == .host && world.boots == 3)
    }
}
