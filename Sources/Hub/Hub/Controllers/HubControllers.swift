import APIMachinery
import APIServer
import ClusterControllers
import ControlLoop
import ControllerRuntime
import CorbelAPI
import EdgeClusterController
import Effects
import Logging
import Planning
import Profiles
import ResourceClient
import Revisions
import YAML

/// Runs the hub's reconcilers and ``ForecastService`` under leader election. The reconcilers turn specs into revisions,
/// and manage each cluster until its pivot.
struct HubControllers: Sendable {
    private static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")

    let client: any ResourceClient
    /// `nil` disables forecasts.
    let rehearser: (any UpdateRehearser)?
    let images: ImageRegistry
    /// Runs under the lease if several hubs share a store; `nil` if ``HubServer`` runs it without one.
    let housekeeping: Housekeeping?
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger

    /// Runs until `shutdown` is sent. Then releases the lease, so that another hub can lead at once.
    func run(until shutdown: Signal) async throws {
        let election = LeaderElector(
            LeaderElection.Configuration(identity: "hub-\(random.uuid())", lease: Self.lease), client: client,
            time: time,
            random: random, logger: logger)
        try await election.run(until: shutdown) { transitions in
            let runner = ControllerRunner(
                client: client, reconcilers: reconcilers(LeadershipTerm(transitions: transitions)), time: time,
                random: random, name: "corbel", logger: logger)
            let forecasts = rehearser.map {
                ForecastService(
                    client: client, rehearser: $0, imageBytes: images.byteCount(of:), time: time, logger: logger)
            }
            try await runTogether([runner.run, housekeeping?.run, forecasts?.run])
        }
    }

    private func reconcilers(_ term: LeadershipTerm) -> [any Reconciler] {
        Reconcilers.hub(resolver: ProfileResolver(parse: TemplateCache().template), readYAML: Self.readYAML)
            + Reconcilers.bootstrap(term: term)
    }

    private static func readYAML(_ text: String) throws(YAMLSyntaxError) -> JSONValue {
        do {
            return try JSONValue(yaml: text)
        } catch {
            throw YAMLSyntaxError(line: error.line, column: error.column)
        }
    }
}
