import CorbelAPI
import Effects
import HostStateMachine
import Logging

/// Drives `HostStateMachine`: passes it events, and carries out its actions, one batch at a time.
///
/// All decisions are made by the plan. Events pass through one stream, so the plan handles them one by one.
struct HostDriver: Sendable {
    let effects: HostEffects
    let executor: ActionExecutor
    let handover: SiteHandover
    let facts: HostFacts
    /// Accepts the newest report and returns at once. Reports are level-based, and are delivered when a plane can be
    /// reached.
    let report: @Sendable (HostReport) async -> Void
    /// Returns when the newest report has reached its plane, or delivery has failed.
    let deliver: @Sendable () async -> Void
    let logger: Logger

    /// Runs until it is cancelled or the machine reboots.
    func run(_ incoming: AsyncStream<HostEvent>, send: @escaping @Sendable (HostEvent) -> Void) async throws {
        var plan = HostStateMachine()
        try await withThrowingDiscardingTaskGroup { group in
            // Cancels the batch in progress; there is at most one.
            var cancellation: Signal?
            var events = incoming.makeAsyncIterator()
            var event: HostEvent? = .started(facts)
            var isToldToLeave = false
            // An action that fails because the agent is shutting down is no failure of the host.
            while let current = event, !Task.isCancelled {
                if case .specChanged(let spec) = current { isToldToLeave = spec.task?.type == .reset }
                let moment = HostMoment(uptime: effects.time.uptime, now: effects.time.now)
                let actions = plan.handle(current, at: moment)
                var batch: [HostAction] = []
                for action in actions {
                    switch action.operation {
                    // A report that follows a journal entry waits for it in the batch: only durable state is
                    // reported.
                    case .report(let report) where batch.isEmpty: await self.report(report)
                    case .scheduleTick(let uptime): group.addTask { try await tick(at: uptime, send) }
                    case .cancel: cancellation?.send()
                    default: batch.append(action)
                    }
                }
                if !batch.isEmpty {
                    let ending = Signal()
                    cancellation = ending
                    // After a restart, only the journal may know of the task.
                    let isLeaving = isToldToLeave || plan.record.current?.task.type == .reset
                    group.addTask { [batch] in
                        try await runTogether([
                            { await perform(batch, isLeavingCluster: isLeaving, send) }, ending.wait,
                        ])
                    }
                }
                event = await events.next()
            }
            group.cancelAll()
        }
    }

    private func tick(at uptime: Duration, _ send: @Sendable (HostEvent) -> Void) async throws {
        try await effects.time.sleep(for: max(.zero, uptime - effects.time.uptime))
        send(.tick)
    }

    /// Carries out a batch in order; the first failure drops the rest.
    private func perform(
        _ batch: [HostAction], isLeavingCluster: Bool, _ send: @escaping @Sendable (HostEvent) -> Void
    ) async {
        var rest = batch[...]
        // Deliver the newest report before the host goes down, and before etcd is checked: a plane may take long to
        // answer, and the result of the check is soon stale.
        var mustDeliver = batch.last?.operation == .reboot
        while let action = rest.popFirst() {
            do {
                if mustDeliver, action.operation == .confirmEtcdQuorum || action.operation == .reboot {
                    mustDeliver = false
                    await deliver()
                }
                let result = try await HostFailure.mapping {
                    try await handover.perform(action.operation) {
                        try await executor.perform(action.operation, isLeavingCluster: isLeavingCluster) {
                            send(.progressed(action.id, percent: $0))
                        }
                    }
                }
                // Report before the plan learns of the result, since the plan's next report is newer.
                if case .report(let report)? = rest.first?.operation {
                    rest.removeFirst()
                    await self.report(report)
                }
                send(.finished(action.id, result))
            } catch let failure as HostFailure {
                logger.info("action failed: \(failure.message)")
                send(.failed(action.id, failure))
                return
            } catch {
                send(.failed(action.id, HostFailure(.io, "\(error)")))
                return
            }
        }
    }
}
