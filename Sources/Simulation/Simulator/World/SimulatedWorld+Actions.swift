import ControlLoop
import CorbelAPI
import HostStateMachine
import Revisions

/// The duration, failures and effects of host actions.
extension SimulatedWorld {
    mutating func cancel(_ id: HostAction.ID, on host: Int) {
        let isRunning = machines[host].agent.running?.action.id == id
        let isQueued = machines[host].agent.queue.contains { $0.id == id }
        guard isRunning || isQueued else { return }
        machines[host].agent.running = nil
        machines[host].agent.queue = []
        feed(host, .failed(id, HostFailure(.cancelled, "the step was cancelled")))
    }

    mutating func startNextAction(on host: Int) {
        guard machines[host].agent.running == nil, let action = machines[host].agent.queue.first else { return }
        machines[host].agent.queue.removeFirst()
        machines[host].agent.performed += 1
        let number = machines[host].agent.performed
        machines[host].agent.running = .init(action: action, number: number)
        if case .runSteps(.upgradeKubernetes(_, let state, _)) = action.operation {
            observe(.upgrades(host: host, to: state.kubernetesVersion))
        }
        let duration = rng.duration(time(for: action.operation, on: host))
        if case .runSteps(.upgradeKubernetes) = action.operation, timeline != nil,
            sites[machines[host].site].etcd.voters == [host]
        {
            // The node and its pods keep running, so this outage is only counted.
            let outage = min(duration, rng.duration(Self.controlPlaneRestart))
            timeline?.record(apiOutageAt: now, lasting: outage)
        }
        schedule(
            .actionEnds(host, agent: machines[host].agents, number: number),
            in: machines[host].time(forWorkOf: duration, from: now))
    }

    /// How long a host's services are down after a restart of the kubelet, and after a step that changes Kubernetes.
    private static let kubeletRestart = Duration.seconds(2), interruption = Duration.seconds(5)
    /// How long an API server does not respond while an upgrade restarts first its etcd, and then itself.
    private static let controlPlaneRestart = Duration.seconds(15)...Duration.seconds(40)

    /// The time from the call until the services have stopped.
    private static let shutdown = Duration.seconds(2)...Duration.seconds(5)

    /// Returns the time from power-on, or from the end of the shutdown, until the agent runs.
    func bootTime(of host: Int) -> ClosedRange<Duration> {
        let restart = configuration.durations[.restart, of: machines[host].name]
        let least = max(.seconds(1), restart.atLeast - Self.shutdown.lowerBound)
        return least...max(least, restart.atMost - Self.shutdown.upperBound)
    }

    /// Returns the time from the agent's start until the services of a member are up.
    mutating func settlingTime(of host: Int) -> Duration {
        let probation = Defaults.trialPeriod
        let validate = configuration.durations[.validate, of: machines[host].name]
        let (least, most) = (validate.atLeast - probation, validate.atMost - probation)
        // Draw no random number for a fixed duration.
        return least == most ? least : rng.duration(max(.seconds(1), least)...max(.seconds(1), most))
    }

    /// Returns how long an action takes.
    private func time(for operation: HostAction.Operation, on host: Int) -> ClosedRange<Duration> {
        switch operation {
        case .writeJournal, .rewriteJournal, .setBootVariables, .commit, .forgetSite:
            .milliseconds(2)...(.milliseconds(50))
        case .downloadImage: configuration.durations[.download, of: machines[host].name].range
        case .writeSlot: configuration.durations[.write, of: machines[host].name].range
        // The observed duration of `.write` already includes this step.
        case .prepareSlot: .milliseconds(100)...(.seconds(1))
        // With a new OS image, the observed durations of its steps include those for Kubernetes.
        case .downloadKubernetes where replacesSystem(host), .prepareKubernetes where replacesSystem(host),
            .selectKubernetes:
            .milliseconds(100)...(.seconds(1))
        case .downloadKubernetes: configuration.durations[.download, of: machines[host].name].range
        case .prepareKubernetes: configuration.durations[.write, of: machines[host].name].range
        case .agent(.download): .seconds(2)...(.seconds(10))
        case .agent: .milliseconds(100)...(.seconds(1))
        case .runStages: .milliseconds(2)...(.milliseconds(50))
        case .reboot: Self.shutdown
        case .applyConfiguration, .applySite: .milliseconds(100)...(.seconds(2))
        case .restartServices: time(of: .reconfigure, on: host, besides: Self.kubeletRestart)
        case .runSteps(.upgradeKubernetes(_, _, fromNewSlot: false)) where configuration.isRehearsal:
            time(of: .upgrade, on: host, besides: Self.interruption)
        case .runSteps: configuration.durations[.upgrade, of: machines[host].name].range
        case .confirmQuorum, .removeDatastoreMember, .moveDatastoreLeader: .milliseconds(100)...(.seconds(1))
        case .snapshotDatastore: .seconds(1)...(.seconds(5))
        case .renewCertificates: .seconds(5)...(.seconds(20))
        case .resetHost, .resetHostForRestore: .seconds(5)...(.seconds(10))
        case .report, .scheduleTick, .cancel: .zero...(.zero)
        }
    }

