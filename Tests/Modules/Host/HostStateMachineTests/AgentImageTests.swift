import CorbelAPI
import HostStateMachine
import Testing

@Suite("The agent as an image of its own")
struct AgentImageTests {
    private static let digest = "sha256:" + String(repeating: "c", count: 64)
    private static let replacement = ["agent download", "agent startTrial", "agent confirm"]

    private func makeWorld(_ type: HostTask.TaskType = .updateAgent) -> CrashWorld {
        var task = CrashWorld.task(type, validateLimit: .seconds(600))
        if type != .repave { task.target = CrashWorld.old }
        task.target?.revision = "r2"
        task.target?.agentImage = "agent:2@\(Self.digest)"
        var world = CrashWorld(.good, task: task)
        world.changeHealth = { $1.hub = .healthy }
        if type == .bootstrap {
            (world.journal, world.hasDatastoreMember) = (HostJournal.encode([.committed(.a)]), false)
        }
        return world
    }

    /// The actions, without the rendering at each start, and those on the boot variables and the journal.
    private func steps(of world: CrashWorld) -> [String] {
        world.performed.filter { !["configure r1", "bootVariables", "rewriteJournal"].contains($0) }
    }

    @Test("The image is fetched before the gate. The new agent does the rest, and is committed without a reboot")
    func replacesAgent() {
        var world = makeWorld()
        world.spec.task?.gate = .prepare
        world.boot()
        world.run { $0.status?.phase == .prepared }
        #expect(steps(of: world) == ["agent download"])
        var spec = world.spec
        spec.task?.gate = .proceed
        world.assign(spec)
        #expect(steps(of: world) == Self.replacement + ["configure r2", "agent commit"])
        #expect(world.status?.phase == .done && world.boots == 1 && world.agents.committed == [.a: Self.digest])
        #expect(world.uptime >= Defaults.trialPeriod)
    }

    @Test("A host gets the cluster's agent before it joins")
    func updatesBeforeJoining() {
        var world = makeWorld(.bootstrap)
        #expect(run(&world)?.phase == .done)
        #expect(steps(of: world) == Self.replacement + ["bootstrap", "agent commit"])
    }

    @Test("With a new OS image, the agent starts in the new slot, and the old slot keeps its own")
    func startsInNewSlot() {
        var world = makeWorld(.repave)
        #expect(run(&world)?.phase == .done)
        #expect(steps(of: world).filter { $0.hasPrefix("agent") } == ["agent download", "agent select"])
        #expect(world.agents.committed == [.b: Self.digest])
    }

    @Test("A target without an agent image leads to the agent of the OS image", arguments: [true, false])
    func returnsToOSAgent(hasNewOS: Bool) {
        var world = makeWorld(hasNewOS ? .repave : .updateAgent)
        world.spec.task?.target?.agentImage = nil
        world.agents.committed = [.a: Self.digest, .b: Self.digest]
        #expect(run(&world)?.phase == .done)
        #expect(world.agents.running.image == nil && world.agents.committed[world.booted] == nil)
    }

