import CorbelAPI
import HostStateMachine
import Testing

@Suite("Boots of a committed OS image")
struct CommittedSlotTests {
    private static let third = "sha256:" + String(repeating: "c", count: 64)

    /// Returns a host that has been updated from slot A to slot B, and has no task.
    private func updated() -> CrashWorld {
        var world = CrashWorld(.good)
        world.boot()
        world.run()
        #expect(world.booted == .b && world.status?.phase == .done)
        world.spec.task = nil
        world.behaviours[Self.third] = .good
        return world
    }

    private var nextUpdate: HostTask {
        var task = CrashWorld.task(id: "third")
        task.target?.osDigest = Self.third
        return task
    }

    @Test("Both copies of the boot variables agree on which slots have failed")
    func repairsFailedSlots() throws {
        var world = CrashWorld(.good, task: nil)
        var variables = try #require(world.blocks.current)
        variables[.b].isFailed = true
        world.blocks.apply(world.blocks.write(variables))
        variables[.b].isFailed = false
        world.blocks.apply(world.blocks.write(variables))
        world.boot()
        world.run(rounds: 20)
        for block in [world.blocks.first, world.blocks.second] {
            #expect(BootBlocks(first: block, second: []).current?[.b].isFailed == false)
        }
    }

    @Test("If the committed OS image no longer boots, the host runs the previous one, and accepts the next update")
    func fallsBackAndAcceptsNextUpdate() {
        var world = updated()
        world.behaviours[CrashWorld.newDigest] = .panics
        world.boot()
        #expect(world.booted == .a && world.bootsOfNew == 9)
        world.assign(HostSpec(task: nextUpdate))
        #expect(world.status?.phase == .done && world.booted == .b, "\(world.performed)")
        #expect(world.violations == [])
    }

    @Test("A fallback survives a power cut at any action of the next update", arguments: CrashWorld.Cut.allCases)
    func fallbackSurvivesPowerCut(_ cut: CrashWorld.Cut) {
        var start = updated()
        start.behaviours[CrashWorld.newDigest] = .panics
        start.boot()
        for action in 1...20 {
            var world = start
            world.cuts = [.init(action: start.actions + action, kind: cut)]
            world.assign(HostSpec(task: nextUpdate))
            #expect(world.status?.phase == .done && world.booted == .b, "\(cut) \(action): \(world.performed)")
            #expect(world.violations == [], "\(cut) \(action)")
        }
    }

    @Test("A committed OS image that power cuts kept from booting is tried again, and other tasks do not wait for it")
    func retriesCommittedSlotAfterPowerCuts() {
        var world = updated()
        world.cutBoots = Set(2...10)
        world.boot()
        #expect(world.booted == .a && world.bootsOfNew == 9)
        world.assign(HostSpec(task: CrashWorld.task(.reloadConfiguration, id: "reload")))
        #expect(world.status?.phase == .done && world.booted == .a)
        world.run(rounds: 80) { _ in false }
        world.boot()
        #expect(world.booted == .a && world.bootsOfNew == 10, "once the machine has stayed up, one boot is enough")
        world.run(rounds: 80) { _ in false }
        world.boot()
        #expect(world.booted == .b && world.stateMachine.committed == .b)
        #expect(world.stateMachine.record.failedImages == [] && world.violations == [])
    }

    @Test("An update that a fallback interrupts before it has written anything restarts")
    func restartsUpdateAfterFallback() {
        var world = updated()
        world.spec.task = nextUpdate
        world.boot()
        world.run { $0.performed.filter { $0 == "downloadImage" }.count == 2 }
        world.cutBoots = Set(3...10)
        world.boot()
        #expect(world.booted == .a)
        world.run()
        #expect(world.status?.phase == .done && world.booted == .b, "\(world.performed)")
        #expect(!world.reports.contains { $0.task?.phase == .failed })
        #expect(world.violations == [])
    }

    private func revert(gate: HostTask.Gate = .proceed) -> HostTask {
        var task = CrashWorld.task(id: "revert")
        (task.target, task.gate) = (CrashWorld.old, gate)
        return task
    }

    @Test("A revert continues if the host falls back to its target, and commits that system")
    func revertAfterFallback() {
        var world = updated()
        world.spec.task = revert(gate: .prepare)
        world.boot()
        world.run { $0.status?.phase == .prepared }
        world.cutBoots = Set(3...10)
        world.boot()
        #expect(world.booted == .a)
        world.assign(HostSpec(task: revert()))
        #expect(world.status?.phase == .done && world.stateMachine.committed == .a, "\(world.performed)")
        #expect(!world.reports.contains { $0.task?.phase == .failed })
        world.run(rounds: 80) { _ in false }
        world.boot()
        #expect(world.booted == .a && world.violations == [])
    }

    @Test("A revert puts the previous OS image on trial, even if the copy that records the trial is damaged")
    func revertTrialSurvivesDamagedCopy() {
        var world = updated()
        world.spec.task = revert()
        world.boot()
        world.run { $0.booted == .a }
        let (first, second) = (world.blocks.first, world.blocks.second)
        for blocks in [BootBlocks(first: first, second: []), BootBlocks(first: [], second: second)] {
            var stateMachine = HostStateMachine()
            let facts = HostFacts(
                booted: .a, bootID: "revert", slots: world.slots, bootBlocks: blocks, journal: world.journal,
                hasDatastoreMember: true)
            _ = stateMachine.handle(
                .started(facts), at: HostMoment(uptime: .seconds(20), now: Timestamp(seconds: 1_000_000)))
            #expect(stateMachine.status?.phase == .applying, "\(stateMachine.status?.json.encodedText ?? "")")
        }
    }

    @Test("Stable boots do not use up the tries of a good slot")
    func stableBootsRestoreTries() {
        var world = updated()
        for _ in 0..<30 {
            world.boot()
            world.run(rounds: 60) { _ in false }
        }
        #expect(world.bootsOfNew == 31)
    }

    @Test("If the boot variables cannot be written, the host still runs other tasks", arguments: [true, false])
    func runsTasksWithUnwritableVariables(isDamaged: Bool) {
        var world = CrashWorld(.good, task: nil)
        if isDamaged { world.blocks = BootBlocks(first: world.blocks.first, second: []) }
        world.failing["bootVariables"] = .init(failure: HostFailure(.io, "read-only file system"))
        world.boot()
        world.run(rounds: 80) { _ in false }
        world.assign(HostSpec(task: CrashWorld.task(.reloadConfiguration)))
        #expect(world.status?.phase == .done, "\(world.performed)")
    }
}
