import ControlLoop
import CorbelAPI
import Testing

@testable import HostStateMachine
@testable import Simulator

/// Invariants of the host that no planted reconciler can break, since the real agent never does any of this.
@Suite("Host invariants")
struct HostInvariantTests {
    private let world = SimulatedWorld(seed: 1, configuration: .one)

    @Test("Writing the booted or committed slot is caught")
    func detectsWriteToGoodSlot() {
        var invariant = GoodSlotInvariant()
        #expect(!invariant.observe(.writesSlot(host: 0, slot: .a, digest: "new"), in: world).isEmpty)
        #expect(invariant.observe(.writesSlot(host: 0, slot: .b, digest: "new"), in: world).isEmpty)
    }

    @Test("Committing a slot that is not booted, or an unhealthy system, is caught")
    func detectsInvalidCommit() {
        var world = world
        var invariant = GoodSlotInvariant()
        let other = world.machines[0].disk.blocks.write(BootVariables(committed: .b))
        #expect(!invariant.observe(.writesVariables(host: 0, other, isCommit: false), in: world).isEmpty)
        #expect(!invariant.observe(.writesVariables(host: 0, other, isCommit: true), in: world).isEmpty)
        let same = world.machines[0].disk.blocks.write(BootVariables(committed: .a))
        #expect(invariant.observe(.writesVariables(host: 0, same, isCommit: true), in: world).isEmpty)
        world.behaviours[world.machines[0].digest ?? ""] = .unhealthy
        #expect(!invariant.observe(.writesVariables(host: 0, same, isCommit: true), in: world).isEmpty)
    }

    @Test("A host that never boots again is caught")
    func detectsBrickedHost() {
        var world = world
        world.behaviours[world.machines[0].digest ?? ""] = .panics
        world.run(for: .seconds(1200))
        #expect(world.violations.contains { $0.invariant == "every host always has a good slot" })
    }

    @Test("Writing an image again to a host where it failed to boot is caught")
    func detectsRetryOfUnbootableImage() {
        var world = world
        var invariant = RetryInvariant()
        world.behaviours["bad"] = .panics
        world.machines[0].disk.slots.b = SlotContent(version: "2.0.0", digest: "bad")
        var variables = BootVariables(committed: .a)
        variables.first = .b
        let trial = world.machines[0].disk.blocks.write(variables)
        world.machines[0].disk.apply(trial, isTorn: false)
        for slot in [Slot.b, .a] {
            world.machines[0].bootedSlot = slot
            #expect(invariant.observe(.booted(host: 0), in: world).isEmpty)
        }
        #expect(!invariant.observe(.writesSlot(host: 0, slot: .b, digest: "bad"), in: world).isEmpty)
        #expect(invariant.observe(.writesSlot(host: 0, slot: .b, digest: "good"), in: world).isEmpty)
        #expect(invariant.observe(.writesSlot(host: 1, slot: .b, digest: "bad"), in: world).isEmpty)
    }

    private func update(attempt: Int) -> TaskProgress {
        let target = HostState(
            revision: "edge-2", osVersion: "2.0.0", osImage: "os:2", osDigest: "bad", kubernetesVersion: "1.34.1")
        let task = HostTask(
            id: "update-edge-2-\(attempt)", type: .repave, target: target, epoch: 1, leaseTransitions: 0)
        return TaskProgress(task: task, step: .rebooting, previous: nil, newSlot: .b, bootID: "")
    }

    private func report(_ cause: HostTaskStatus.Cause) -> HostReport {
        HostReport(
            task: HostTaskStatus(id: "update-edge-2-1", phase: .reverted, cause: cause, reason: .notHealthy),
            running: nil, booted: .a, committed: .a, slots: HostSlots(), failedImages: [], fencingToken: FencingToken(),
            bootID: "")
    }

