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
    /// Whether the session with the hub tells if the host can reach it.
    var trustsSession = false

    /// The time for which a host has to be healthy starts with the first check of its validation.
    var inputs: [Input] { [Input(link.observed) { $0?.taskStatus?.phase == .validating }] }

    mutating func reconcile() async {
        var observation = await reader.read()
        observation.failingComponents = runtime.failures
        let isOnTrial = await !link.isCommitted
        observation.health.hub = await hubReachability(with: observation.health, isOnTrial: isOnTrial)
        let hasTask = link.observed.value?.taskStatus?.phase.isFinal == false
        if case .failing = observation.health.hub, isOnTrial || hasTask && observation.health.hasNewStages {
            observation.health.neighbourReachesHub = await HubProbe(access: reader.site).neighbourReachesHub()
        }
        if isOnTrial, let failure = await localManagement?.failureOfSystem() {
            observation.health.agent = .failing(failure)
        }
        await link.record(observation)
        send(.health(observation.health))
    }

    /// A session may be older than the stages of this boot. If those may be new, only a later connection counts.
    private mutating func hubReachability(with report: HealthReport, isOnTrial: Bool) async -> HealthSignal {
        let hub = reader.site.hub
        let reachability = hub.session.value.reachability
        if trustsSession || reachability != .healthy { return reachability }
        if isOnTrial || report.hasNewStages {
            if report.stages == .unknown { return .unknown }
            if let failure = try? await hub.failureToConnect() { return .failing(failure) }
        }
        trustsSession = true
        return reachability
    }
}
