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
    /// A later version of the document. Access that it no longer gives is left out.
    var accessLimit: JSONValue?

    /// The document without `stages`.
    var cloudInitKeys: JSONValue {
        var keys = document
        keys["stages"] = nil
        return keys
    }

    /// Returns the steps of cloud-init's keys.
    func cloudInit() throws -> (perInstance: StagePlan, perBoot: StagePlan) {
        let keys = try parsing { try UserData(cloudInitKeys) }
        return (try limited(keys.perInstance), try limited(keys.perBoot))
    }

    /// Returns the steps under one key of `stages`, such as `boot.before`.
    func plan(under key: String) throws -> StagePlan {
        guard let steps = document["stages", key] else { return StagePlan() }
        let part: JSONValue = ["stages": .object([key: steps])]
        // Unlike user data, a profile is not secret, so errors may repeat what its commands print.
        return try limited(try parsing { origin == .profile ? try StagePlan.parse(part) : try UserData(part).perBoot })
    }

    /// Returns all steps, without the limit on access.
    func userData() throws -> UserData { try parsing { try UserData(StagePlan.withoutUnknownStages(document)) } }

    func allPlans() throws -> [StagePlan] { try plans(of: document).map(limited) }

    private func plans(of document: JSONValue) throws -> [StagePlan] {
        try parsing { try UserData(StagePlan.withoutUnknownStages(document)).plans }
    }

    private func limited(_ plan: StagePlan) throws -> StagePlan {
        guard let accessLimit, accessLimit != document else { return plan }
        if let later = try? plans(of: accessLimit) { return plan.limitingAccess(to: later) }
        // A document for a later release must neither break the stages of a revision that this one runs, nor keep a
        // removed user. So only the parts that this release can read give access.
        let stages = (accessLimit["stages"]?.objectValue ?? [:]).map { JSONValue.object(["stages": .object([$0: $1])]) }
        let keys = (accessLimit.objectValue ?? [:]).filter { $0.key != "stages" }.map { JSONValue.object([$0: $1]) }
        return plan.limitingAccess(to: (keys + stages).flatMap { (try? plans(of: $0)) ?? [] })
    }

    /// Whether there is anything to do in a stage. An invalid document counts, so that its error is reported.
    func hasSteps(in stage: StageName) -> Bool {
        guard let keys = try? cloudInit(), let plans = try? stage.keys.map(plan(under:)) else { return true }
        return ([keys.perInstance, keys.perBoot] + plans).contains { !$0.steps(for: stage).isEmpty }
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
