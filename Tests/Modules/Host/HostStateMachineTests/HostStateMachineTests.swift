import CorbelAPI
import Testing

@testable import HostStateMachine

@Suite("Host tasks")
struct HostStateMachineTests {
    struct Row: Sendable, CustomTestStringConvertible {
        var type: HostTask.TaskType
        var parameters: TaskParameters = TaskParameters()
        var performs: [String]
        var testDescription: String { type.rawValue }
    }

    private static let rows: [Row] = [
        Row(type: .reloadConfiguration, performs: ["configure r1", "configure r2"]),
        Row(
            type: .restartServices, parameters: TaskParameters { $0.services = ["kubelet", "containerd"] },
            performs: ["configure r1", "configure r2", "restart kubelet,containerd"]),
        Row(type: .reboot, performs: ["configure r1", "configure r2", "reboot", "configure r2"]),
        Row(
            type: .upgradeKubernetes,
            performs: ["configure r1", "snapshotDatastore before-r2", "upgrade to 1.34.1", "configure r2"]),
        Row(
            type: .removeDatastoreMember, parameters: TaskParameters { $0.member = "m" },
            performs: ["configure r1", "removeDatastoreMember m"]),
        Row(type: .moveDatastoreLeader, performs: ["configure r1", "moveDatastoreLeader"]),
        Row(
            type: .snapshotDatastore, parameters: TaskParameters { $0.snapshot = "s" },
            performs: ["configure r1", "snapshotDatastore s"]),
        Row(type: .renewCertificates, performs: ["configure r1", "renew"]),
        Row(
            type: .renewCertificates, parameters: TaskParameters { $0.withinSeconds = 60 },
            performs: ["configure r1", "renew expiring"]),
        Row(type: .reset, performs: ["configure r1", "resetHost", "reboot"]),
        Row(
            type: .reset, parameters: TaskParameters { $0.forgetsSite = true },
            performs: ["configure r1", "resetHost", "forgetSite", "reboot"]),
    ]

    @Test("Each task type performs exactly its own actions", arguments: rows)
    func performsActionsOfTaskType(_ row: Row) {
        var task = CrashWorld.task(row.type, parameters: row.parameters)
        if row.type == .upgradeKubernetes { task.target?.kubernetesVersion = "1.34.1" }
        if row.type == .removeDatastoreMember { task.target = nil }
        var world = CrashWorld(.good, task: task)
        let status = run(&world)
        #expect(status?.phase == .done)
        #expect(world.performed == row.performs)
        #expect(world.booted == .a)
    }

    @Test(
        "Task types that restart kubelet for a changed configuration",
        arguments: [
            (HostTask.TaskType.repave, true), (.upgradeKubernetes, true), (.restartServices, false), (.reboot, false),
            (.reloadConfiguration, false),
        ])
    func restartsNode(_ type: HostTask.TaskType, _ restarts: Bool) {
        var world = CrashWorld(.good, task: CrashWorld.task(type))
        #expect(run(&world)?.phase == .done)
        #expect(world.occasions.prefix(2) == [.start, .task(restartsNode: restarts)])
    }

    @Test(
        "A reboot upgrades Kubernetes first if its version changes, and a rollback undoes that",
        arguments: [true, false])
    func rebootWithKubernetes(_ succeeds: Bool) {
        var task = CrashWorld.task(.reboot)
        task.target?.kubernetesVersion = "1.34.1"
        var world = CrashWorld(.good, task: task)
        if !succeeds { world.failing["configure r2"] = .init(failure: HostFailure(.invalid, "no such flag")) }
        #expect(run(&world)?.phase == (succeeds ? .done : .reverted))
        let start = ["configure r1", "snapshotDatastore before-r2", "upgrade to 1.34.1"]
        let end =
            succeeds
            ? ["configure r2", "reboot", "configure r2"]
            : ["undo to 1.33.6", "configure r1", "reboot", "configure r1"]
        #expect(world.performed == start + end)
    }

    @Test("Each task type survives a power cut at any action", arguments: rows, CrashWorld.Cut.allCases)
    func everyTaskTypeSurvivesPowerCut(_ row: Row, _ cut: CrashWorld.Cut) {
        let start = CrashWorld(.good, task: CrashWorld.task(row.type, parameters: row.parameters))
        var undisturbed = start
        #expect(run(&undisturbed)?.phase == .done)
        for action in 1...undisturbed.actions {
            var world = start
            world.cuts = [.init(action: action, kind: cut)]
            #expect(run(&world)?.phase == .done, "cut \(action): \(world.performed)")
        }
    }

