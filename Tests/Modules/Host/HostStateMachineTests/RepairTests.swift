import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("A repair from the hub, while the site's Kubernetes is down")
struct RepairTests {
    private static func state(_ sequence: Int, of system: HostState = CrashWorld.old) -> HostState {
        var state = system
        state.revision = "edge-2-\(sequence)-0123456789"
        return state
    }

    /// The task of the update that broke the cluster, which the site still has when it returns.
    private static let breaking = HostTask(
        id: "broken", type: .restartServices, target: state(2), epoch: 2, leaseTransitions: 7)

    private static func down(_: Bool, _ report: inout HealthReport) {
        (report.apiServer, report.node) = (.failing("not responding"), .unknown)
    }

    /// Returns a control-plane host without an API server, to which the hub assigns a repave.
    private static func broken(_ change: (inout HostTask) -> Void = { _ in }) -> CrashWorld {
        var task = HostTask(
            id: "repair", type: .repave, target: state(3, of: CrashWorld.new), epoch: 2, leaseTransitions: 0,
            parameters: TaskParameters { $0.isRepair = true })
        change(&task)
        var world = CrashWorld(.good, task: breaking)
        world.journal = HostJournal.encode([
            .running(state(2)), .committed(.a), .fencingToken(FencingToken(epoch: 2, leaseTransitions: 7)),
            .finished(HostTaskStatus(id: breaking.id, phase: .done)),
        ])
        (world.standaloneTask, world.changeHealth) = (task, down)
        return world
    }

    /// Boots the host, and returns the status of its repair once that has ended, or after `rounds` of five seconds.
    private static func repair(_ world: inout CrashWorld, rounds: Int = 200) -> HostTaskStatus? {
        world.boot()
        world.run(rounds: rounds) { world in
            world.reports.last?.repair.map { $0.phase.isFinal && $0.reason != .superseded } ?? false
        }
        #expect(world.violations == [])
        return world.reports.last?.repair
    }

    @Test("The host commits a repair without an API server, wherever the power is cut")
    func survivesPowerCuts() {
        var plain = Self.broken()
        #expect(Self.repair(&plain)?.phase == .done && plain.occasions.last == .repair)
        #expect(plain.stateMachine.record.fencingToken == FencingToken(epoch: 2, leaseTransitions: 7))
        for action in 1...plain.actions {
            var world = Self.broken()
            world.cuts = [.init(action: action, kind: .during)]
            #expect(Self.repair(&world)?.phase == .done && world.blocks.current?.committed == .b, "action \(action)")
        }
    }

    @Test("The host completes the configuration before it ends a repair that has brought an API server back")
    func completesConfiguration() {
        var world = Self.broken()
        world.boot()
        world.run { $0.reports.last?.repair?.phase == .validating }
        world.run(rounds: 3) { _ in false }
        let before = world.occasions.count
        world.changeHealth = { _, _ in }
        world.run { $0.reports.last?.repair?.phase == .done }
        #expect(Array(world.occasions.dropFirst(before)) == [.repair])
    }

    @Test("The host takes no repair while an API server responds, or before the threshold", arguments: [false, true])
    func requiresOutage(isDown: Bool) {
        var world = Self.broken()
        if !isDown { world.changeHealth = { _, _ in } }
        #expect(Self.repair(&world, rounds: isDown ? 20 : 100) == nil)
        #expect(world.reports.allSatisfy { $0.outage == nil } && !world.performed.contains("downloadImage"))
    }

    @Test("The host refuses an older epoch or revision, another cluster, and another Kubernetes version")
    func refusesInvalidRepairs() {
        let rows: [(change: (inout HostTask) -> Void, reason: HostTaskStatus.Reason)] = [
            ({ $0.epoch = 1 }, .staleFencingToken),
            ({ $0.target?.revision = "edge-2-1-0123456789" }, .invalidTask),
            ({ $0.target?.revision = "other-2-3-0123456789" }, .invalidTask),
            ({ $0.target?.kubernetesVersion = "1.33.7" }, .invalidTask),
        ]
        for (index, row) in rows.enumerated() {
            var world = Self.broken(row.change)
            #expect(Self.repair(&world)?.reason == row.reason && world.bootsOfNew == 0, "row \(index)")
        }
    }

    @Test("The host drops a repair if an API server returns before the gate")
    func yieldsToSite() {
        var world = Self.broken()
        world.failing["downloadImage"] = .init(failure: HostFailure(.network, "no route"))
        #expect(Self.repair(&world, rounds: 30)?.phase == .downloading)
        world.changeHealth = { _, _ in }
        world.run(rounds: 30) { _ in false }
        #expect(world.reports.last?.repair?.reason == .superseded && world.bootsOfNew == 0)
    }

    @Test(
        "The returning site neither undoes nor repeats the repair",
        arguments: [("broken", 2, HostTaskStatus.Phase.done), ("never started", 2, .refused), ("repair", 3, .done)])
    func outlastsSiteTasks(id: String, sequence: Int, phase: HostTaskStatus.Phase) {
        var world = Self.broken()
        _ = Self.repair(&world)
        // The host cleans up after its report.
        world.run(rounds: 1) { _ in false }
        let before = world.performed
        var task = Self.breaking
        (task.id, task.target) = (id, Self.state(sequence))
        world.changeHealth = { _, _ in }
        world.feed(.specChanged(HostSpec(task: task)))
        world.run(rounds: 10) { _ in false }
        #expect(world.status?.id == id && world.status?.phase == phase)
        #expect(world.performed == before)
        #expect(world.configured == Self.state(3).revision)
    }
}
