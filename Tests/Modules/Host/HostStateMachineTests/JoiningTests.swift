import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("Joining a cluster")
struct JoiningTests {
    /// Returns a host without a cluster that has to initialize or join one.
    private func joining(
        _ id: String = "t1", as target: HostState = CrashWorld.old, parameters: TaskParameters = TaskParameters()
    ) -> CrashWorld {
        var task = CrashWorld.task(.bootstrap, id: id, parameters: parameters)
        task.target = target
        var world = CrashWorld(.good, task: task)
        world.journal = []
        return world
    }

    private func run(_ world: inout CrashWorld) -> HostTaskStatus? {
        world.boot()
        world.run(rounds: 700)
        #expect(world.violations == [])
        return world.status
    }

    @Test("A host without a cluster bootstraps with the image that the task names")
    func bootstrapsWithTargetImage() {
        for (target, performs) in [
            (CrashWorld.old, ["bootstrap"]),
            (CrashWorld.new, ["bootVariables", "reboot", "bootstrap", "commit", "bootVariables"]),
        ] {
            var world = joining(as: target)
            #expect(run(&world)?.phase == .done, "\(world.performed)")
            #expect(Array(world.performed.suffix(performs.count)) == performs)
            #expect(world.stateMachine.record.running == target)
        }
    }

    @Test("A host that has lost its journal does not initialize its cluster again", arguments: [true, false])
    func initializesOnce(hasDatastoreMember: Bool) {
        func machine(
            _ number: Int, _ parameters: TaskParameters = TaskParameters(), reporting status: HostTaskStatus?
        ) -> HostMachine {
            var machine = HostMachine(namespace: "site", name: "edge-a")
            machine.task = CrashWorld.task(.bootstrap, id: "bootstrap-r1-\(number)", parameters: parameters)
            machine.task?.parameters.mode = .initialize
            machine.task?.target = CrashWorld.old
            machine.taskStatus = status
            return machine
        }
        let done = HostTaskStatus(id: "bootstrap-r1-1", phase: .done)
        let updated = HostTaskStatus(id: "update-r1-1", phase: .done)
        let initialized = TaskParameters { $0.isClusterInitialized = true }
        for known in [machine(1, reporting: done), machine(1, initialized, reporting: updated)] {
            var world = CrashWorld(.good)
            (world.journal, world.hasDatastoreMember, world.spec) = ([], hasDatastoreMember, HostSpec(known))
            world.spec.reportedRunning = CrashWorld.old
            let status = run(&world)
            #expect(status?.phase == (hasDatastoreMember ? .done : .refused), "\(world.performed)")
            #expect(!world.performed.contains("bootstrap"))
            #expect((world.reports.last?.running?.kubernetesVersion.isEmpty ?? true) != hasDatastoreMember)
            if hasDatastoreMember { continue }
            // The next attempt has another name, and the agent may have restarted.
            world.spec = HostSpec(machine(2, reporting: status))
            #expect(run(&world)?.id == "bootstrap-r1-2")
            #expect(world.status?.phase == .refused && !world.performed.contains("bootstrap"))
        }
    }

    @Test("A member with a damaged journal line neither joins again nor rolls back if it is unhealthy")
    func damagedJournalDoesNotRejoin() {
        var member = joining()
        #expect(run(&member)?.phase == .done)
        let lines = member.journal.split(separator: UInt8(ascii: "\n"))
        for damaged in lines.indices {
            var (world, rest) = (member, lines)
            rest[damaged] = [0]
            world.journal = rest.flatMap { $0 + [UInt8(ascii: "\n")] }
            world.behaviours[CrashWorld.oldDigest] = .neverHealthy
            world.boot()
            world.run(rounds: 100) { _ in false }
            #expect(world.status?.phase == .done, "without \(String(decoding: lines[damaged], as: UTF8.self))")
            #expect(world.performed.count { $0 == "bootstrap" } == 1 && !world.performed.contains("resetHost"))
        }
    }