    @Test("Writing or starting an image again from which a host has rolled back is caught")
    func detectsRetryAfterRollback() {
        for cause in [HostTaskStatus.Cause.host, .cluster] {
            var world = world
            var invariant = RetryInvariant()
            world.machines[0].disk.slots.b = SlotContent(version: "2.0.0", digest: "bad")
            world.machines[0].disk.journal = HostJournal.encode([.progress(update(attempt: 1))])
            for slot in [Slot.a, .b, .a] {
                world.machines[0].bootedSlot = slot
                #expect(invariant.observe(.booted(host: 0), in: world).isEmpty)
            }
            #expect(invariant.observe(.reports(host: 0, report(cause)), in: world).isEmpty)
            var variables = BootVariables(committed: .a)
            (variables.first, variables.b.triesLeft) = (.b, 3)
            let trial = world.machines[0].disk.blocks.write(variables)
            let isBlamed = cause == .host
            #expect(invariant.observe(.writesVariables(host: 0, trial, isCommit: false), in: world).isEmpty != isBlamed)
            #expect(invariant.observe(.writesSlot(host: 0, slot: .b, digest: "bad"), in: world).isEmpty != isBlamed)
            world.machines[0].agent.stateMachine.record.current = update(attempt: 2)
            #expect(
                invariant.observe(.writesSlot(host: 0, slot: .b, digest: "bad"), in: world).isEmpty, "a user retries")
        }
    }

    @Test("Upgrading Kubernetes again in the same attempt at an update is caught")
    func detectsRetryOfFailedUpgrade() {
        var world = world
        var invariant = RetryInvariant()
        for attempt in 1...2 {
            world.machines[0].agent.stateMachine.record.current = update(attempt: attempt)
            #expect(invariant.observe(.upgrades(host: 0, to: "1.34.1"), in: world).isEmpty)
            #expect(invariant.observe(.reports(host: 0, report(.cluster)), in: world).isEmpty)
        }
        world.machines[0].agent.stateMachine.record.current = update(attempt: 1)
        #expect(!invariant.observe(.upgrades(host: 0, to: "1.34.1"), in: world).isEmpty)
    }

    @Test("Reconcilers that replace each other's tasks are caught")
    func detectsTaskChurn() {
        var invariant = TaskChurnInvariant()
        func violated(by tasks: [String]) -> [String] {
            tasks.flatMap { id -> [String] in
                var machine = HostMachine(namespace: "site", name: "edge-a")
                machine.task = HostTask(id: id, type: .reset, epoch: 1, leaseTransitions: 0)
                let object = Unstructured(json: machine.json)
                return invariant.observe(.write(.update(object), .site(0), author: "somebody"), in: world)
            }
        }
        #expect(violated(by: Array(repeating: "1", count: 200)).isEmpty)
        #expect(violated(by: (0..<200).map { $0.isMultiple(of: 2) ? "1" : "2" }).count == 1)
    }

    @Test("A host that initialises a cluster that other hosts already run is caught")
    func detectsSecondInitialisation() {
        var world = world
        var machine = HostMachine(namespace: "site", name: "a")
        machine.task = HostTask(
            id: "1", type: .bootstrap, epoch: 1, leaseTransitions: 0,
            parameters: TaskParameters { $0.mode = .initialize })
        world.machines[0].agent.seen = machine
        #expect(JoinInvariant().observe(.joins(host: 0), in: world).isEmpty)
        world.machines[1].disk.hasDatastoreMember = true
        world.sites[0].etcd.promote(1)
        #expect(JoinInvariant().observe(.joins(host: 0), in: world).isEmpty, "the other host has been released")
        let key = world.machines[1].key
        world.sites[0].apiServer.put(HostMachine(namespace: key.namespace, name: key.name), now: world.now)
        #expect(JoinInvariant().observe(.joins(host: 0), in: world).count == 1)
        #expect(JoinInvariant().observe(.joins(host: 2), in: world).isEmpty)
    }

    @Test("A reset host that rejoins a force-detached site is caught")
    func detectsRejoinOfDetachedSite() {
        for isAtSite in [false, true] {
            var world = world
            var invariant = ForceDetachInvariant()
            var cluster = world.clusterAtHub(0)
            cluster.json["status", "owner"] = isAtSite ? "Site" : "Hub"
            world.hub.put(cluster, now: world.now)
            #expect(invariant.observe(.resets(host: 0), in: world).isEmpty)
            #expect(invariant.observe(.joins(host: 0), in: world).isEmpty, "its own site has reset it")
            let key = world.machines[0].resetKey
            world.hub.put(HostMachine(namespace: key.namespace, name: key.name), now: world.now)
            #expect(invariant.observe(.resets(host: 0), in: world).isEmpty)
            #expect(invariant.observe(.joins(host: 0), in: world).isEmpty == isAtSite)
        }
    }
}
