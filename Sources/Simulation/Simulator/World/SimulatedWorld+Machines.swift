import ControlLoop
import CorbelAPI
import HostStateMachine

/// Power, boots, and running agents.
extension SimulatedWorld {
    // MARK: Power

    mutating func powerOn(_ host: Int) {
        guard machines[host].power == .off, !machines[host].isLost else { return }
        log("\(machines[host].name) gets power")
        boot(host)
    }

    /// Runs the boot loader, up to the start of the agent or the watchdog.
    private mutating func boot(_ host: Int) {
        let choice = BootChoice.choose(machines[host].disk.blocks)
        machines[host].bootWrite = choice.write.map { ($0, machines[host].disk.blocks) }
        if let write = choice.write { machines[host].disk.apply(write, isTorn: false) }
        machines[host].boots += 1
        machines[host].power = .starting
        machines[host].bootedSlot = choice.slot
        machines[host].bootedAt = now
        let boot = machines[host].boots
        let behaviour = behaviour(on: host)
        machines[host].failedBoot = machines[host].bootedBehaviour.failedBoot
        machines[host].bootedBehaviour = behaviour
        log("\(machines[host].name) boots slot \(choice.slot.rawValue), boot \(boot), \(behaviour.rawValue)")
        observe(.booted(host: host))
        if let fault = behaviour.fault { coverage.record(fault, during: phase(of: machines[host].site)) }
        if let watchdog = behaviour.watchdog {
            machines[host].failedBoots += 1
            if machines[host].failedBoots >= 12 { observe(.bricked(host: host)) }
            return schedule(.watchdog(host, boot: boot), in: watchdog)
        }
        let start = rng.duration(bootTime(of: host))
        schedule(.agentStarts(host, boot: boot), in: start)
        if behaviour == .crashes { schedule(.crashes(host, boot: boot), in: start + .seconds(45)) }
    }

    /// Cuts the power, whatever the machine is doing.
    mutating func cutPower(_ host: Int) {
        guard machines[host].power != .off else { return }
        interruptAction(on: host)
        // On a slow disk, the boot loader is always still writing.
        if machines[host].power == .starting, let (write, before) = machines[host].bootWrite,
            rng.bool(probability: 0.5) || now < machines[host].diskIsSlowUntil
        {
            machines[host].disk.blocks = before
            machines[host].disk.apply(write, isTorn: true)
        }
        goDown(host, isVoluntary: false)
        log("\(machines[host].name) loses power")
    }

    /// With equal probability, drops the running action or applies it, fully or torn.
    private mutating func interruptAction(on host: Int) {
        guard let running = machines[host].agent.running, rng.bool(probability: 0.5) else { return }
        applyEffect(of: running.action.operation, on: host, isTorn: rng.bool(probability: 0.5))
    }

    private mutating func goDown(_ host: Int, isVoluntary: Bool) {
        let wasAvailable = machines[host].availableFrom != nil
        machines[host].power = .off
        if wasAvailable { timeline?.record(.down, of: host, at: now) }
        machines[host].agentIsUp = false
        machines[host].agent = SimulatedAgent()
        machines[host].availableFrom = nil
        machines[host].boots += 1
        stop(.site(host: host))
        machines[host].servicesDownUntil = now
        if machines[host].downSince == nil, wasAvailable {
            machines[host].downSince = now
            machines[host].wasDisruptedVoluntarily = isVoluntary
        }
    }

    /// Resets a machine without its agent being involved. The power stays on.
    mutating func reset(_ host: Int) {
        guard machines[host].power != .off else { return }
        log("\(machines[host].name) resets itself")
        goDown(host, isVoluntary: false)
        boot(host)
    }

    mutating func reboot(_ host: Int, offFor length: Duration? = nil) {
        log("\(machines[host].name) \(length == nil ? "reboots" : "switches itself off")")
        let successors = releaseLease(of: host)
        observe(.goesDown(host: host))
        goDown(host, isVoluntary: true)
        applyRehearsedPowerLoss(host)
        for successor in successors { elect(successor, .leaseReleased) }
        if let length { return schedule(.powerOn(host), in: length) }
        if lostWhenDisrupted[host] != host { boot(host) }
    }

    /// Applies `lostWhenDisrupted`: permanently cuts the power of `host` or of another host.
    mutating func applyRehearsedPowerLoss(_ host: Int) {
        guard let lost = lostWhenDisrupted[host] else { return }
        cutPower(lost)
    }

    // MARK: The agent

    /// How long systemd takes to start an agent again.
    private static let restartTime = Duration.seconds(2)...Duration.seconds(5)

    func bootID(of host: Int) -> String { "boot-\(machines[host].boots)" }

