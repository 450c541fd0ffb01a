import Components
import CorbelAPI
import HostStateMachine
import HubConnection
import LocalHubs
import SiteServices

/// Passes the health of the host and of its agent to the state machine, and to the host's status.
struct HealthReporter: Component {
    let name = "health"
    let interval: Duration?
    let reader: HealthReader
    let link: MachineLink
    let runtime: ComponentRuntime
    let localManagement: LocalManagement?
    let send: @Sendable (HostEvent) -> Void

    /// The time for which a host has to be healthy starts with the first check of its validation.
    var inputs: [Input] { [Input(link.observed) { $0?.taskStatus?.phase == .validating }] }

    func reconcile() async {
        var observation = await reader.read()
        observation.failingComponents = runtime.failures
        observation.health.hub = reader.site.hub.session.value.reachability
        if await !link.isCommitted {
            if case .failing = observation.health.hub {
                observation.health.neighbourReachesHub = await HubProbe(access: reader.site).neighbourReachesHub()
            }
            if let failure = await localManagement?.failureOfSystem() { observation.health.agent = .failing(failure) }
        }
        await link.record(observation)
        send(.health(observation.health))
    }
}
