import CorbelAPI
import HostStateMachine
import Testing

/// A simulated host with two slots, boot variables, a journal as bytes, and a boot loader that follows ``BootChoice``.
/// Its power can be cut after or during any action. It checks the invariants of the slots at each step.
struct CrashWorld {
    enum Behaviour: String, CaseIterable {
        case good, panics, hangs, crashes, neverHealthy, clusterFails, neverKnown, noPodNetwork, systemPodFails

        /// Whether the agent gets to run.
        var startsAgent: Bool { self != .panics && self != .hangs }
    }

    enum Cut: Sendable, CaseIterable {
        /// The action has finished, but the agent never learns of it.
        case after
        /// The action is half done: a torn block, half a line, half a slot.
        case during
    }

    struct Failing: Sendable {
        var failure: HostFailure
        var times = Int.max
    }

    struct PowerCut: Sendable {
        var action: Int
        var kind: Cut
    }

    static let oldDigest = "sha256:" + String(repeating: "a", count: 64)
    static let newDigest = "sha256:" + String(repeating: "b", count: 64)
    static let old = HostState(
        revision: "r1", osVersion: "1.0.0", osImage: "registry/os:1", osDigest: oldDigest, kubernetesVersion: "1.33.6")
    static let new = HostState(
        revision: "r2", osVersion: "2.0.0", osImage: "registry/os:2", osDigest: newDigest, kubernetesVersion: "1.33.6")

    var behaviours: [String: Behaviour] = [oldDigest: .good]
    var slots = HostSlots(a: SlotContent(version: "1.0.0", digest: oldDigest))
    var blocks = BootBlocks.initial(committed: .a)
    var journal = HostJournal.encode([.running(old), .committed(.a)])
    var spec = HostSpec()
    /// The task that comes with the hub's heartbeats.
    var standaloneTask: HostTask?
    /// Changes each health report. The first argument is whether the new OS image is booted.
    var changeHealth: (Bool, inout HealthReport) -> Void = { _, _ in }
    var cuts: [PowerCut] = []
    /// The boots of the new slot in which the power is cut before an agent runs. The first boot is 1.
    var cutBoots: Set<Int> = []
    /// Whether the boot loader can record tries. If not, it starts only slots that are good.
    var bootLoaderWrites = true
    /// The failures to inject, by the action's `summary`.
    var failing: [String: Failing] = [:]
    /// Whether the agent checks the host's health.
    var checksHealth = true
    /// The remaining lifetime of the certificate that expires first; `nil` if the host reports no certificates.
    var certificateLifetime: Duration?
    /// The lifetime of a renewed certificate.
    var renewedLifetime = Duration.seconds(365 * 86_400)
    var hasDatastoreMember = true
    /// Whether a joining host has stages that only a boot can run.
    var joinsAfterReboot = false
    /// The digest of the Kubernetes image that each slot names.
    var kubernetesImages: [Slot: String] = [:]
    /// What the program `agent-image` keeps, and how the agents of agent images behave.
    var agents = AgentLauncher()
    /// The action after which the power is cut and the journal is lost.
    var losesJournalAfter: Int?

    /// The revision of the last Kubernetes configuration, which both slots share.
    private(set) var configured = old.revision
    /// The version to which the control plane was last upgraded or rolled back; `nil` after an interruption of that.
    private(set) var controlPlane: String? = old.kubernetesVersion
    private(set) var occasions: [ConfigurationOccasion] = []
    /// The occasions whose stages have run, each with the version that the spare slot had.
    private(set) var stages: [String] = []
    private(set) var booted = Slot.a
    private(set) var boots = 0
    private(set) var bootsOfNew = 0
    private(set) var uptime: Duration = .zero
    private(set) var stateMachine = HostStateMachine()
    private(set) var actions = 0
    private(set) var performed: [String] = []
    private(set) var reports: [HostReport] = []
    private(set) var violations: [String] = []
    private var queue: [HostAction] = []
    private var wake: Duration?

    var behaviour: Behaviour { slots[booted].flatMap { behaviours[$0.digest] } ?? .panics }
    var status: HostTaskStatus? { reports.last?.task }