    func uptime(of host: Int) -> Duration { now - machines[host].bootedAt }

    private func moment(of host: Int) -> HostMoment { HostMoment(uptime: uptime(of: host), now: wallClock(of: host)) }

    mutating func startAgent(on host: Int, _ boot: Int) {
        guard machines[host].boots == boot, machines[host].power == .starting else { return }
        machines[host].power = .running
        machines[host].failedBoots = 0
        if machines[host].disk.isMember { machines[host].availableFrom = now + settlingTime(of: host) }
        runAgent(on: host)
    }

    /// Kills a host's agent and its child processes. Everything else on the host continues.
    mutating func killAgent(on host: Int) {
        guard machines[host].agentIsUp else { return }
        interruptAction(on: host)
        log("\(machines[host].name)'s agent is killed")
        machines[host].agentIsUp = false
        machines[host].agent = SimulatedAgent()
        stop(.site(host: host))
        schedule(.agentRestarts(host, boot: machines[host].boots), in: rng.duration(Self.restartTime))
    }

    /// Ends an agent that has asked for its own restart. A leader hands over first.
    mutating func replaceAgent(on host: Int) {
        let successors = releaseLease(of: host)
        // The agent holds the endpoint.
        if sites[machines[host].site].etcd.voters == [host] {
            timeline?.record(apiOutageAt: now, lasting: Self.restartTime.upperBound)
        }
        killAgent(on: host)
        for successor in successors { elect(successor, .leaseReleased) }
    }

    mutating func restartAgent(on host: Int, _ boot: Int) {
        if machines[host].boots == boot, machines[host].power == .running { runAgent(on: host) }
    }

    private mutating func runAgent(on host: Int) {
        machines[host].agents += 1
        machines[host].agentIsUp = true
        machines[host].agent.stateMachine = HostStateMachine(configuration: configuration.hosts)
        let disk = machines[host].disk
        var facts = HostFacts(
            booted: machines[host].bootedSlot, bootID: bootID(of: host), slots: disk.slots, bootBlocks: disk.blocks,
            journal: disk.journal, hasDatastoreMember: disk.hasDatastoreMember)
        facts.failedBoot = machines[host].failedBoot
        facts.agent = disk.agentImages.facts(booted: facts.booted)
        log("\(machines[host].name)'s agent starts")
        feed(host, .started(facts))
        if let check = certificates(of: host) { feed(host, .certificates(check)) }
        let agent = machines[host].agents
        schedule(.agentPolls(host, agent: agent), in: .seconds(1))
        schedule(.agentChecksHealth(host, agent: agent), in: .seconds(2))
        if machines[host].disk.hasDatastoreMember { becomeCandidate(host) }
    }

    /// Passes an event to the host's state machine, and starts the actions that it requests.
    mutating func feed(_ host: Int, _ event: HostEvent) {
        let moment = moment(of: host)
        guard machines[host].agentIsUp else { return }
        let actions = machines[host].agent.stateMachine.handle(event, at: moment)
        if actions.isEmpty { return }
        var batch: [HostAction] = []
        for action in actions {
            switch action.operation {
            // As in the agent, a report waits for the journal entries before it, so that only durable state is
            // reported.
            case .report(let report) where batch.isEmpty: receive(report, from: host)
            case .scheduleTick(let uptime):
                machines[host].agent.tick = uptime
                let delay = max(.zero, uptime - self.uptime(of: host))
                schedule(.agentTick(host, agent: machines[host].agents, at: uptime), in: delay)
            case .cancel(let id): cancel(id, on: host)
            default: batch.append(action)
            }
        }
        machines[host].agent.queue += batch
        startNextAction(on: host)
    }

    mutating func receive(_ report: HostReport, from host: Int) {
        let before = machines[host].agent.report?.task
        machines[host].agent.report = report
        machines[host].agent.reports += 1
        observe(.reports(host: host, report))
        // The snapshot before an update disrupts no host.
        if let task = report.task, task.phase != before?.phase, task.type != .snapshotDatastore {
            timeline?.record(.phase(task.phase), of: host, at: now)
        }
        if let task = report.task,
            task.phase != before?.phase || task.id != before?.id || task.message != before?.message
        {
            let why = [task.reason?.rawValue ?? "", task.message].filter { !$0.isEmpty }.joined(separator: ": ")
            log("\(machines[host].name) \(task.id) \(task.phase.rawValue)\(why.isEmpty ? "" : " (\(why))")")
        }
    }

    mutating func tickAgent(on host: Int, _ agent: Int, _ uptime: Duration) {
        guard machines[host].agents == agent, machines[host].agent.tick == uptime else { return }
        machines[host].agent.tick = nil
        feed(host, .tick)
    }
}