    /// Returns the duration of a step without the time for which services are down after its action.
    private func time(of step: StepDurations.Step, on host: Int, besides down: Duration) -> ClosedRange<Duration> {
        let entry = configuration.durations[step, of: machines[host].name]
        return max(.seconds(1), entry.atLeast - down)...max(.seconds(1), entry.atMost - down)
    }

    mutating func endAction(on host: Int, _ agent: Int, _ number: Int) {
        guard machines[host].agents == agent, let running = machines[host].agent.running, running.number == number
        else { return }
        machines[host].agent.running = nil
        let operation = running.action.operation
        if let failure = blocker(to: operation, on: host) ?? failure(of: operation, on: host) {
            machines[host].agent.queue = []
            return feed(host, .failed(running.action.id, failure))
        }
        if operation == .reboot { return reboot(host) }
        applyEffect(of: operation, on: host, isTorn: false)
        if case .agent(let step) = operation, step.restartsAgent { return replaceAgent(on: host) }
        if case .report(let report)? = machines[host].agent.queue.first?.operation {
            machines[host].agent.queue.removeFirst()
            receive(report, from: host)
        }
        feed(host, .finished(running.action.id, HostResult(certificates: certificates(after: operation, on: host))))
        startNextAction(on: host)
    }

    /// Returns why an action cannot be done now.
    private mutating func blocker(to operation: HostAction.Operation, on host: Int) -> HostFailure? {
        if now < machines[host].diskIsFullUntil, Self.needsRoom(operation) {
            return HostFailure(.noSpace, "the disk is full")
        }
        switch operation {
        case .downloadImage, .downloadKubernetes, .agent(.download):
            let isUp = now >= registryIsDownUntil && !isCutOffFromHub(host)
            return isUp ? nil : HostFailure(.network, "the registry is unreachable")
        case .prepareSlot where !hasNewSystem(host),
            .runSteps(.upgradeKubernetes(_, _, fromNewSlot: true)) where !hasNewSystem(host):
            return HostFailure(.io, "the other slot contains no complete OS image")
        case .runSteps(.bootstrap):
            return joinBlocker(of: host)
        case .confirmQuorum: return etcdDowntimeCheck(of: host).blocker
        case .runSteps(.upgradeKubernetes):
            // kubeadm itself checks etcd before it changes a running member.
            return memberIsAlive(host) ? etcdDowntimeCheck(of: host).blocker : nil
        case .removeDatastoreMember, .moveDatastoreLeader, .snapshotDatastore:
            // Agents use the etcd member on their own host.
            let isReachable = canReachSite(host) && memberIsAlive(host)
            guard isReachable else { return HostFailure(.unavailable, "etcd has no leader") }
            if case .removeDatastoreMember(let id, _) = operation, let member = member(of: id),
                !sites[machines[host].site].etcd.releases(member, where: memberIsAlive)
            {
                return HostFailure(.unavailable, "etcdserver: unhealthy cluster")
            }
            return nil
        case .renewCertificates: return renewalBlocker(on: host)
        case .resetHost, .resetHostForRestore: return resetBlocker(of: host)
        default: return nil
        }
    }

    private func replacesSystem(_ host: Int) -> Bool { machines[host].agent.seen?.task?.type == .repave }

    private func hasNewSystem(_ host: Int) -> Bool {
        machines[host].disk.digest(of: machines[host].bootedSlot.other) != nil
    }

    func etcdDowntimeCheck(of host: Int) -> DatastoreDowntimeCheck {
        let etcd = sites[machines[host].site].etcd
        let members = etcd.reserves.contains(host) ? [] : etcd.voters
        return DatastoreDowntimeCheck(
            datastore: "etcd", isHealthy: canReachSite(host) && memberIsAlive(host), uptime: uptime(of: host),
            voters: members.count,
            healthyOthers: members.filter { $0 != host && memberIsAlive($0) }.count)
    }

