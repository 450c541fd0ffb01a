import CloudConfig
import CorbelAPI
import HostStateMachine

/// A cloud-config document whose stages a host runs.
struct StageSource: Sendable, Hashable {
    enum Origin: String, Sendable {
        case host, profile, cluster

        var title: String {
            switch self {
            case .host: "the host's user data"
            case .profile: "the profile"
            case .cluster: "the cluster's user data"
            }
        }
    }

    let origin: Origin
    let document: JSONValue

    /// The document without `stages`.
    var cloudInitKeys: JSONValue {
        var keys = document
        keys["stages"] = nil
        return keys
    }

    /// Returns the steps of cloud-init's keys.
    func cloudInit() throws -> UserData { try parsing { try UserData(cloudInitKeys) } }

    /// Returns the steps under one key of `stages`, such as `boot.before`.
    func plan(under key: String) throws -> StagePlan {
        guard let steps = document["stages", key] else { return StagePlan() }
        let part: JSONValue = ["stages": .object([key: steps])]
        // Unlike user data, a profile is not secret, so errors may repeat what its commands print.
        return try parsing { origin == .profile ? try StagePlan.parse(part) : try UserData(part).perBoot }
    }

    func allPlans() throws -> [StagePlan] {
        try parsing { try UserData(StagePlan.withoutUnknownStages(document)).plans }
    }

    /// Whether there is anything to do in a stage. An invalid document counts, so that its error is reported.
    func hasSteps(in stage: StageName) -> Bool {
        guard let keys = try? cloudInit(), let plans = try? stage.keys.map(plan(under:)) else { return true }
        return (keys.plans + plans).contains { !$0.steps(for: stage).isEmpty }
    }

    /// Parses a part of the document. It was validated before, but perhaps by another release.
    private func parsing<Value>(_ parse: () throws -> Value) throws -> Value {
        do {
            return try parse()
        } catch let error as StatusError {
            throw HostFailure(.invalid, "corbel-agent \(CorbelVersion.current) cannot read it: \(error.message)")
        }
    }
}
