import Effects
import HostStateMachine

/// Tries the site properties that a user has entered in the local UI, and undoes a trial that the agent's last run has
/// left behind.
struct LocalEditController: Sendable {
    let trials: SiteTrials

    /// Runs until it is cancelled.
    func run() async throws {
        while true {
            try await reconcile()
            await trials.edit.wait { $0 != nil }
            try Task.checkCancellation()
        }
    }

    func reconcile() async throws {
        try await trials.handle(.started)
        guard let properties = trials.edit.value?.properties else { return }
        defer { trials.edit.change { $0 = nil } }
        try await trials.effects.time.sleep(for: AgentHost.responseTime)
        try await trials.handle(.edited(properties, isMember: try await trials.isMember()))
    }
}
