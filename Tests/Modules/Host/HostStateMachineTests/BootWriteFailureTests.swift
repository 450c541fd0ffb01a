import CorbelAPI
import HostStateMachine
import Testing

@Suite("Boot variables that cannot be written")
struct BootWriteFailureTests {
    private let failing = CrashWorld.Failing(failure: HostFailure(.io, "boot-0.env: read-only file system"))

    @Test(
        "A host rolls back from an unhealthy system, whether its boot loader can write or not",
        arguments: [true, false])
    func rollsBackWithUnwritableVariables(bootLoaderWrites: Bool) {
        var world = CrashWorld(.neverHealthy)
        world.boot()
        world.run { $0.booted == .b }
        world.failing["bootVariables"] = failing
        world.bootLoaderWrites = bootLoaderWrites
        world.run()
        #expect(world.status?.phase == .reverted && world.booted == .a, "\(world.performed)")
        #expect(world.status?.message.contains("read-only file system") ?? false, "\(String(describing: world.status))")
        #expect(world.stateMachine.record.failedImages == [CrashWorld.newDigest])
        #expect(world.violations == [])
    }

    @Test("An update that cannot put its slot on trial fails without a reboot, and its image is not blamed")
    func failsWithoutRebootIfTrialCannotBeArmed() {
        var world = CrashWorld(.good)
        world.failing["bootVariables"] = failing
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.reason == .bootVariablesNotWritable, "\(world.performed)")
        #expect(!world.performed.contains("reboot") && world.stateMachine.record.failedImages == [])
        world.failing = [:]
        world.assign(HostSpec(task: CrashWorld.task(id: "again")))
        #expect(world.status?.phase == .done && world.booted == .b, "\(world.performed)")
    }
}