    @Test(
        "An agent that never connects is replaced, and nothing else is undone",
        arguments: [AgentLauncher.Behaviour.neverStarts, .neverConnects], [HostTask.TaskType.reboot, .bootstrap])
    func rollsBack(_ behaviour: AgentLauncher.Behaviour, type: HostTask.TaskType) {
        var world = makeWorld(type)
        world.agents.behaviour = behaviour
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.reason == .agentFailed && status?.cause == .host)
        #expect(steps(of: world) == ["agent download", "agent startTrial"] && world.agents.committed.isEmpty)
    }

    @Test("An agent that loses the hub, which the previous one reached, is not confirmed")
    func needsHub() {
        var world = makeWorld()
        world.spec.task?.gate = .prepare
        world.boot()
        world.run(rounds: 3) { _ in false }
        world.changeHealth = { $1.hub = .failing("refused") }
        var spec = world.spec
        spec.task?.gate = .proceed
        world.assign(spec)
        #expect(world.status?.reason == .agentFailed && !world.performed.contains("agent confirm"))
    }

    @Test("Only a joining host changes its agent without the hub", arguments: [HostTask.TaskType.reboot, .bootstrap])
    func waitsForHub(type: HostTask.TaskType) {
        var world = makeWorld(type)
        world.changeHealth = { $1.hub = .failing("refused") }
        world.boot()
        world.run(rounds: 5) { _ in false }
        #expect(world.performed.contains("agent startTrial") == (type == .bootstrap))
        #expect(type == .bootstrap || world.status?.message.hasPrefix("waiting for the hub") == true)
    }

    @Test("A new slot whose agent keeps ending is left, and its OS image is not blamed")
    func leavesSlotOfFailingAgent() {
        var world = makeWorld(.repave)
        world.agents.failingImage = Self.digest
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.reason == .agentFailed && world.booted == .a)
        #expect(HostJournal.replay(world.journal).record.failedImages.isEmpty)
    }

    @Test("A committed agent that keeps ending can be replaced by that of the OS image")
    func replacesFailingAgent() {
        var world = makeWorld()
        world.spec.task?.target?.agentImage = nil
        (world.agents.committed, world.agents.failingImage) = ([.a: Self.digest], Self.digest)
        #expect(run(&world)?.phase == .done && world.agents.committed.isEmpty)
    }

    @Test("A confirmed agent is rolled back if it keeps ending, or if the host is unhealthy", arguments: [true, false])
    func rollsBackLater(keepsEnding: Bool) {
        var world = makeWorld()
        world.agents.behaviour = keepsEnding ? .keepsEnding : .good
        world.changeHealth = { _, report in
            report.hub = .healthy
            if !keepsEnding { report.nodeService = .failing("exited") }
        }
        world.boot()
        world.run { $0.status?.reason == .reverting }
        world.changeHealth = { _, _ in }
        world.run()
        #expect(world.status?.phase == .reverted && world.configured == "r1")
        #expect(world.agents.running.image == nil && world.agents.committed.isEmpty)
    }

    @Test(
        "After a power cut at any action, the agent is that of the outcome", arguments: AgentLauncher.Behaviour.allCases
    )
    func survivesPowerCuts(_ behaviour: AgentLauncher.Behaviour) {
        var initial = makeWorld()
        initial.agents.behaviour = behaviour
        var undisturbed = initial
        _ = run(&undisturbed)
        for action in 1...undisturbed.actions {
            for cut in CrashWorld.Cut.allCases {
                var world = initial
                world.cuts = [.init(action: action, kind: cut)]
                let phase = run(&world)?.phase
                let context: Comment = "\(action), \(cut): \(world.performed)"
                #expect(phase == (behaviour == .good ? .done : .reverted), context)
                #expect(world.agents.running.image == (behaviour == .good ? Self.digest : nil), context)
                #expect(world.agents.committed[.a] == world.agents.running.image, context)
            }
        }
    }

    @Test("A trial that the journal has lost is ended")
    func endsTrialWithoutTask() {
        var world = makeWorld()
        world.boot()
        world.run { $0.performed.contains("agent confirm") }
        (world.journal, world.spec) = ([], HostSpec())
        world.boot()
        world.run(rounds: 2) { _ in false }
        #expect(world.performed.last == "agent revert" && world.agents.running.image == nil)
    }

    @Test(
        "A field that the agent does not know is named: by the agent that a joining host gets, or else at once",
        arguments: [["novelty"], ["target", "novelty"], ["parameters", "novelty"]],
        [HostTask.TaskType.updateAgent, .bootstrap])
    func refusesUnknownField(path: [String], type: HostTask.TaskType) {
        var world = makeWorld(type)
        world.spec.task?.json[path: path] = true
        let status = run(&world)
        #expect(status?.phase == (type == .bootstrap ? .reverted : .refused))
        #expect(status?.message.hasPrefix("spec.task.\(path.joined(separator: ".")):") == true)
    }

    @Test("A host whose OS image cannot replace its agent says so, and refuses an agent image")
    func needsLauncher() {
        var world = makeWorld()
        world.agents.canBeReplaced = false
        #expect(run(&world)?.reason == .unknownTask && !world.agents.running.release.has(.agentImages))
    }

    @Test("The report of agent-image is read")
    func readsReport() {
        let facts = AgentFacts(
            report: "image=\(Self.digest.dropFirst(7))\ndamaged=\ntrial=started\nother=os\ntask=t1\nfailure=a=b\n")
        #expect(facts.image == Self.digest && facts.trial == .started && facts.release == .current)
        #expect(facts.imageOfOtherSlot == nil && facts.damagedImage == nil)
        #expect(facts.failedTask == "t1" && facts.failure == "a=b")
    }
}