    static func task(
        _ type: HostTask.TaskType = .repave, id: String = "t1", validateLimit: Duration = .seconds(180),
        parameters: TaskParameters = TaskParameters()
    ) -> HostTask {
        HostTask(
            id: id, type: type, target: new, gate: .proceed, epoch: 1, leaseTransitions: 0,
            validateTimeout: .seconds(60),
            validateLimit: validateLimit, parameters: parameters)
    }

    init(_ behaviour: Behaviour, task: HostTask? = CrashWorld.task()) {
        behaviours[Self.newDigest] = behaviour
        spec.task = task
    }

    private var moment: HostMoment { HostMoment(uptime: uptime, now: Timestamp(seconds: 1_000_000 + Int64(boots))) }

    // MARK: Power

    /// Boots what the boot loader chooses, until an agent runs.
    mutating func boot() {
        queue = []
        wake = nil
        for _ in 0..<20 {
            let choice = BootChoice.choose(blocks)
            if bootLoaderWrites, let write = choice.write { blocks.apply(write) }
            let isGood = blocks.current?[choice.slot].isSuccessful ?? true
            booted = bootLoaderWrites || isGood ? choice.slot : choice.slot.other
            boots += 1
            uptime = .seconds(20)
            if slots[booted]?.digest == Self.newDigest { bootsOfNew += 1 }
            checkVersionSkew()
            let isCut = slots[booted]?.digest == Self.newDigest && cutBoots.contains(bootsOfNew)
            if behaviour.startsAgent, !isCut { return startAgent() }
        }
        violations.append("no slot came up in 20 boots")
    }

    private mutating func checkVersionSkew() {
        guard let task = spec.task, task.type == .repave, let target = task.target,
            target.kubernetesVersion != Self.old.kubernetesVersion, slots[booted]?.digest == target.osDigest,
            kubernetesImages[booted] == target.kubernetesDigest, controlPlane != target.kubernetesVersion
        else { return }
        violations.append("the new kubelet started before its control plane was upgraded")
    }

    private mutating func startAgent() {
        var configuration = HostStateMachine.Configuration()
        configuration.checkpointInterval = .seconds(15)
        stateMachine = HostStateMachine(configuration: configuration)
        var facts = HostFacts(
            booted: booted, bootID: "boot-\(boots)", slots: slots, bootBlocks: blocks, journal: journal,
            hasDatastoreMember: hasDatastoreMember && performed.suffix(2) != ["resetHost", "reboot"])
        facts.agent = agents.start(in: booted)
        wake = nil
        queue = stateMachine.handle(.started(facts), at: moment)
        if agents.isConnected { feed(.specChanged(spec)) }
        if let standaloneTask { feed(.standaloneSpecChanged(HostSpec(task: standaloneTask))) }
    }

    /// Gives the running agent a new specification, and waits until its task has ended.
    mutating func assign(_ new: HostSpec) {
        spec = new
        feed(.specChanged(new))
        run()
    }

    mutating func feed(_ event: HostEvent) { queue += stateMachine.handle(event, at: moment) }

    /// Runs until the task has ended, or for `rounds` of five seconds.
    mutating func run(rounds: Int = 700, until isDone: ((CrashWorld) -> Bool)? = nil) {
        for _ in 0..<rounds {
            while !queue.isEmpty {
                if isDone?(self) ?? false { return }
                performNext()
            }
            if isDone?(self) ?? hasEnded { return }
            pass()
        }
    }

    /// Whether the current task has ended.
    var hasEnded: Bool { status?.id == (spec.task ?? standaloneTask)?.id && (status?.phase.isFinal ?? false) }

    private mutating func pass() {
        uptime += .seconds(5)
        if agents.endsAgent(after: .seconds(5)) { return startAgent() }
        if behaviour == .crashes, uptime >= .seconds(30) {
            boot()
            return
        }
        if checksHealth { feed(.health(health)) }
        certificateLifetime? -= .seconds(5)
        if let certificateCheck { feed(.certificates(certificateCheck)) }
        if let due = wake, due <= uptime {
            wake = nil
            feed(.tick)
        }
    }

    private var certificateCheck: CertificateCheck? {
        certificateLifetime.map {
            CertificateCheck(first: HostCertificates(expires: moment.now + $0, name: "apiserver"), remaining: $0)
        }
    }