    @Test("A failed Kubernetes upgrade is rolled back, and the host reports what cannot be undone")
    func upgradeRollback() {
        var task = CrashWorld.task(.upgradeKubernetes)
        task.target?.kubernetesVersion = "1.34.1"
        var world = CrashWorld(.good, task: task)
        let failure = HostFailure(.invalid, "no such version", cannotBeUndone: ["the CRDs stay"])
        world.failing["upgrade to 1.34.1"] = .init(failure: failure)
        let status = run(&world)
        #expect(status?.phase == .reverted, "\(world.performed)")
        #expect(status?.message.hasSuffix("cannot be undone: the CRDs stay") ?? false)
        #expect(world.performed.suffix(2) == ["undo to 1.33.6", "configure r1"])
        #expect(world.stateMachine.record.running == CrashWorld.old)
    }

    @Test("A host whose rollback has failed repairs what the upgrade has left behind, without another task")
    func repairsAfterFailedRollback() {
        var task = CrashWorld.task(.upgradeKubernetes)
        task.target?.kubernetesVersion = "1.34.1"
        var world = CrashWorld(.good, task: task)
        for step in ["upgrade to 1.34.1", "undo to 1.33.6"] {
            world.failing[step] = .init(failure: HostFailure(.invalid, "no such version"))
        }
        #expect(run(&world)?.phase == .failed)
        #expect(world.performed.last != "configure r1", "\(world.performed)")
        // More often than the agent tries at its start.
        world.failing["configure r1"] = .init(failure: HostFailure(.noSpace, "disk full"), times: 12)
        world.run(rounds: 500) { $0.performed.last == "configure r1" }
        #expect(world.performed.last == "configure r1", "\(world.performed)")
    }

    /// A host that rolls back its system while the cluster is unavailable, which blocks restoring its
    /// configuration.
    private var rollingBackWithoutCluster: CrashWorld {
        var world = CrashWorld(.neverHealthy)
        world.boot()
        world.run { $0.booted == .b }
        let failure = HostFailure(.unavailable, "etcd cannot spare this member")
        world.failing["configure r1"] = .init(failure: failure)
        return world
    }

    @Test("A rollback restores the configuration, and waits if that needs the cluster")
    func configurationRollback() {
        var world = rollingBackWithoutCluster
        world.run(rounds: 30)
        #expect(world.status?.phase == .applying && world.booted == .a, "\(world.performed)")
        world.failing = [:]
        world.run()
        #expect(world.status?.phase == .reverted)
        #expect(world.performed.last == "configure r1", "\(world.performed)")
        #expect(world.violations == [])
    }

    @Test("A rollback that waits too long fails, and the configuration is restored once the cluster is available")
    func restoresConfigurationAfterFailedRollback() {
        var world = rollingBackWithoutCluster
        world.run()
        #expect(world.status?.phase == .failed && world.status?.reason == .unavailable, "\(world.performed)")
        var removal = CrashWorld.task(
            .removeDatastoreMember, id: "remove", parameters: TaskParameters { $0.member = "dead" })
        removal.target = nil
        world.assign(HostSpec(task: removal))
        #expect(world.status?.phase == .done && world.performed.last == "removeDatastoreMember dead")
        // Longer than the agent retries after its start.
        world.run(rounds: 500) { _ in false }
        #expect(world.configured == "r2")
        world.failing = [:]
        world.run(rounds: 100) { $0.configured == "r1" }
        #expect(world.configured == "r1", "\(world.performed)")
        #expect(world.violations == [])
    }

