import APIMachinery
import APIServer
import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import EffectsLinux
import ClusterControllers
import Logging
import Profiles
import ResourceClient
import Revisions
import YAML

/// The reconcilers of the hub, which run under a lease: those that turn intent into revisions, and those that run
/// a cluster until its pivot. Forecasts for the resulting updates run beside them.
struct HubControllers: Sendable {
    private static let lease = Lease.key(namespace: "kube-system", name: "corbel-controllers")

    let client: any ResourceClient
    /// Rehearses updates before they are approved; `nil` if there is nothing to do it with.
    let rehearser: (any UpdateRehearser)?
    let images: ImageRegistry
    /// Background work that moves with the lease if several hubs share a store; `nil` if this hub
    /// does it anyway.
    let housekeeping: Housekeeping?
    let time: any TimeSource
    let random: any RandomSource
    let logger: Logger

    /// Runs until it is cancelled. Then another hub may lead at once.
    func run() async throws {
        let ending = Signal()
        try await GracefulShutdown.run {
            try await lead(until: ending)
        } end: {
            ending.send()
        }
    }

    private func lead(until ending: Signal) async throws {
        let election = LeaderElector(
            LeaderElection.Configuration(identity: "hub-\(random.uuid())", lease: Self.lease), client: client,
            time: time,
            random: random, logger: logger)
        try await election.run(until: ending) { transitions in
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
            + Reconcilers.bootstrapPlane(term: term)
    }

    private static func readYAML(_ text: String) throws(YAMLSyntaxError) -> JSONValue {
        do {
            return try JSONValue(yaml: text)
        } catch {
            throw YAMLSyntaxError(line: error.line, column: error.column)
        }
    }
}

/// Validates a profile when it is written, so that mistakes show where they are made. An unchanged profile may be
/// older than a rule.
struct ProfileAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterProfile.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        guard request.old?.spec != request.object.spec else { return request.object }
        // The schema limits the number and length of the names that problems list.
        try request.definition.requireValid(request.object, old: request.old)
        let problems = ProfileResolver.validate(ClusterProfile(request.object))
        guard problems.isEmpty else {
            throw StatusError.invalid(request.object.groupKind, request.object.name, problems.map(\.fieldError))
        }
        return request.object
    }
}
