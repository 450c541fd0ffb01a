import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("Tasks that a host accepts, refuses or replaces")
struct TaskAcceptanceTests {
    @Test("A prepared task waits until its gate opens")
    func waitsForGate() {
        var task = CrashWorld.task()
        task.gate = .prepare
        var world = CrashWorld(.good, task: task)
        world.boot()
        world.run(rounds: 50)
        #expect(world.status?.phase == .prepared && world.status?.reason == .waitingForGate)
        #expect(!world.performed.contains("reboot"))
        world.spec.task?.gate = .proceed
        world.boot()
        world.run()
        #expect(world.status?.phase == .done)
        #expect(world.performed.filter { $0.hasPrefix("writeSlot") }.count == 1)
    }

    @Test(
        "The tasks of a restore name it in their actions",
        arguments: [(HostTask.TaskType.reset, "resetHost for r-1"), (.bootstrap, "restore r-1")])
    func passesOnRestore(type: HostTask.TaskType, action: String) {
        let parameters = TaskParameters { $0.restore = "r-1" }
        var world = CrashWorld(.good, task: CrashWorld.task(type, parameters: parameters))
        if type == .bootstrap { (world.journal, world.hasDatastoreMember) = ([], false) }
        _ = run(&world)
        #expect(world.performed.contains(action), "\(world.performed)")
    }

    @Test("A task with an older fencing token is refused and cannot open a gate")
    func refusesStaleFencingToken() {
        var world = CrashWorld(.good, task: CrashWorld.task(.reloadConfiguration, id: "t0"))
        world.spec.task?.epoch = 5
        #expect(run(&world)?.phase == .done)
        world.spec.task = CrashWorld.task(id: "old")
        #expect(run(&world)?.reason == .staleFencingToken)
        var prepared = CrashWorld.task(id: "new")
        (prepared.epoch, prepared.gate) = (5, .prepare)
        world.spec.task = prepared
        world.boot()
        world.run(rounds: 20)
        world.spec.task?.gate = .proceed
        world.spec.task?.epoch = 4
        world.boot()
        world.run(rounds: 50)
        #expect(world.status?.phase == .prepared)
    }

    @Test("A host that has left its cluster accepts lower epochs and known task names from the next one")
    func acceptsLowerEpochAfterReset() {
        var first = CrashWorld.task(.bootstrap, id: "bootstrap-r2-1")
        first.epoch = 5
        var world = CrashWorld(.good, task: first)
        world.journal = []
        #expect(run(&world)?.phase == .done)
        var reset = CrashWorld.task(.reset, id: "reset-1")
        (reset.target, reset.epoch) = (nil, 5)
        // The HostMachine's status still shows what ran before.
        world.assign(HostSpec(task: reset, reportedRunning: CrashWorld.new))
        #expect(world.status?.phase == .done && world.stateMachine.record.running == nil)
        #expect(world.reports.last?.running?.kubernetesVersion.isEmpty ?? true)
        world.assign(HostSpec(task: CrashWorld.task(.bootstrap, id: "bootstrap-r2-1")))
        #expect(world.status?.phase == .done)
        #expect(world.performed.filter { $0 == "bootstrap" }.count == 2)
    }

    @Test("A task that is too old to interrupt a reset does not start after it either")
    func dropsStaleTaskAfterReset() {
        var reset = CrashWorld.task(.reset, id: "reset-1")
        (reset.target, reset.epoch) = (nil, 3)
        var world = CrashWorld(.good, task: reset)
        world.boot()
        world.assign(HostSpec(task: CrashWorld.task(.bootstrap, id: "bootstrap-r2-1")))
        #expect(world.performed.contains("resetHost") && !world.performed.contains("bootstrap"))
        #expect(world.status?.id == "reset-1" && world.status?.phase == .done)
    }

    @Test("A reset that fails is tried again for as long as it takes")
    func retriesResetForever() {
        var reset = CrashWorld.task(.reset, id: "reset-1")
        reset.target = nil
        var world = CrashWorld(.good, task: reset)
        world.failing["resetHost"] = .init(failure: HostFailure(.io, "the device is busy"), times: 20)
        world.boot()
        world.run(rounds: 3000)
        #expect(world.status?.phase == .done && world.failing["resetHost"]?.times == 0)
    }

