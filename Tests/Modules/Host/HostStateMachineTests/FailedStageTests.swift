import CorbelAPI
import HostStateMachine
import Testing

@Suite("Stages in a task")
struct FailedStageTests {
    private static let failure = HostFailure(.stageFailed, "stage boot, step \"mount\"")

    @Test("Stages run before and after a slot is written", arguments: [HostTask.TaskType.repave, .bootstrap])
    func surroundSlot(type: HostTask.TaskType) {
        var world = CrashWorld(.good, task: CrashWorld.task(type))
        if type == .bootstrap { world.journal = [] }
        #expect(run(&world)?.phase == .done)
        let name = type == .repave ? "Upgrade" : "Install"
        #expect(world.stages == ["before\(name) in nothing", "after\(name) in 2.0.0"])
    }

    @Test(
        "A failed stage is not retried, ends the task that ran it, and does not count against the image",
        arguments: [
            (.repave, "beforeUpgrade", .failed), (.repave, "afterUpgrade", .failed),
            (.repave, "configure r2", .reverted), (.reloadConfiguration, "configure r2", .reverted),
            // Before its reboot, the host does not have the boot stages that `reconcile` may need.
            (.reboot, "configure r2", .done),
        ] as [(HostTask.TaskType, String, HostTaskStatus.Phase)])
    func failedAction(type: HostTask.TaskType, action: String, phase: HostTaskStatus.Phase) {
        var world = CrashWorld(.good, task: CrashWorld.task(type))
        world.failing[action] = .init(failure: Self.failure, times: 1)
        let status = run(&world)
        #expect(status?.phase == phase && status?.reason == (phase == .done ? nil : .stageFailed))
        #expect(world.booted == .a && world.stateMachine.record.failedImages == [])
    }

    @Test("`reconcile` that fails after a reboot rolls back, and its failure in the rollback does not stop that")
    func failedReconcile() {
        var world = CrashWorld(.good, task: CrashWorld.task(.reboot))
        for action in ["configure r1", "configure r2"] { world.failing[action] = .init(failure: Self.failure) }
        #expect(run(&world)?.phase == .reverted && world.boots == 3)
    }

    @Test(
        "A failed boot stage rolls back at once, but only a task that has requested the boot",
        arguments: [(.repave, 3), (.reboot, 3), (.restartServices, 1)] as [(HostTask.TaskType, Int)])
    func failedBoot(type: HostTask.TaskType, boots: Int) {
        var world = CrashWorld(.good, task: CrashWorld.task(type))
        world.changeHealth = { $1.stages = .failing(Self.failure.message) }
        // That is less than the task's timeout.
        let status = run(&world, rounds: 10)
        #expect(status?.phase == (boots == 1 ? .done : .reverted) && world.boots == boots)
        #expect(boots == 1 || status?.message == Self.failure.message)
        #expect(world.booted == .a && world.stateMachine.record.failedImages == [])
    }

    @Test("A host whose stages need a boot joins after a reboot")
    func joinsAfterReboot() {
        var task = CrashWorld.task(.bootstrap)
        task.target = CrashWorld.old
        var world = CrashWorld(.good, task: task)
        (world.journal, world.joinsAfterReboot) = ([], true)
        #expect(run(&world)?.phase == .done)
        #expect(world.performed == ["reboot", "bootstrap"])
    }
}
