import ControlLoop
import CorbelAPI
import HostStateMachine
import Revisions

/// What agents do to their machines, and what prevents it.
extension SimulatedWorld {
    mutating func cancel(_ id: HostAction.ID, on host: Int) {
        let isRunning = machines[host].agent.running?.action.id == id
        let isQueued = machines[host].agent.queue.contains { $0.id == id }
        guard isRunning || isQueued else { return }
        machines[host].agent.running = nil
        machines[host].agent.queue = []
        feed(host, .failed(id, HostFailure(.cancelled, "the step was cancelled")))
    }

    mutating func beginNextAction(on host: Int) {
        guard machines[host].agent.running == nil, let action = machines[host].agent.queue.first else { return }
        machines[host].agent.queue.removeFirst()
        machines[host].agent.performed += 1
        let number = machines[host].agent.performed
        machines[host].agent.running = .init(action: action, number: number)
        if case .runSteps(.upgradeKubernetes(_, let state, _)) = action.operation {
            observe(.upgrades(host: host, to: state.kubernetesVersion))
        }
        let duration = chance.duration(time(for: action.operation, on: host))
        plan(
            .actionEnds(host, agent: machines[host].agents, number: number),
            in: machines[host].time(forWorkOf: duration, from: now))
    }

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
        let probation = HostStateMachine.Configuration().trial
        let validate = configuration.durations[.validate, of: machines[host].name]
        let (least, most) = (validate.atLeast - probation, validate.atMost - probation)
        // In most worlds nothing is left to chance here, and no number is drawn.
        return least == most ? least : chance.duration(max(.seconds(1), least)...max(.seconds(1), most))
    }

    /// Returns how long an action takes.
    private func time(for operation: HostAction.Operation, on host: Int) -> ClosedRange<Duration> {
        switch operation {
        case .writeJournal, .rewriteJournal, .setBootVariables, .commit, .forgetSite:
            .milliseconds(2)...(.milliseconds(50))
        case .downloadImage: configuration.durations[.download, of: machines[host].name].range
        case .writeSlot: configuration.durations[.write, of: machines[host].name].range
        // The duration of a write, as clusters observe it, includes the import.
        case .prepareSlot: .milliseconds(100)...(.seconds(1))
        case .reboot: Self.shutdown
        case .applyConfiguration: .milliseconds(100)...(.seconds(2))
        case .restartServices: .seconds(1)...(.seconds(3))
        case .runSteps: configuration.durations[.upgrade, of: machines[host].name].range
        case .confirmEtcdQuorum, .removeEtcdMember, .moveEtcdLeader: .milliseconds(100)...(.seconds(1))
        case .snapshotEtcd: .seconds(1)...(.seconds(5))
        case .renewCertificates: .seconds(5)...(.seconds(20))
        case .resetHost: .seconds(5)...(.seconds(10))
        case .report, .scheduleTick, .cancel: .zero...(.zero)
        }
    }

    mutating func endAction(on host: Int, _ agent: Int, _ number: Int) {
        guard machines[host].agents == agent, let running = machines[host].agent.running, running.number == number
        else { return }
        machines[host].agent.running = nil
        let operation = running.action.operation
        if let failure = obstacle(to: operation, on: host) ?? failure(of: operation, on: host) {
            machines[host].agent.queue = []
            return feed(host, .failed(running.action.id, failure))
        }
        if operation == .reboot { return reboot(host) }
        takeEffect(of: operation, on: host, isTorn: false)
        if case .report(let report)? = machines[host].agent.queue.first?.operation {
            machines[host].agent.queue.removeFirst()
            take(report, from: host)
        }
        feed(host, .finished(running.action.id, HostResult(certificates: certificates(after: operation, on: host))))
        beginNextAction(on: host)
    }

    /// Returns why an action cannot be done now.
    private mutating func obstacle(to operation: HostAction.Operation, on host: Int) -> HostFailure? {
        if now < machines[host].diskIsFullUntil, Self.needsRoom(operation) {
            return HostFailure(.noSpace, "the disk is full")
        }
        switch operation {
        case .downloadImage:
            let isUp = now >= registryIsDownUntil && !isCutOffFromHub(host)
            return isUp ? nil : HostFailure(.network, "the registry does not answer")
        case .prepareSlot where !hasNewSystem(host),
            .runSteps(.upgradeKubernetes(_, _, fromNewSlot: true)) where !hasNewSystem(host):
            return HostFailure(.io, "the other slot contains no complete system")
        case .runSteps(.bootstrap):
            return obstacleToMembership(of: host)
        case .confirmEtcdQuorum: return etcdDowntimeCheck(of: host).refusal
        case .runSteps(.upgradeKubernetes):
            // kubeadm itself checks etcd before it changes a running member.
            return memberIsAlive(host) ? etcdDowntimeCheck(of: host).refusal : nil
        case .removeEtcdMember, .moveEtcdLeader, .snapshotEtcd:
            // Agents ask the member on their own host.
            let isServed = siteAnswers(host) && memberIsAlive(host)
            guard isServed else { return HostFailure(.unavailable, "etcd has no leader") }
            if case .removeEtcdMember(let id, _) = operation, let member = member(of: id),
                !sites[machines[host].site].etcd.releases(member, where: memberIsAlive)
            {
                return HostFailure(.unavailable, "etcdserver: unhealthy cluster")
            }
            return nil
        case .renewCertificates: return obstacleToRenewal(on: host)
        case .resetHost: return obstacleToReset(of: host)
        default: return nil
        }
    }

    private func hasNewSystem(_ host: Int) -> Bool {
        machines[host].disk.digest(of: machines[host].bootedSlot.other) != nil
    }

    private func etcdDowntimeCheck(of host: Int) -> EtcdDowntimeCheck {
        let members = sites[machines[host].site].etcd.members
        return EtcdDowntimeCheck(
            isHealthy: siteAnswers(host) && memberIsAlive(host), uptime: uptime(of: host), voters: members.count,
            healthyOthers: members.filter { $0 != host && memberIsAlive($0) }.count)
    }

    /// Whether an action needs free space. Slots and boot variables have their own.
    private static func needsRoom(_ operation: HostAction.Operation) -> Bool {
        switch operation {
        case .writeJournal, .rewriteJournal, .downloadImage, .prepareSlot, .snapshotEtcd: true
        default: false
        }
    }

    /// Whether the host is told to initialise the cluster.
    func isFirst(_ host: Int) -> Bool {
        machines[host].agent.seen?.task?.parameters["mode"] == "Init"
    }

    /// Applies what an action changes; a torn one leaves half of it.
    mutating func takeEffect(of operation: HostAction.Operation, on host: Int, isTorn: Bool) {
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
        case .runSteps(.bootstrap) where isTorn: leaveLearnerBehind(host)
        default: if !isTorn { takeEffectOnSite(of: operation, from: host) }
        }
    }

    private mutating func takeEffectOnSite(of operation: HostAction.Operation, from host: Int) {
        let site = machines[host].site
        switch operation {
        case .runSteps(.bootstrap(let state)):
            machines[host].disk.setUp(state)
            becomeMember(host)
        case .runSteps(.upgradeKubernetes(_, let state, _)), .runSteps(.undoUpgrade(_, let state)):
            machines[host].disk.setUp(state)
            interruptServices(of: host)
        case .applyConfiguration(let state, let occasion):
            // An agent that starts during an upgrade leaves the rest to the upgrade.
            let isOwn = occasion != .start || state.osDigest == machines[host].digest
            if isOwn {
                machines[host].disk.kubernetes = state.kubernetesVersion
                // It also replaces what an upgrade has left behind, and starts the kubelet.
                machines[host].disk.hasPartialUpgrade = false
            }
        case .restartServices: stopServices(of: host, for: .seconds(2))
        case .removeEtcdMember(let id, _):
            guard let member = member(of: id) else { return }
            observe(.removesMember(member))
            tell("\(machines[host].name) removes the member of \(machines[member].name)")
            sites[site].etcd.remove(member)
        case .moveEtcdLeader(let wanted):
            var etcd = sites[site].etcd
            etcd.moveLeader(to: wanted.flatMap(index), where: memberIsAlive)
            sites[site].etcd = etcd
        case .renewCertificates(_, let time): renewCertificates(of: host, within: time)
        case .resetHost: leaveCluster(host)
        case .forgetSite: machines[host].disk.knowsSite = false
        default: break
        }
    }

    /// Takes the services down for a moment while a step changes Kubernetes.
    mutating func interruptServices(of host: Int) {
        observe(.goesDown(host: host))
        stopServices(of: host, for: .seconds(5))
    }

    private mutating func stopServices(of host: Int, for duration: Duration) {
        timeline?.note(.down, of: host, at: now)
        machines[host].servicesDownUntil = now + duration
        timeline?.note(.up, of: host, at: now + duration)
        applyRehearsedPowerLoss(host)
    }

    /// Returns the ID of a host's latest member, as agents report it.
    func memberID(of host: Int) -> String {
        "member-\(machines[host].name).\(sites[machines[host].site].etcd.numbers[host] ?? 0)"
    }
    private func member(of id: String) -> Int? { machines.indices.first { memberID(of: $0) == id } }
}