    @Test(
        "A host is not reset for a cluster that it does not belong to, and still accepts its own cluster's tasks",
        arguments: [true, false])
    func refusesResetForAnotherCluster(isForeign: Bool) {
        var reset = CrashWorld.task(.reset, id: "reset-1")
        (reset.target, reset.epoch) = (nil, 103)
        let own = ObjectName.cluster(ofRevision: CrashWorld.old.revision)
        reset.parameters = TaskParameters { $0.cluster = isForeign ? "other" : own }
        var world = CrashWorld(.good, task: reset)
        world.boot()
        world.run()
        #expect(world.performed.contains("resetHost") != isForeign)
        guard isForeign else { return }
        #expect(world.status?.phase == .refused && world.status?.reason == .belongsToAnotherCluster)
        world.assign(HostSpec(task: CrashWorld.task()))
        #expect(world.status?.phase == .done, "the epoch of the other cluster does not count")
    }

    @Test("A finished task is not repeated, and a new task replaces one that waits for its gate")
    func neverRepeatsFinishedTask() {
        var task = CrashWorld.task(id: "first")
        task.gate = .prepare
        var world = CrashWorld(.good, task: task)
        world.boot()
        world.run(rounds: 20)
        world.spec.task = CrashWorld.task(.reloadConfiguration, id: "second")
        #expect(run(&world)?.id == "second")
        #expect(world.stateMachine.record.finished.first?.reason == .superseded)
        let count = world.performed.count
        world.boot()
        world.run(rounds: 20)
        #expect(world.performed.count == count + 1, "only the rendering at the agent's start")
    }

    @Test("A prepared task that was replaced resumes without another download")
    func resumesWithoutDownload() {
        var task = CrashWorld.task(id: "update")
        task.gate = .prepare
        var world = CrashWorld(.good, task: task)
        world.boot()
        world.run(rounds: 20)
        world.spec.task = CrashWorld.task(.moveDatastoreLeader, id: "move")
        #expect(run(&world)?.phase == .done)
        world.spec.task = task
        world.boot()
        world.run(rounds: 20)
        #expect(world.status?.id == "update" && world.status?.phase == .prepared)
        world.spec.task?.gate = .proceed
        #expect(run(&world)?.phase == .done)
        #expect(world.performed.filter { $0 == "downloadImage" }.count == 1)
    }

    @Test("A task of an unknown type is refused unless it has already finished, and the next task still runs")
    func refusesUnknownTaskType() {
        func unknownTask(_ id: String) -> HostSpec {
            var machine = HostMachine(namespace: "site", name: "edge-a")
            machine.spec = ["task": ["id": .string(id), "type": "Levitate", "gate": "Prepare"]]
            return HostSpec(machine)
        }
        var world = CrashWorld(.good)
        world.spec = unknownTask("update-r2-1")
        let refused = run(&world, rounds: 5)
        #expect(refused?.id == "update-r2-1" && refused?.phase == .refused && refused?.reason == .unknownTask)
        #expect(refused?.message.contains("Levitate") == true)
        world.spec = HostSpec(task: CrashWorld.task(.reloadConfiguration, id: "update-r2-2"))
        #expect(run(&world)?.phase == .done)
        world.spec = unknownTask("update-r2-2")
        #expect(run(&world, rounds: 5)?.phase == .done)
    }

    @Test("Replacing a task before its gate cancels its running action, and the new task waits for that")
    func cancelsActionOfReplacedTask() throws {
        var stateMachine = HostStateMachine()
        func moment(_ seconds: Int) -> HostMoment { HostMoment(uptime: .seconds(seconds), now: Timestamp(seconds: 0)) }
        let facts = HostFacts(
            booted: .a, bootID: "1", slots: HostSlots(a: SlotContent(version: "1", digest: CrashWorld.oldDigest)),
            bootBlocks: .initial(committed: .a), journal: nil, hasDatastoreMember: false)
        _ = stateMachine.handle(.started(facts), at: moment(1))
        var actions = stateMachine.handle(.specChanged(HostSpec(task: CrashWorld.task(id: "one"))), at: moment(2))
        let download = try #require(actions.first { $0.operation.summary == "downloadImage" })
        for action in actions where action.operation.summary == "writeJournal" {
            _ = stateMachine.handle(.finished(action.id, HostResult()), at: moment(3))
        }
        let half = stateMachine.handle(.progressed(download.id, percent: 50), at: moment(4))
        guard case .report(let report) = half.first?.operation else { throw HostFailure(.invalid, "no report") }
        #expect(report.task?.progress == 50 && report.task?.phase == .downloading)

        actions = stateMachine.handle(.specChanged(HostSpec(task: CrashWorld.task(.reset, id: "two"))), at: moment(5))
        #expect(actions.map(\.operation) == [.cancel(download.id)])
        #expect(stateMachine.handle(.tick, at: moment(6)).isEmpty, "the action is cancelled only once")
        actions = stateMachine.handle(.failed(download.id, HostFailure(.cancelled, "cancelled")), at: moment(7))
        #expect(stateMachine.status?.id == "two" && actions.contains { $0.operation == .resetHost })
    }
}
