import CorbelAPI
import HostStateMachine
import Testing

@Suite("An update survives a power cut at any moment")
struct CrashTests {
    @Test(
        "Without a power cut, a good image ends Done and any other Reverted", arguments: CrashWorld.Behaviour.allCases)
    func endsWithoutPowerCut(_ behaviour: CrashWorld.Behaviour) {
        var world = CrashWorld(behaviour)
        world.boot()
        world.run()
        #expect(world.violations == [])
        let status = world.status
        #expect(status?.phase == (behaviour == .good ? .done : .reverted), "\(String(describing: status))")
        switch behaviour {
        case .good: #expect(status?.cause == nil)
        case .clusterFails, .neverKnown, .noPodNetwork, .systemPodFails:
            #expect(status?.cause == .cluster && world.stateMachine.record.failedImages == [])
        default: #expect(status?.cause == .host)
        }
        #expect(world.booted == (behaviour == .good ? .b : .a))
        #expect(world.configured == (behaviour == .good ? "r2" : "r1"), "\(world.performed)")
    }

    /// A good image, and one for each way in which an image can fail.
    private static let kinds: [CrashWorld.Behaviour] = [.good, .panics, .crashes, .neverHealthy, .clusterFails]

    @Test("One power cut at any action", arguments: kinds, CrashWorld.Cut.allCases)
    func survivesOnePowerCut(_ behaviour: CrashWorld.Behaviour, _ cut: CrashWorld.Cut) {
        forEachAction(behaviour) { start, action in
            var world = start
            world.cuts = [.init(action: action, kind: cut)]
            world.run()
            checkEnd(world, behaviour, "\(cut) \(action)")
            checkFailedImages(world, behaviour)
        }
    }

    @Test("A second power cut soon after the first", arguments: kinds, CrashWorld.Cut.allCases)
    func survivesTwoPowerCuts(_ behaviour: CrashWorld.Behaviour, _ cut: CrashWorld.Cut) {
        forEachAction(behaviour) { start, action in
            for distance in 1...2 {
                var world = start
                world.cuts = [.init(action: action, kind: cut), .init(action: action + distance, kind: .during)]
                world.run()
                checkEnd(world, behaviour, "\(cut) \(action), during \(action + distance)")
            }
        }
    }

    @Test(
        "A good image ends Done and is not blamed if the power is cut during or soon after its boot", arguments: 1...2)
    func survivesPowerCutDuringBoot(_ boot: Int) {
        var world = CrashWorld(.good)
        world.cutBoots = [boot]
        world.boot()
        world.run()
        #expect(world.status?.phase == .done, "\(world.performed)")
        forEachAction(.good) { start, action in
            var world = start
            world.cuts = [.init(action: action, kind: .after)]
            world.cutBoots = [boot]
            world.run()
            checkEnd(world, .good, "after \(action), and in boot \(boot) of the new slot")
            #expect(world.stateMachine.record.failedImages == [], "after \(action): \(world.performed)")
            #expect(world.status?.phase == .done, "after \(action): \(world.performed)")
        }
    }

    @Test("A good image ends Done and is not blamed after several power cuts during its validation")
    func survivesPowerCutsDuringValidation() {
        var world = CrashWorld(.good)
        world.boot()
        world.run { $0.booted == .b }
        for _ in 0..<4 {
            world.run(rounds: 1)
            #expect(!world.hasEnded)
            world.boot()
        }
        world.run()
        #expect(world.status?.phase == .done, "\(world.performed)")
        #expect(world.stateMachine.record.failedImages == [])
    }

    @Test("A power cut before the agent starts does not end a trial, even if others came before it")
    func survivesPowerCutBeforeAgentStarts() {
        var world = CrashWorld(.good)
        world.cutBoots = [3]
        world.boot()
        world.run { $0.booted == .b }
        for _ in 0..<2 {
            world.run(rounds: 1)
            world.boot()
        }
        #expect(world.bootsOfNew == 4)
        world.run()
        #expect(world.status?.phase == .done, "\(world.performed)")
    }