    private var health: HealthReport {
        var report = HealthReport(
            network: .healthy, agent: .healthy, nodeService: .healthy, node: .healthy, datastoreMember: .healthy,
            datastoreMembers: 3,
            quorum: .healthy, apiServer: .healthy)
        if !hasDatastoreMember { report.datastoreMember = nil }
        switch behaviour {
        case .neverHealthy: report.nodeService = .failing("exited")
        case .clusterFails: report.quorum = .failing("no leader")
        case .neverKnown: report.node = .unknown
        case .noPodNetwork: (report.node, report.awaitsPodNetwork) = (.failing("cni plugin not initialized"), true)
        case .systemPodFails: report.systemPods = .failing("kube-proxy crashes")
        default: break
        }
        changeHealth(slots[booted]?.digest == Self.newDigest, &report)
        return report
    }

    // MARK: Actions

    private mutating func performNext() {
        let action = queue.removeFirst()
        switch action.operation {
        case .report(let report):
            reports.append(report)
            return
        case .scheduleTick(let uptime):
            wake = uptime
            return
        case .cancel: return
        default: break
        }
        actions += 1
        let cut = cuts.first { $0.action == actions }
        let summary = action.operation.summary
        if let failing = failing[summary], failing.times > 0 {
            self.failing[summary]?.times -= 1
            queue.removeAll { $0.isOfBatch }
            return feed(.failed(action.id, failing.failure))
        }
        if action.operation == .reboot {
            performed.append("reboot")
            return boot()
        }
        if summary == "bootstrap", joinsAfterReboot, boots == 1 {
            return feed(.finished(action.id, HostResult(needsReboot: true)))
        }
        perform(action.operation, isTorn: cut?.kind == .during)
        if losesJournalAfter == actions { journal = Array("no journal".utf8) }
        if cut != nil || losesJournalAfter == actions { return boot() }
        if case .agent(let step) = action.operation, step.restartsAgent { return startAgent() }
        if case .renewCertificates = action.operation {
            return feed(.finished(action.id, HostResult(certificates: certificateCheck)))
        }
        feed(.finished(action.id, HostResult()))
    }

    private mutating func activateKubernetes(by operation: HostAction.Operation) {
        switch operation {
        case .selectKubernetes(let digest, let slot): kubernetesImages[slot] = digest
        case .applyConfiguration(let state, _), .runSteps(.bootstrap(let state, _)),
            .runSteps(.undoUpgrade(_, let state)):
            kubernetesImages[booted] = state.kubernetesDigest
        default: break
        }
    }

    private mutating func perform(_ operation: HostAction.Operation, isTorn: Bool) {
        if !isTorn { activateKubernetes(by: operation) }
        switch operation {
        case .writeJournal(let entry):
            let line = HostJournal.encode([entry])
            journal += isTorn ? Array(line.prefix(line.count / 2)) : line
        case .rewriteJournal(let entries):
            performed.append("rewriteJournal")
            if !isTorn { journal = HostJournal.encode(entries) }
        case .setBootVariables(let write): setBootVariables(write, isTorn: isTorn)
        case .commit(let write): commit(write, isTorn: isTorn)
        case .writeSlot(let spare, let digest, let version): writeSlot(spare.slot, digest, version, isTorn: isTorn)
        case .agent(let step):
            performed.append(operation.summary)
            if !isTorn { agents.apply(step, in: booted) }
        case .confirmQuorum: break
        case .runStages(let occasion, _): stages.append("\(occasion) in \(slots[booted.other]?.version ?? "nothing")")
        case .applyConfiguration(let state, let occasion):
            performed.append(operation.summary)
            occasions.append(occasion)
            if !isTorn { configured = state.revision }
            // kubeadm applies a configuration if the booted system has its version.
            if state.osDigest == slots[booted]?.digest, controlPlane != state.kubernetesVersion {
                controlPlane = isTorn ? nil : state.kubernetesVersion
            }
        case .runSteps(.upgradeKubernetes(_, let state, _)), .runSteps(.undoUpgrade(_, let state)):
            performed.append(operation.summary)
            controlPlane = isTorn ? nil : state.kubernetesVersion
        case .renewCertificates:
            performed.append(operation.summary)
            certificateLifetime = renewedLifetime
        default: performed.append(operation.summary)
        }
    }

