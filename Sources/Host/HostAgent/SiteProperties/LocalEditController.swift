import Components
import Effects
import HostStateMachine
import HostStorage

/// Tries the site properties that a user has entered in the local UI, and undoes a trial that an error or the agent's
/// last run has left behind.
struct LocalEditController: Component {
    let name = "local site properties"
    let trials: SiteTrials

    var inputs: [Input] { [Input(trials.edit) { $0?.deadline }, Input(trials.changes) { $0 }] }
    let interval: Duration? = nil

    func reconcile() async throws {
        try await trials.handle(.started)
        guard let properties = trials.edit.value?.properties else { return }
        defer { trials.edit.change { $0 = nil } }
        try await trials.effects.time.sleep(for: AgentHost.responseTime)
        try await trials.handle(.edited(properties, isMember: try await trials.isMember()))
    }
}
