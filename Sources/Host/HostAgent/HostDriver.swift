import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import Logging
import SiteServices

/// Drives `HostStateMachine`: passes it events, and performs its actions, one batch at a time.
///
/// The state machine makes all decisions. Events pass through one stream, so it handles them one at a time.
struct HostDriver: Sendable {
    let effects: HostEffects
    let executor: ActionExecutor
    let handover: SiteHandover
    let facts: HostFacts
    /// Accepts the newest report and returns at once. Reports are level-based, and are delivered when the cluster's
    /// owner is reachable.
    let report: @Sendable (HostReport) async -> Void
    /// Returns when the newest report has been delivered, or delivery has failed.
    let deliver: @Sendable () async -> Void
    let logger: Logger

    /// Runs until it is cancelled or the machine reboots.
    func run(_ incoming: AsyncStream<HostEvent>, send: @escaping @Sendable (HostEvent) -> Void) async throws {
        var stateMachine = HostStateMachine(configuration: executor.configuration.tasks)
        try await withThrowingDiscardingTaskGroup { group in
            // Cancels the batch in progress; there is at most one.
            var cancellation: Signal?
            var events = incoming.makeAsyncIterator()
            var event: HostEvent? = .started(facts)
            var isResetRequested = false
            // An action that fails because the agent is shutting down must not count as a failure of the host.
            while let current = event, !Task.isCancelled {
                if case .specChanged(let spec) = current { isResetRequested = spec.task?.type == .reset }
                let moment = HostMoment(uptime: effects.time.uptime, now: effects.time.now)
                let actions = stateMachine.handle(current, at: moment)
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
                    let cancelled = Signal()
                    cancellation = cancelled
                    // After a restart, only the journal may know of the task.
                    let isLeaving = isResetRequested || stateMachine.record.current?.task.type == .reset
                    group.addTask { [batch] in
                        try await runTogether([
                            { await perform(batch, isLeavingCluster: isLeaving, send) }, cancelled.wait,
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

    /// Performs a batch in order; the first failure drops the rest.
    private func perform(
        _ batch: [HostAction], isLeavingCluster: Bool, _ send: @escaping @Sendable (HostEvent) -> Void
    ) async {
        var remaining = batch[...]
        // Deliver the newest report before the host goes down, and before the quorum is checked: delivery may be slow,
        // and the result of the check soon becomes stale.
        var mustDeliver = batch.last?.operation == .reboot
        while let action = remaining.popFirst() {
            let start = effects.time.uptime
            // Only the name of the operation, without its arguments.
            defer {
                logger.record(
                    step: String("\(action.operation)".prefix(while: \.isLetter)), lasting: effects.time.uptime - start)
            }
            do {
                if mustDeliver, action.operation == .confirmQuorum || action.operation == .reboot {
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
                // Report before the state machine gets the result, since its next report is newer.
                if case .report(let report)? = remaining.first?.operation {
                    remaining.removeFirst()
                    await self.report(report)
                }
                send(.finished(action.id, result))
            } catch let failure as HostFailure {
                logger.info("an action failed", metadata: ["error": "\(failure)"])
                send(.failed(action.id, failure))
                return
            } catch {
                send(.failed(action.id, HostFailure(.io, "\(error)")))
                return
            }
        }
    }
}