    @Test("An unhealthy host that is asked to initialize an existing cluster keeps its data")
    func existingMemberKeepsData() {
        for hasStarted in [true, false] {
            var world = joining(parameters: TaskParameters { $0.mode = .initialize })
            world.spec.isClusterInitialized = hasStarted
            world.behaviours[CrashWorld.oldDigest] = .neverHealthy
            #expect(run(&world)?.phase == (hasStarted ? .failed : .reverted), "\(world.performed)")
            #expect(world.performed.contains("resetHost") != hasStarted)
        }
    }

    @Test(
        "A join does not wait for the pod network or system pods, which only members get",
        arguments: [CrashWorld.Behaviour.noPodNetwork, .systemPodFails])
    func joinsWithoutPodNetwork(_ behaviour: CrashWorld.Behaviour) {
        var world = joining()
        world.behaviours[CrashWorld.oldDigest] = behaviour
        #expect(run(&world)?.phase == .done, "\(world.performed)")
        #expect(!world.performed.contains("resetHost"))
    }

    @Test("A failed join in a new slot is rolled back without blaming the image, and can be retried")
    func failedJoinDoesNotBlameImage() {
        var world = joining("bootstrap-r2-1", as: CrashWorld.new)
        world.failing["bootstrap"] = .init(failure: HostFailure(.commandFailed, "kubeadm ended with 127"))
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.reason == .commandFailed, "\(String(describing: status))")
        #expect(world.stateMachine.record.failedImages == [])
        world.failing = [:]
        world.assign(HostSpec(task: CrashWorld.task(.bootstrap, id: "bootstrap-r2-2")))
        #expect(run(&world)?.phase == .done)
    }

    @Test("A failed join is undone before the host returns to its old slot, however long etcd needs its member")
    func undoesJoinBeforeReturningToOldSlot() {
        var world = joining(as: CrashWorld.new)
        world.failing["bootstrap"] = .init(failure: HostFailure(.commandFailed, "kubeadm ended with 1"))
        world.failing["resetHost"] = .init(failure: HostFailure(.cancelled, "etcd needs this member"), times: 12)
        #expect(run(&world)?.phase == .reverted, "\(world.performed)")
        #expect(world.booted == .a && world.performed.contains("resetHost"))
    }

    @Test("A host that cannot be reset after a failed join returns to its old slot anyway, and can join again")
    func returnsToOldSlotAfterFailedReset() {
        var world = joining("bootstrap-r2-1", as: CrashWorld.new)
        world.failing["bootstrap"] = .init(failure: HostFailure(.commandFailed, "kubeadm join ended with 1"))
        world.failing["resetHost"] = .init(failure: HostFailure(.commandFailed, "kubeadm reset ended with 1"), times: 5)
        let status = run(&world)
        #expect(status?.phase == .reverted && world.booted == .a, "\(world.performed)")
        let message = "kubeadm join ended with 1; cannot be undone: kubeadm reset ended with 1"
        #expect(status?.message == message)
        world.failing = [:]
        world.assign(HostSpec(task: CrashWorld.task(.bootstrap, id: "bootstrap-r2-2")))
        #expect(world.status?.phase == .done && world.booted == .b, "\(world.performed)")
        #expect(world.violations == [])
    }

    @Test("A joining host does not roll back while its cluster is unreachable, since it may already vote in etcd")
    func joinWaitsForUnreachableCluster() {
        for mode in [HostConfig.Mode.join, .initialize] {
            var world = joining(parameters: TaskParameters { $0.mode = mode })
            world.failing["bootstrap"] = .init(failure: HostFailure(.unavailable, "the API server is unreachable"))
            world.boot()
            world.run(rounds: 400)
            #expect(world.status?.phase == (mode == .join ? .applying : .reverted))
            world.failing = [:]
            world.run()
            #expect(world.status?.phase == (mode == .join ? .done : .reverted))
        }
    }

    @Test("An interrupted reset continues without starting Kubernetes again")
    func continuesInterruptedReset() {
        var world = CrashWorld(.good, task: CrashWorld.task(.reset))
        world.failing["resetHost"] = .init(failure: HostFailure(.cancelled, "the agent has stopped"))
        world.boot()
        world.run(rounds: 2)
        let before = world.occasions.count
        world.failing = [:]
        world.boot()
        world.run()
        #expect(world.status?.phase == .done && world.occasions.count == before, "\(world.performed)")
    }

    @Test("A joining host resets on request, even if its cluster is unreachable")
    func resetsWithUnreachableCluster() {
        var world = joining(parameters: TaskParameters { $0.mode = .join })
        world.failing["bootstrap"] = .init(failure: HostFailure(.unavailable, "the API server is unreachable"))
        world.boot()
        world.run(rounds: 400)
        var reset = CrashWorld.task(.reset, id: "reset-1")
        reset.target = nil
        world.assign(HostSpec(task: reset))
        world.run()
        #expect(world.status?.phase == .done && world.performed.last == "resetHost", "\(world.performed)")
    }

    @Test(
        "A host that is being reset does not wait for its cluster to become healthy",
        arguments: [CrashWorld.Behaviour.clusterFails, .neverHealthy, .neverKnown])
    func leavesUnhealthyCluster(health: CrashWorld.Behaviour) {
        for var world in [joining(as: CrashWorld.new), CrashWorld(.good)] {
            world.spec.task?.validateLimit = .seconds(86_400)
            world.behaviours = [CrashWorld.oldDigest: health, CrashWorld.newDigest: health]
            world.boot()
            world.run { $0.status?.phase == .validating }
            var reset = CrashWorld.task(.reset, id: "reset-1")
            reset.target = nil
            world.assign(HostSpec(task: reset))
            #expect(world.status?.id == "reset-1" && world.status?.phase == .done, "\(world.performed)")
            #expect(world.stateMachine.record.failedImages == [])
        }
    }

    @Test("A former control-plane host is upgraded as a worker, even if a late check has still seen its etcd member")
    func upgradesFormerMemberAsWorker() {
        var reset = CrashWorld.task(.reset, id: "reset-1")
        reset.target = nil
        var world = CrashWorld(.good, task: reset)
        #expect(run(&world)?.phase == .done)
        world.run(rounds: 1) { _ in false }
        world.hasDatastoreMember = false
        var join = CrashWorld.task(.bootstrap, id: "bootstrap-r1-1")
        join.target = CrashWorld.old
        world.assign(HostSpec(task: join))
        var upgrade = CrashWorld.task(.upgradeKubernetes, id: "update-r2-1")
        upgrade.target?.kubernetesVersion = "1.34.1"
        world.assign(HostSpec(task: upgrade))
        #expect(world.status?.id == "update-r2-1" && world.status?.phase == .done, "\(world.performed)")
        #expect(!world.performed.contains { $0.hasPrefix("snapshotDatastore") }, "a worker has none to save")
    }

    @Test("A join that times out or fails is the cluster's failure if the cluster is unreachable")
    func attributesJoinFailures() {
        for kind in HostFailure.Kind.allCases {
            let failure = HostFailure(kind, "kubeadm ended with 1")
            let blamesCluster = kind == .timeout || kind == .commandFailed || kind == .startFailed
            #expect(failure.attributed(isClusterAvailable: false).kind == (blamesCluster ? .unavailable : kind))
            #expect(failure.attributed(isClusterAvailable: true) == failure)
        }
    }

    @Test("An upgrade waits for etcd's quorum, unless the host is being reset")
    func confirmsQuorumBeforeUpgrade() {
        for leaves in [false, true] {
            var world = CrashWorld(.good, task: CrashWorld.task(.upgradeKubernetes))
            world.failing["confirmQuorum"] = .init(failure: HostFailure(.unavailable, "etcd needs this member"))
            world.boot()
            world.run(rounds: 400)
            #expect(world.status?.phase == .applying)
            #expect(!world.performed.contains { $0.hasPrefix("upgrade") })
            if leaves {
                var reset = CrashWorld.task(.reset, id: "reset-1")
                reset.target = nil
                world.assign(HostSpec(task: reset))
            } else {
                world.failing = [:]
            }
            world.run()
            #expect(world.status?.phase == .done)
            #expect(world.performed.contains { $0.hasPrefix("upgrade") })
            #expect(world.performed.contains("resetHost") == leaves, "\(world.performed)")
        }
    }

    @Test(
        "The gate closes again for a host that waits for etcd's quorum, unless its upgrade has started",
        arguments: [false, true])
    func returnsToGate(hasStarted: Bool) {
        let failure = HostFailure(.unavailable, "etcd needs this member")
        let upgrade = "upgrade to \(CrashWorld.new.kubernetesVersion)"
        var world = CrashWorld(.good, task: CrashWorld.task(.upgradeKubernetes))
        if hasStarted {
            world.failing[upgrade] = .init(failure: failure, times: 1)
            world.boot()
            world.run(rounds: 200) { $0.failing[upgrade]?.times == 0 }
        }
        world.failing["confirmQuorum"] = .init(failure: failure)
        if !hasStarted { world.boot() }
        world.run(rounds: 200) { $0.status?.reason == .waitingForDatastore }
        #expect(world.status?.reason == .waitingForDatastore)
        var spec = world.spec
        spec.task?.gate = .prepare
        world.assign(spec)
        #expect(world.status?.phase == (hasStarted ? .applying : .prepared))
        world.failing = [:]
        world.run(rounds: 200)
        #expect(world.status?.phase == (hasStarted ? .done : .prepared))
        spec.task?.gate = .proceed
        world.assign(spec)
        #expect(world.status?.phase == .done)
    }

    @Test("The gate also closes again after the agent has restarted while the host waits to reboot")
    func returnsToGateAfterRestart() {
        var task = CrashWorld.task()
        task.gate = .prepare
        var world = CrashWorld(.good, task: task)
        world.failing["confirmQuorum"] = .init(failure: HostFailure(.unavailable, "etcd needs this member"))
        world.boot()
        world.run { $0.status?.phase == .prepared }
        task.gate = .proceed
        world.spec.task = task
        for _ in 0..<2 {
            world.boot()
            world.run(rounds: 50) { $0.status?.reason == .waitingForDatastore }
        }
        task.gate = .prepare
        world.assign(HostSpec(task: task))
        #expect(world.status?.phase == .prepared && !world.performed.contains("reboot"))
    }

    @Test("Undoing an upgrade also waits for etcd's quorum, and the wait is not a failure")
    func confirmsQuorumBeforeRollback() {
        let failure = HostFailure(.unavailable, "etcd needs this member")
        var world = CrashWorld(.good, task: CrashWorld.task(.upgradeKubernetes))
        world.failing["confirmQuorum"] = .init(failure: failure, times: 10)
        world.failing["upgrade to \(CrashWorld.new.kubernetesVersion)"] = .init(failure: failure, times: 1)
        world.boot()
        world.run(rounds: 2000) { $0.status?.phase == .validating }
        #expect(world.performed.contains { $0.hasPrefix("upgrade") }, "\(world.performed)")
        world.behaviours[CrashWorld.oldDigest] = .neverHealthy
        world.failing["confirmQuorum"] = .init(failure: failure)
        world.run(rounds: 2000)
        #expect(!world.performed.contains { $0.hasPrefix("undo") })
        #expect(world.status?.message.contains(failure.message) ?? false, "\(world.reports.last)")
        world.behaviours[CrashWorld.oldDigest] = .good
        world.failing = [:]
        world.run()
        #expect(world.status?.phase == .reverted && world.performed.contains { $0.hasPrefix("undo") })
    }
}
