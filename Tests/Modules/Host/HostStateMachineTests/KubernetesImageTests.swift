import CorbelAPI
import HostStateMachine
import Testing

@Suite("Kubernetes as an image of its own")
struct KubernetesImageTests {
    enum Change: CaseIterable {
        case kubernetes, system, both
        /// The update has a new OS image too, but this host has booted it already.
        case systemIsBooted
    }

    private static let old = "sha256:" + String(repeating: "c", count: 64)
    private static let new = "sha256:" + String(repeating: "d", count: 64)
    private static let upgrade = "upgrade to 1.34.1"

    private func makeWorld(_ change: Change) -> CrashWorld {
        var running = CrashWorld.old
        running.kubernetesImage = "k8s:1@\(Self.old)"
        var target = change == .system || change == .both ? CrashWorld.new : running
        target.revision = "r2"
        target.kubernetesImage = change == .system ? running.kubernetesImage : "k8s:2@\(Self.new)"
        if change != .system { target.kubernetesVersion = "1.34.1" }
        var task = CrashWorld.task(change == .kubernetes ? .upgradeKubernetes : .repave, validateLimit: .seconds(90))
        task.target = target
        var world = CrashWorld(.good, task: task)
        world.journal = HostJournal.encode([.running(running), .committed(.a)])
        world.kubernetesImages = [.a: Self.old]
        return world
    }

    /// The actions after the agent's first configuration, without those on the boot variables and the journal.
    private func steps(of world: CrashWorld) -> [String] {
        world.performed.drop { $0 == "configure r1" }.filter { !["bootVariables", "rewriteJournal"].contains($0) }
    }

    private func expectedSteps(_ change: Change) -> (beforeGate: [String], afterGate: [String]) {
        let upgrade = ["snapshotDatastore before-r2", Self.upgrade]
        let trial = ["selectKubernetes B", "reboot", "configure r2", "commit"]
        let system = ["downloadImage", "writeSlot B", "agent select", "prepareKubernetes"]
        return switch change {
        case .kubernetes, .systemIsBooted: (["downloadKubernetes", "prepareKubernetes"], upgrade + ["configure r2"])
        case .system: (system, trial)
        case .both: (["downloadKubernetes"] + system, upgrade + trial)
        }
    }

    @Test("An ARM64 host installs its own images, and its report satisfies the common target")
    func selectsArchitecture() throws {
        var world = makeWorld(.both)
        let own = "sha256:" + String(repeating: "e", count: 64)
        world.spec.task?.target?.arm64OSImage = "os:2-arm64@\(own)"
        world.spec.task?.target?.arm64KubernetesImage = "k8s:2-arm64@\(own)"
        let target = try #require(world.spec.task?.target)
        #expect(world.spec.on(.amd64) == world.spec)
        world.behaviours[own] = .good
        world.spec = world.spec.on(.arm64)
        world.boot()
        world.run()
        #expect(world.status?.phase == .done)
        #expect(world.slots.b?.digest == own && world.kubernetesImages[.b] == own)
        #expect(target.hasSystem(own) && !target.hasSystem(CrashWorld.oldDigest))
    }

    @Test("Only a host in agent mode takes a target without a system", arguments: [true, false], [true, false])
    func agentMode(isHost: Bool, isTarget: Bool) {
        var world = makeWorld(.both)
        world.behaviours[""] = .good
        if isHost { world.slots.a?.digest = "" }
        if isTarget {
            world.spec.task?.target?.osImage = AgentMode.systemURI
            world.spec.task?.target?.osDigest = ""
        }
        world.boot()
        world.run()
        #expect(world.status?.phase == (isHost == isTarget ? .done : .refused))
        #expect(world.performed.contains("reboot") == (!isHost && !isTarget))
    }

    @Test("Images are fetched before the gate, and only a new OS image needs a reboot", arguments: Change.allCases)
    func takesSteps(_ change: Change) {
        var world = makeWorld(change)
        let (beforeGate, afterGate) = expectedSteps(change)
        world.spec.task?.gate = .prepare
        world.boot()
        world.run { $0.status?.phase == .prepared }
        #expect(steps(of: world) == beforeGate)
        var spec = world.spec
        spec.task?.gate = .proceed
        world.assign(spec)
        #expect(steps(of: world) == beforeGate + afterGate)
        #expect(world.status?.phase == .done)
    }

    @Test("A host from the installer downloads both images, and joins from its new slot")
    func bootstraps() {
        var world = makeWorld(.both)
        world.spec.task?.type = .bootstrap
        (world.journal, world.hasDatastoreMember) = (HostJournal.encode([.committed(.a)]), false)
        #expect(run(&world)?.phase == .done)
        #expect(
            steps(of: world) == [
                "downloadKubernetes", "downloadImage", "writeSlot B", "agent select", "selectKubernetes B", "reboot",
                "bootstrap",
                "commit",
            ])
    }

    @Test("The previous configuration does not undo an upgrade that a power cut has interrupted")
    func continuesInterruptedUpgrade() {
        var world = makeWorld(.kubernetes)
        world.boot()
        world.run { $0.performed.contains(Self.upgrade) }
        world.boot()
        world.run()
        #expect(steps(of: world).suffix(3) == [Self.upgrade, Self.upgrade, "configure r2"])
    }

    @Test("A reference without a digest is refused")
    func refusesTag() {
        var world = makeWorld(.kubernetes)
        world.spec.task?.target?.kubernetesImage = "k8s:2"
        #expect(run(&world)?.reason == .invalidTask)
    }

    @Test(
        "After a power cut at any action, the booted slot has the image of the outcome",
        arguments: [Change.kubernetes, .both, .systemIsBooted], [false, true])
    func survivesPowerCuts(_ change: Change, fails: Bool) {
        var initial = makeWorld(change)
        if fails { initial.failing["configure r2"] = .init(failure: HostFailure(.invalid, "kubelet does not start")) }
        var undisturbed = initial
        _ = run(&undisturbed)
        for action in 1...undisturbed.actions {
            for cut in CrashWorld.Cut.allCases {
                var world = initial
                world.cuts = [.init(action: action, kind: cut)]
                let phase = run(&world)?.phase
                let context: Comment = "\(action), \(cut): \(world.performed)"
                #expect(phase == (fails ? .reverted : .done), context)
                #expect(world.kubernetesImages[world.booted] == (fails ? Self.old : Self.new), context)
                #expect(world.controlPlane == (fails ? "1.33.6" : "1.34.1"), context)
            }
        }
    }
}