    @Test(
        "A failed download fails the task and changes nothing",
        arguments: [(HostFailure.Kind.noSpace, HostTaskStatus.Cause.host), (.notFound, .cluster), (.invalid, .cluster)])
    func failedDownloadChangesNothing(_ kind: HostFailure.Kind, _ cause: HostTaskStatus.Cause) {
        var world = CrashWorld(.good)
        world.failing["downloadImage"] = .init(failure: HostFailure(kind, "no"))
        // The host waits some hours for free space.
        let status = run(&world, rounds: 4000)
        #expect(
            status?.phase == .failed && status?.cause == cause && status?.reason == kind.reason,
            "\(world.performed)")
        #expect(world.stateMachine.record.failedImages == [] && world.slots.b == nil)
    }

    @Test("A host without free space waits and continues once there is some")
    func waitsForFreeSpace() {
        for step in ["downloadImage", "snapshotDatastore before-r2"] {
            var task = CrashWorld.task()
            if step != "downloadImage" {
                task = CrashWorld.task(.upgradeKubernetes)
                task.target?.kubernetesVersion = "1.34.1"
            }
            var world = CrashWorld(.good, task: task)
            world.failing[step] = .init(failure: HostFailure(.noSpace, "disk full"), times: 9)
            #expect(run(&world)?.phase == .done, "\(world.performed)")
            #expect(world.failing[step]?.times == 0)
            #expect(world.reports.contains { $0.task?.message.contains("disk full") ?? false })
        }
    }

    @Test("A new OS image without free space is rolled back in the end, and its image is not blamed")
    func noSpaceAfterReboot() {
        var world = CrashWorld(.good)
        world.failing["configure r2"] = .init(failure: HostFailure(.noSpace, "disk full"), times: 100)
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.reason == .noSpace, "\(world.performed)")
        #expect(world.stateMachine.record.failedImages == [])
        #expect(world.failing["configure r2"]?.times == 100 - world.stateMachine.configuration.spaceAttempts)
    }

    @Test("An image that is too large for its slot is not written again")
    func oversizedImageIsNotRetried() {
        var world = CrashWorld(.good)
        world.failing["writeSlot"] = .init(failure: HostFailure(.noSpace, "too large"), times: 9)
        #expect(run(&world)?.phase == .failed)
        #expect(world.failing["writeSlot"]?.times == 8)
    }

    @Test("A download over a bad network is retried for as long as it takes")
    func retriesDownloadForever() {
        var world = CrashWorld(.good)
        world.failing["downloadImage"] = .init(failure: HostFailure(.network, "reset by peer"), times: 100)
        #expect(run(&world, rounds: 7000)?.phase == .done)
        #expect(world.failing["downloadImage"]?.times == 0)
    }

    @Test("A host does not reboot by itself while etcd needs it, neither to update nor to roll back")
    func rebootWaitsForQuorum() {
        let failure = HostFailure(.unavailable, "etcd would lose its quorum without this host")
        for phase in [HostTaskStatus.Phase.prepared, .validating] {
            var task = CrashWorld.task()
            task.gate = .prepare
            var world = CrashWorld(phase == .prepared ? .good : .neverHealthy, task: task)
            world.boot()
            world.run { $0.status?.phase == .prepared }
            world.spec.task?.gate = .proceed
            world.boot()
            if phase == .validating { world.run { $0.status?.phase == phase } }
            let reboots = world.performed.filter { $0 == "reboot" }.count
            world.failing["confirmQuorum"] = .init(failure: failure)
            world.run(rounds: 400)
            #expect(world.performed.filter { $0 == "reboot" }.count == reboots)
            #expect(world.status?.message.contains("etcd would lose its quorum") ?? false, "\(world.reports.last)")
            #expect(world.status?.reason == (phase == .prepared ? .waitingForDatastore : .reverting))
            world.failing = [:]
            world.run()
            #expect(world.status?.phase == (phase == .prepared ? .done : .reverted))
            #expect(world.violations == [])
        }
    }

    @Test("A journal that cannot be written blocks the task, and is rewritten once possible")
    func unwritableJournalBlocksTask() {
        var world = CrashWorld(.good)
        let failure = HostFailure(.noSpace, "disk full")
        world.failing = [
            "writeJournal": .init(failure: failure, times: 1), "rewriteJournal": .init(failure: failure, times: 2),
        ]
        #expect(run(&world)?.phase == .done)
        #expect(world.reports.contains { $0.task?.reason == .journalNotWritable })
        #expect(world.performed.contains("rewriteJournal"))
        #expect(HostJournal.replay(world.journal).damage == nil)
    }

    @Test("A host that cannot write its journal still reports its slot and the recorded phase of its task")
    func reportsWithUnwritableJournal() throws {
        var world = CrashWorld(.good)
        world.boot()
        world.run { $0.booted == .b }
        let before = world.reports.count
        let failure = HostFailure(.noSpace, "disk full")
        world.failing = ["writeJournal": .init(failure: failure), "rewriteJournal": .init(failure: failure)]
        world.run(rounds: 10)
        let report = try #require(world.reports.dropFirst(before).last)
        #expect(report.booted == .b && report.task?.phase == .rebooting && report.task?.reason == .journalNotWritable)
        // If the journal is lost, only the HostMachine's status still has what the host runs.
        var machine = HostMachine(namespace: "site", name: "edge-a")
        machine.running = CrashWorld.old
        report.write(into: &machine)
        #expect(machine.running == CrashWorld.old)
        world.failing = [:]
        world.run()
        #expect(world.status?.phase == .done && world.reports.last?.running == CrashWorld.new)
    }

    @Test("A host rolls back if its health is still unknown at the limit")
    func rollsBackOnUnknownHealth() {
        var world = CrashWorld(.neverKnown)
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.cause == .cluster && status?.reason == .healthUnknown)
    }

    @Test("A new OS image is not committed if its health checks stall")
    func stalledHealthChecks() {
        var world = CrashWorld(.good)
        world.boot()
        world.run { $0.stateMachine.record.current?.step == .validating && $0.stateMachine.health.verdict == .healthy }
        world.checksHealth = false
        world.run { $0.booted == .a }
        world.checksHealth = true
        world.run()
        #expect(!world.performed.contains("commit"))
        #expect(world.status?.phase == .reverted && world.status?.reason == .healthUnknown)
    }

    @Test("There is no spare slot while the booted slot is on trial")
    func noSpareSlotDuringTrial() {
        #expect(SpareSlot(booted: .a, committed: .a)?.slot == .b)
        #expect(SpareSlot(booted: .b, committed: .b)?.slot == .a)
        #expect(SpareSlot(booted: .a, committed: .b) == nil)
        #expect(SpareSlot(booted: .b, committed: .a) == nil)
    }

    @Test("A first trial without boot variables is still validated")
    func trialWithoutBootVariables() {
        let progress = TaskProgress(
            task: CrashWorld.task(), step: .rebooting, previous: CrashWorld.old, newSlot: .b, bootID: "1")
        let facts = HostFacts(
            booted: .b, bootID: "2", slots: HostSlots(b: SlotContent(version: "2", digest: CrashWorld.newDigest)),
            bootBlocks: BootBlocks(first: [], second: []), journal: HostJournal.encode([.progress(progress)]),
            hasDatastoreMember: false)
        var stateMachine = HostStateMachine()
        _ = stateMachine.handle(.started(facts), at: HostMoment(uptime: .seconds(20), now: Timestamp(seconds: 0)))
        #expect(stateMachine.committed == .a)
        #expect(stateMachine.record.current?.step == .configuring)
        #expect(stateMachine.record.finished == [])
    }

    @Test("If the boot loader cannot write, an update fails after one reboot, and its image is not blamed")
    func bootLoaderCannotWrite() {
        var world = CrashWorld(.good)
        world.bootLoaderWrites = false
        let status = run(&world)
        #expect(status?.phase == .reverted && status?.reason == .bootLoaderCannotWrite, "\(world.performed)")
        #expect(world.performed.filter { $0 == "reboot" }.count == 1)
        #expect(world.booted == .a && world.stateMachine.record.failedImages == [])
    }

    @Test("Returning to the previous image needs no write, and a slot is closed before it is overwritten")
    func reusesAndClosesSlots() {
        var world = CrashWorld(.good)
        #expect(run(&world)?.phase == .done)
        var back = CrashWorld.task(id: "back")
        back.target = CrashWorld.old
        world.spec.task = back
        #expect(run(&world)?.phase == .done)
        #expect(world.booted == .a && !world.performed.contains("writeSlot A"))
        let third = "sha256:" + String(repeating: "c", count: 64)
        world.behaviours[third] = .good
        world.spec.task = CrashWorld.task(id: "third")
        world.spec.task?.target?.osDigest = third
        #expect(run(&world)?.phase == .done)
        #expect(world.booted == .b && world.performed.filter { $0 == "writeSlot B" }.count == 2)
    }

    @Test("An image that failed on this host is tried again only on request")
    func retryFailedImage() {
        var world = CrashWorld(.panics)
        #expect(run(&world)?.phase == .reverted)
        world.spec.task = CrashWorld.task(id: "again")
        #expect(run(&world)?.reason == .imageFailedBefore)
        world.behaviours[CrashWorld.newDigest] = .good
        world.spec.task = CrashWorld.task(id: "requested", parameters: TaskParameters { $0.retriesFailedImage = true })
        #expect(run(&world)?.phase == .done)
        #expect(world.stateMachine.record.failedImages == [])
    }

    @Test("An image still counts as failed if another task interrupts its retry before it is written")
    func interruptedRetry() {
        var world = CrashWorld(.panics)
        #expect(run(&world)?.phase == .reverted)
        world.failing["downloadImage"] = .init(failure: HostFailure(.network, "no route to the registry"))
        world.spec.task = CrashWorld.task(id: "requested", parameters: TaskParameters { $0.retriesFailedImage = true })
        world.boot()
        world.run(rounds: 20)
        #expect(world.stateMachine.record.current?.step == .downloading)
        var spec = world.spec
        spec.task = CrashWorld.task(.moveDatastoreLeader, id: "move")
        world.assign(spec)
        #expect(world.status?.phase == .done)
        #expect(world.stateMachine.record.failedImages == [CrashWorld.newDigest])
    }

    @Test("An image still counts as failed if its retry is aborted before the host has started it")
    func abortedRetry() {
        var world = CrashWorld(.panics)
        #expect(run(&world)?.phase == .reverted)
        world.spec.task = CrashWorld.task(id: "requested", parameters: TaskParameters { $0.retriesFailedImage = true })
        world.spec.task?.gate = .prepare
        world.boot()
        world.run(rounds: 20)
        #expect(world.status?.phase == .prepared)
        let (downloads, requested) = (world.performed.count { $0 == "downloadImage" }, world.spec)
        world.assign(HostSpec(task: CrashWorld.task(id: "later")))
        #expect(world.status?.reason == .imageFailedBefore)
        world.behaviours[CrashWorld.newDigest] = .good
        var again = requested
        again.task?.gate = .proceed
        world.assign(again)
        #expect(world.status?.phase == .done && world.stateMachine.record.failedImages == [])
        #expect(world.performed.count { $0 == "downloadImage" } == downloads, "the slot has been written already")
    }

    @Test("A cluster failure extends the validation deadline to the limit, and a host failure does not")
    func clusterFailureExtendsDeadline() {
        var host = CrashWorld(.neverHealthy)
        host.boot()
        host.run { $0.status?.reason == .reverting }
        #expect((.seconds(75)...(.seconds(95))).contains(host.uptime), "\(host.uptime)")
        var cluster = CrashWorld(.clusterFails)
        cluster.boot()
        cluster.run { $0.status?.reason == .reverting }
        #expect((.seconds(195)...(.seconds(215))).contains(cluster.uptime), "\(cluster.uptime)")
        #expect(cluster.stateMachine.record.failedImages == [])
    }

    @Test(
        "An invalid task is refused with the name of the field",
        arguments: [
            (CrashWorld.task(.removeDatastoreMember), "spec.task.parameters.member"),
            (CrashWorld.task(.snapshotDatastore), "spec.task.parameters.snapshot"),
            (HostTask(id: "x", type: .repave, epoch: 1, leaseTransitions: 0), "spec.task.target"),
            (HostTask(id: "x", type: .reboot, epoch: 1, leaseTransitions: 0), "spec.task.target.revision"),
        ])
    func refusesInvalidTask(_ task: HostTask, _ field: String) {
        var world = CrashWorld(.good, task: task)
        let status = run(&world)
        #expect(status?.phase == .refused && status?.reason == .invalidTask)
        #expect(status?.message.contains(field) ?? false)
    }

    @Test("A host whose trial starts again says what has interrupted it")
    func reportsRelapse() {
        var world = CrashWorld(.good)
        world.boot()
        world.run { $0.status?.message.hasPrefix("healthy") == true }
        world.behaviours[CrashWorld.newDigest] = .neverHealthy
        world.run { $0.status?.message.hasPrefix("waiting") == true }
        world.behaviours[CrashWorld.newDigest] = .good
        world.run { $0.status?.message.hasPrefix("healthy") == true }
        #expect(world.status?.message == "healthy again (before: node service: exited); verifying that it stays so")
    }

    @Test("Progress messages say what the host does, and repeat neither the phase nor its name")
    func reportsActivity() {
        var world = CrashWorld(.good, task: CrashWorld.task(.bootstrap))
        world.journal = []
        #expect(run(&world)?.phase == .done)
        let messages = world.reports.compactMap { $0.task?.message }
        #expect(messages.contains("installing Kubernetes") && messages.contains("healthy; verifying that it stays so"))
        var unhealthy = CrashWorld(.neverHealthy)
        #expect(run(&unhealthy)?.phase == .reverted)
        #expect(unhealthy.reports.contains { $0.task?.message == "waiting for node service (exited)" })
    }

    @Test("A report updates the HostMachine and keeps the fields that it does not know")
    func reportKeepsUnknownFields() throws {
        var world = CrashWorld(.good)
        _ = run(&world)
        var machine = HostMachine(json: ["status": ["addresses": []]])
        try #require(world.reports.last).write(into: &machine)
        #expect(machine.taskStatus?.phase == .done && machine.running == CrashWorld.new)
        #expect(machine.json["status", "slots", "committed"] == "B" && machine.json["status", "addresses"] == [])
    }
}