    private mutating func writeSlot(_ slot: Slot, _ digest: String, _ version: String, isTorn: Bool) {
        performed.append("writeSlot \(slot.rawValue)")
        if slot == booted { violations.append("the booted slot \(slot) was written") }
        if slot == blocks.current?.committed { violations.append("the committed slot \(slot) was written") }
        if blocks.current?.order.first == slot {
            violations.append("slot \(slot) was written while it is first in the boot order")
        }
        if let flags = blocks.current?[slot], !flags.isFailed, flags.isSuccessful || flags.triesLeft > 0 {
            violations.append("slot \(slot) was written while the boot loader may start it")
        }
        slots[slot] = isTorn ? nil : SlotContent(version: version, digest: digest)
    }

    private mutating func setBootVariables(_ write: BootWrite, isTorn: Bool) {
        performed.append("bootVariables")
        if let committed = blocks.current?.committed, committed != write.variables.committed {
            violations.append("the committed slot changed without a commit")
        }
        apply(write, isTorn: isTorn)
    }

    private mutating func commit(_ write: BootWrite, isTorn: Bool) {
        performed.append("commit")
        if write.variables.committed != booted { violations.append("a slot was committed that is not booted") }
        if behaviour != .good { violations.append("a slot that is \(behaviour) was committed") }
        apply(write, isTorn: isTorn)
    }

    private mutating func apply(_ write: BootWrite, isTorn: Bool) {
        guard isTorn else { return blocks.apply(write) }
        let half = BootVariables.blockSize / 2
        let old = write.copy == 0 ? blocks.first : blocks.second
        let torn = Array(write.bytes.prefix(half)) + old.dropFirst(half)
        blocks =
            write.copy == 0
            ? BootBlocks(first: torn, second: blocks.second) : BootBlocks(first: blocks.first, second: torn)
    }
}

extension HostAction {
    /// Whether the action is dropped if an earlier one fails. This includes reports, which wait for the journal
    /// entry before them.
    fileprivate var isOfBatch: Bool {
        switch operation {
        case .scheduleTick, .cancel: false
        default: true
        }
    }
}

extension HostAction.Operation {
    var summary: String {
        switch self {
        case .writeJournal: "writeJournal"
        case .rewriteJournal: "rewriteJournal"
        case .downloadImage: "downloadImage"
        case .writeSlot: "writeSlot"
        case .prepareSlot: "prepareSlot"
        case .runStages(let occasion, _): "\(occasion)"
        case .downloadKubernetes: "downloadKubernetes"
        case .prepareKubernetes: "prepareKubernetes"
        case .selectKubernetes(_, let slot): "selectKubernetes \(slot.rawValue)"
        case .agent(let step): "agent " + "\(step)".prefix { $0 != "(" }
        case .setBootVariables: "bootVariables"
        case .commit: "commit"
        case .reboot: "reboot"
        case .applyConfiguration(let state, _): "configure \(state.revision)"
        case .applySite(let id): "site \(id)"
        case .restartServices(let names): "restart \(names.joined(separator: ","))"
        case .runSteps(.bootstrap(_, let restore)): restore.map { "restore \($0)" } ?? "bootstrap"
        case .runSteps(.upgradeKubernetes(_, let to, _)): "upgrade to \(to.kubernetesVersion)"
        case .runSteps(.undoUpgrade(_, let to)): "undo to \(to.kubernetesVersion)"
        case .removeDatastoreMember(let id, _): "removeDatastoreMember \(id)"
        case .moveDatastoreLeader: "moveDatastoreLeader"
        case .confirmQuorum: "confirmQuorum"
        case .snapshotDatastore(let name, _): "snapshotDatastore \(name)"
        case .renewCertificates(_, let time): "renew\(time == nil ? "" : " expiring")"
        case .resetHost: "resetHost"
        case .resetHostForRestore(let id): "resetHost for \(id)"
        case .forgetSite: "forgetSite"
        case .report: "report"
        case .scheduleTick: "scheduleTick"
        case .cancel: "cancel"
        }
    }
}

/// Starts the host, runs it, and returns the status of its last task. No invariant may be broken meanwhile.
func run(_ world: inout CrashWorld, rounds: Int = 700) -> HostTaskStatus? {
    world.boot()
    world.run(rounds: rounds)
    #expect(world.violations == [])
    return world.status
}
