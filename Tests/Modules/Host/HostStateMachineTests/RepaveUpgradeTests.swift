import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("A new OS image with another version of Kubernetes")
struct RepaveUpgradeTests {
    private static let upgrade = "upgrade to 1.34.1"
    private static let undo = "undo to 1.33.6"
    private static let quorumAtRisk = HostFailure(.unavailable, "etcd needs this member")

    private func makeWorld(_ behaviour: CrashWorld.Behaviour = .good) -> CrashWorld {
        var task = CrashWorld.task(validateLimit: .seconds(90))
        task.target?.kubernetesVersion = "1.34.1"
        return CrashWorld(behaviour, task: task)
    }

    /// The actions from the first with this word on, without those on the boot variables and the journal.
    private func steps(of world: CrashWorld, from word: String) -> [String] {
        world.performed.drop { $0 != word }.filter { !["bootVariables", "rewriteJournal"].contains($0) }
    }

    @Test("The images are imported before the gate, and Kubernetes is upgraded before the reboot")
    func importsThenUpgradesThenReboots() {
        var world = makeWorld()
        world.spec.task?.gate = .prepare
        world.boot()
        world.run { $0.status?.phase == .prepared }
        #expect(
            steps(of: world, from: "downloadImage") == ["downloadImage", "writeSlot B", "agent select", "prepareSlot"])
        var spec = world.spec
        spec.task?.gate = .proceed
        world.assign(spec)
        #expect(
            steps(of: world, from: "prepareSlot") == [
                "prepareSlot", "snapshotDatastore before-r2", Self.upgrade, "reboot", "configure r2", "commit",
            ])
        #expect(world.status?.phase == .done && world.violations == [])
    }

    @Test("The images of a slot that has the system already are imported too")
    func importsImagesOfWrittenSlot() {
        var world = makeWorld()
        world.slots.b = SlotContent(version: "2.0.0", digest: CrashWorld.newDigest)
        #expect(run(&world)?.phase == .done)
        #expect(world.performed.contains("prepareSlot") && !world.performed.contains("writeSlot B"))
    }

    @Test("A failed import fails the task before its gate, and does not count against the image")
    func failedImportDoesNotBlameImage() {
        var world = makeWorld()
        world.failing["prepareSlot"] = .init(failure: HostFailure(.commandFailed, "cannot be imported"))
        let status = run(&world)
        #expect(status?.phase == .failed && status?.message == "cannot be imported")
        #expect(!world.reports.contains { $0.task?.phase == .prepared } && world.stateMachine.record.failedImages == [])
    }

    @Test("A failed upgrade is undone without a reboot, and does not count against an image that never started")
    func undoesUpgradeWithoutReboot() {
        var world = makeWorld()
        world.failing[Self.upgrade] = .init(failure: HostFailure(.commandFailed, "kubeadm ended with 1"))
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.cause == .host)
        #expect(steps(of: world, from: Self.undo) == [Self.undo, "configure r1"])
        #expect(world.boots == 1 && world.stateMachine.record.failedImages == [])
    }

    @Test(
        "After a failed trial, the old kubelet returns before the control plane does",
        arguments: [CrashWorld.Behaviour.panics, .neverHealthy, .clusterFails])
    func rollsBackKubeletBeforeControlPlane(_ behaviour: CrashWorld.Behaviour) {
        var world = makeWorld(behaviour)
        #expect(run(&world)?.phase == .reverted)
        #expect(steps(of: world, from: Self.upgrade).suffix(3) == ["reboot", Self.undo, "configure r1"])
        #expect(world.booted == .a && world.controlPlane == "1.33.6")
    }

    @Test("The host waits for etcd before the upgrade, and can still return to its gate")
    func quorumBeforeUpgrade() {
        var world = makeWorld()
        world.failing["confirmQuorum"] = .init(failure: Self.quorumAtRisk)
        world.boot()
        world.run { $0.status?.reason == .waitingForDatastore }
        var spec = world.spec
        spec.task?.gate = .prepare
        world.assign(spec)
        #expect(world.status?.phase == .prepared && !world.performed.contains(Self.upgrade))
    }

    @Test("The host waits for etcd again before the reboot, and no longer returns to its gate")
    func quorumBeforeReboot() {
        var world = makeWorld()
        world.boot()
        world.run { $0.performed.contains(Self.upgrade) }
        world.failing["confirmQuorum"] = .init(failure: Self.quorumAtRisk)
        world.run { $0.status?.reason == .waitingForDatastore }
        var spec = world.spec
        spec.task?.gate = .prepare
        world.assign(spec)
        #expect(world.status?.phase == .rebooting && world.boots == 1)
        world.failing = [:]
        world.run()
        #expect(world.status?.phase == .done)
    }

    @Test("An upgrade that a power cut interrupts continues, and the previous configuration does not undo it")
    func interruptedUpgrade() {
        var world = makeWorld()
        world.boot()
        world.run { $0.performed.contains(Self.upgrade) }
        // The journal does not have the end of the step yet.
        world.boot()
        world.run()
        #expect(
            steps(of: world, from: Self.upgrade) == [Self.upgrade, Self.upgrade, "reboot", "configure r2", "commit"])
    }

    @Test(
        "After a power cut at any action, the control plane has the version of the booted system",
        arguments: [CrashWorld.Behaviour.good, .panics, .neverHealthy], CrashWorld.Cut.allCases)
    func versionsMatchAfterPowerCut(_ behaviour: CrashWorld.Behaviour, _ cut: CrashWorld.Cut) {
        var undisturbed = makeWorld(behaviour)
        _ = run(&undisturbed)
        for action in 1...undisturbed.actions {
            var world = makeWorld(behaviour)
            world.cuts = [.init(action: action, kind: cut)]
            let (phase, isGood) = (run(&world)?.phase, behaviour == .good)
            #expect(phase == (isGood ? .done : .reverted), "\(action): \(world.performed)")
            #expect(world.controlPlane == (isGood ? "1.34.1" : "1.33.6"), "\(action): \(world.performed)")
        }
    }

    @Test("A reboot is not requested again while kubelet delays the shutdown")
    func requestsRebootOnceDuringShutdown() throws {
        let progress = TaskProgress(
            task: CrashWorld.task(.reboot), step: .rebooting, previous: CrashWorld.old, newSlot: nil, bootID: "1")
        let facts = HostFacts(
            booted: .a, bootID: "1", slots: HostSlots(), bootBlocks: .initial(committed: .a),
            journal: HostJournal.encode([.progress(progress)]), hasDatastoreMember: false)
        var stateMachine = HostStateMachine()
        func reboot(on event: HostEvent, at seconds: Int) -> HostAction? {
            stateMachine.handle(event, at: HostMoment(uptime: .seconds(seconds), now: Timestamp(seconds: 0)))
                .first { $0.operation == .reboot }
        }
        let first = try #require(reboot(on: .started(facts), at: 20))
        #expect(reboot(on: .finished(first.id, HostResult()), at: 20) == nil)
        #expect(reboot(on: .tick, at: 60) == nil)
        #expect(reboot(on: .tick, at: 140) != nil)
    }
}