    /// Whether an action needs free disk space. Slots and boot variables are preallocated.
    private static func needsRoom(_ operation: HostAction.Operation) -> Bool {
        switch operation {
        case .writeJournal, .rewriteJournal, .downloadImage, .prepareSlot, .snapshotDatastore: true
        case .downloadKubernetes, .prepareKubernetes, .selectKubernetes, .agent(.download): true
        default: false
        }
    }

    /// Whether the host's task is to initialise the cluster.
    func initialisesCluster(_ host: Int) -> Bool {
        machines[host].agent.seen?.task?.parameters.mode == .initialize
    }

    /// Applies an action's effect; only a part of it if `isTorn`.
    mutating func applyEffect(of operation: HostAction.Operation, on host: Int, isTorn: Bool) {
        switch operation {
        case .writeJournal(let entry): machines[host].disk.append(entry, isTorn: isTorn)
        case .rewriteJournal(let entries): if !isTorn { machines[host].disk.journal = HostJournal.encode(entries) }
        case .writeSlot(let spare, let digest, let version):
            observe(.writesSlot(host: host, slot: spare.slot, digest: digest))
            machines[host].disk.write(
                SlotContent(version: version, digest: digest), to: spare.slot, isTorn: isTorn)
        case .setBootVariables(let write):
            observe(.writesVariables(host: host, write, isCommit: false))
            machines[host].disk.apply(write, isTorn: isTorn)
        case .commit(let write):
            observe(.writesVariables(host: host, write, isCommit: true))
            machines[host].disk.apply(write, isTorn: isTorn)
        case .agent(let step) where !isTorn:
            let booted = machines[host].bootedSlot
            machines[host].disk.agentImages.apply(step, booted: booted)
        case .runSteps(.bootstrap) where isTorn: leaveLearnerBehind(host)
        default: if !isTorn { applySiteEffect(of: operation, from: host) }
        }
    }

    private mutating func applySiteEffect(of operation: HostAction.Operation, from host: Int) {
        let site = machines[host].site
        switch operation {
        case .runSteps(.bootstrap(let state, _)):
            machines[host].disk.setUp(state)
            becomeMember(host)
        case .runSteps(.upgradeKubernetes(_, let state, _)), .runSteps(.undoUpgrade(_, let state)):
            machines[host].disk.setUp(state)
            interruptServices(of: host)
        case .applyConfiguration(let state, let occasion):
            // An agent that starts during an upgrade leaves the configuration to that upgrade.
            let isOwn = occasion != .start || state.osDigest == machines[host].digest
            if isOwn {
                machines[host].disk.kubernetes = state.kubernetesVersion
                // Applying the configuration also repairs a partial upgrade and starts the kubelet.
                machines[host].disk.hasPartialUpgrade = false
            }
        case .restartServices: stopServices(of: host, for: Self.kubeletRestart)
        case .removeDatastoreMember(let id, _):
            guard let member = member(of: id) else { return }
            handOverVote(of: member)
            observe(.removesMember(member))
            log("\(machines[host].name) removes the member of \(machines[member].name)")
            sites[site].etcd.remove(member)
        case .moveDatastoreLeader(let wanted):
            var etcd = sites[site].etcd
            etcd.moveLeader(to: wanted.flatMap(index), where: memberIsAlive)
            sites[site].etcd = etcd
        case .renewCertificates(_, let time): renewCertificates(of: host, within: time)
        case .resetHost, .resetHostForRestore: leaveCluster(host)
        case .forgetSite: machines[host].disk.knowsSite = false
        default: break
        }
    }

    /// Takes the services down for a moment while a step changes Kubernetes.
    mutating func interruptServices(of host: Int) {
        observe(.goesDown(host: host))
        stopServices(of: host, for: Self.interruption)
    }

    private mutating func stopServices(of host: Int, for duration: Duration) {
        timeline?.record(.down, of: host, at: now)
        machines[host].servicesDownUntil = now + duration
        timeline?.record(.up, of: host, at: now + duration)
        applyRehearsedPowerLoss(host)
    }

    /// Returns the ID of a host's latest member, as agents report it.
    func memberID(of host: Int) -> String {
        "member-\(machines[host].name).\(sites[machines[host].site].etcd.numbers[host] ?? 0)"
    }
    private func member(of id: String) -> Int? { machines.indices.first { memberID(of: $0) == id } }
}
