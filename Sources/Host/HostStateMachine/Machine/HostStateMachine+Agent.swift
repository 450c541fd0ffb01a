import CorbelAPI

/// Replacing the agent without a reboot. The journal hands the task from one agent to the next, and back.
///
///     step           | running agent                          | then
///     prepared       | the previous one, without the hub      | wait: no trial could show that the new one reaches it
///     switchingAgent | the previous one                       | start the trial
///     switchingAgent | the previous one, the trial has failed | rollback, AgentFailed
///     switchingAgent | the new one, not connected yet         | wait: `agent-image` ends the trial at its timeout
///     switchingAgent | the new one, connected                 | confirm, then the next step
///     a later one    | the previous one                       | the new one has kept ending: rollback
///     validating     | the new one, healthy for long enough   | commit
///     returningAgent | the new one                            | revert
///
/// With a new OS image, the new agent starts in the new slot instead, and the trial of that slot covers both.
extension HostStateMachine {
    mutating func effectsOfSwitchingAgent(_ progress: TaskProgress) -> Effects? {
        guard let agent = world?.agent else { return nil }
        let wanted = progress.task.target?.agentDigest
        guard agent.image == wanted, !agent.isStandIn else {
            guard agent.failedTask == progress.task.id else {
                return Effects(.startTrial(digest: wanted, task: progress.task.id))
            }
            rollBack(.host, .agentFailed, "the new agent has failed: \(agent.failure)")
            return nil
        }
        if agent.trial == .started { return isConnected(progress) ? Effects(.confirm) : nil }
        record.current?.awaitsHub = false
        advance()
        return nil
    }

    /// Whether this agent could be replaced in its turn: it has received its task, and reaches the hub if the previous
    /// agent did.
    private func isConnected(_ progress: TaskProgress) -> Bool {
        (progress.task.isRepair ? standaloneSpec : spec) != nil && (reachesHub || !progress.awaitsHub)
    }

    mutating func effectsOfReturningAgent() -> Effects? {
        if world?.agent.trial != nil { return Effects(.revert) }
        advance()
        return nil
    }

    /// Rolls the task back at the start of an agent that cannot continue it: another agent than the target's, to which
    /// `agent-image` has returned, or one that does not know a field of the task.
    mutating func checkAgent(for progress: TaskProgress) {
        guard let world, !progress.step.isBeforeGate, !progress.step.isRollingBack else { return }
        let isInNewSlot = progress.newSlot == world.booted && progress.task.choosesAgent && !progress.isReconstructed
        guard isInNewSlot || progress.switchesAgent else { return }
        let isSwitching = progress.step == .switchingAgent
        // This reason skips the rollback of the steps after the switch.
        let reason: HostTaskStatus.Reason = isInNewSlot || isSwitching ? .agentFailed : .notHealthy
        if world.agent.image != progress.task.target?.agentDigest || world.agent.isStandIn {
            let failure = isInNewSlot ? "it is damaged, or keeps ending" : world.agent.failure
            if !isSwitching { rollBack(.host, reason, "the new agent has failed: \(failure)") }
        } else if let field = Self.unknownField(of: progress.task) {
            rollBack(.host, reason, Self.unsupported(field))
        }
    }

    /// Whether a task has only its end left, because its agent is committed.
    func hasCommittedAgent(_ progress: TaskProgress) -> Bool {
        guard let agent = world?.agent, progress.switchesAgent, progress.step == .validating else { return false }
        return agent.trial == nil && agent.failedTask != progress.task.id && !agent.isStandIn
            && agent.image == progress.task.target?.agentDigest
    }

    func downloadAgent(_ progress: TaskProgress) -> [HostAction.Operation] {
        guard progress.changesAgent, let image = progress.task.target?.agentImage,
            let digest = progress.task.target?.agentDigest
        else { return [] }
        return [.agent(.download(reference: image, digest: digest))]
    }

    func selectAgent(_ progress: TaskProgress) -> [HostAction.Operation] {
        let wanted = progress.task.target?.agentDigest
        // The slot may have got another agent since this one has started.
        guard let slot = progress.newSlot, !progress.task.parameters.isFallback,
            world?.agent.canBeReplaced == true
        else { return [] }
        return [.agent(.select(digest: wanted, for: slot))]
    }

    /// Whether a task leads to another agent than the committed one that runs now.
    func changesAgent(_ task: HostTask, in world: World) -> Bool {
        guard let target = task.target, task.choosesAgent else { return false }
        return target.agentDigest != world.agent.image || world.agent.trial != nil || world.agent.isStandIn
    }

    /// Returns the first field of a task that this agent does not know, and would otherwise ignore.
    ///
    /// A host that gets another agent before it joins leaves such fields to that agent.
    func unknownField(of task: HostTask, in world: World) -> String? {
        if task.target?.agentImage != nil, !world.agent.canBeReplaced { return "target.agentImage" }
        if task.type == .bootstrap, changesSlot(task, in: world) || changesAgent(task, in: world) { return nil }
        return Self.unknownField(of: task)
    }

    static func unsupported(_ field: String) -> String {
        "spec.task.\(field): corbel-agent \(CorbelVersion.current) on this host does not support it"
    }

    private static func unknownField(of task: HostTask) -> String? {
        taskSchemas.lazy.compactMap { path, schema -> String? in
            let unknown = task.json[path: path]?.objectValue?.first { schema.properties[$0.key] == nil }
            return unknown.map { (path + [$0.key]).joined(separator: ".") }
        }.first
    }

    private static let taskSchemas: [([String], Schema)] = [
        ([], HostTask.fieldSchema), (HostTask.fields.target.path, HostState.fieldSchema),
        (HostTask.fields.parameters.path, TaskParameters.fieldSchema),
    ]
}

extension HostTask {
    /// Whether the target names the agent. A fallback keeps the agent with which the previous slot has reached the hub.
    fileprivate var choosesAgent: Bool { !isStandalone && !self.parameters.isFallback }
}

extension TaskProgress {
    /// Whether the task passes its gate only while the host reaches the hub, because its trial tests that connection.
    /// A joining host gets an agent that the cluster already runs.
    var needsHubToStart: Bool { task.isStandalone || switchesAgent && task.type != .bootstrap && !task.isRepair }
}

extension HostStateMachine.Effects {
    init(_ operation: AgentOperation) { self.init(purpose: .agent, operations: [.agent(operation)]) }
}