    @Test("Power cuts that are minutes apart do not add up to a crash loop")
    func distantPowerCutsAreNoCrashLoop() {
        var world = CrashWorld(.clusterFails, task: CrashWorld.task(validateLimit: .seconds(100_000)))
        world.boot()
        world.run { $0.booted == .b }
        for _ in 0..<12 {
            world.run(rounds: 60)
            world.boot()
        }
        world.behaviours[CrashWorld.newDigest] = .good
        world.run()
        #expect(world.status?.phase == .done, "\(world.performed)")
        #expect(world.stateMachine.record.failedImages == [])
    }

    @Test("A power cut that loses the journal, at any action", arguments: kinds)
    func survivesLostJournal(_ behaviour: CrashWorld.Behaviour) {
        forEachAction(behaviour) { start, action in
            var world = start
            world.spec.reportedRunning = CrashWorld.old
            world.losesJournalAfter = action
            world.run()
            checkEnd(world, behaviour, "journal lost after \(action)")
        }
    }

    /// Calls `body` for each action of an undisturbed update, with the world just before that action.
    private func forEachAction(_ behaviour: CrashWorld.Behaviour, _ body: (CrashWorld, Int) -> Void) {
        // A short limit is enough, since all checkpoints of a validation are alike. An image that crashes needs
        // a longer one: it takes all of its boots to be detected.
        let limit = Duration.seconds(behaviour == .crashes ? 210 : 90)
        var undisturbed = CrashWorld(behaviour, task: CrashWorld.task(validateLimit: limit))
        undisturbed.boot()
        var last = 0
        while undisturbed.actions == last {
            body(undisturbed, last + 1)
            undisturbed.run { $0.actions > last || $0.hasEnded }
            last += 1
        }
        #expect(last > 15, "an update takes more actions than that")
    }

    private func checkEnd(_ ended: CrashWorld, _ behaviour: CrashWorld.Behaviour, _ what: String) {
        var world = ended
        func context() -> Comment {
            "\(behaviour), \(what): \(world.performed), \(world.status?.json.encodedText ?? "")"
        }
        #expect(world.violations == [], context())
        #expect(world.stateMachine.record.current == nil, context())
        let phase = world.status?.phase
        let isRefusedAfterLoss = phase == .refused && world.status?.reason == .imageFailedBefore
        #expect(
            phase == .done || phase == .reverted || (isRefusedAfterLoss && world.losesJournalAfter != nil), context())
        if behaviour != .good { #expect(phase != .done, context()) }
        if world.losesJournalAfter == nil { #expect(world.configured == (phase == .done ? "r2" : "r1"), context()) }
        // The host must boot again by itself with a good slot.
        (world.cuts, world.losesJournalAfter) = ([], nil)
        world.boot()
        world.run(rounds: 20)
        #expect(world.behaviour == .good && world.booted == world.stateMachine.committed, context())
        #expect(world.violations == [], context())
    }

    /// Checks that an image that failed through the host's fault is remembered and not tried again, and that one
    /// that the cluster kept from becoming healthy is not blamed.
    private func checkFailedImages(_ ended: CrashWorld, _ behaviour: CrashWorld.Behaviour) {
        var world = ended
        let before = world.bootsOfNew
        func context() -> Comment { "\(behaviour): \(world.performed)" }
        guard world.booted == .a else { return }
        guard ended.stateMachine.record.failedImages.contains(CrashWorld.newDigest) else {
            #expect(behaviour == .clusterFails || behaviour == .neverKnown || behaviour == .good, context())
            return
        }
        world.spec.task = CrashWorld.task(id: "again")
        world.boot()
        world.run()
        #expect(world.status?.reason == .imageFailedBefore && world.bootsOfNew == before, context())
    }
}
