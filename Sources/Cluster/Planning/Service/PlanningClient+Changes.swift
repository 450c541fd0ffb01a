import CorbelAPI
import Reports
public import Revisions

extension PlanningClient {
    /// Has the hub plan a change.
    ///
    /// - Parameters:
    ///   - namespace: The namespace for objects that name none.
    ///   - rehearse: Returns the forecast of a change, or throws `UserFacingError`; `nil` for a plan without forecasts.
    /// - Throws: `UserFacingError` if a manifest is invalid, or if the named cluster is missing or cannot be planned.
    public func plan(
        _ change: ChangeRequest, in namespace: String,
        rehearse: ((ProposedChange) async throws -> PlanForecast)? = nil
    ) async throws -> ChangePlan {
        var request = change
        request.forecasts = rehearse == nil ? nil : [:]
        // A cluster may change between two requests, and then needs another rehearsal.
        for _ in 1...4 {
            let response = try await reporting("the hub is making the plan") { [request] in
                try await self.post("plan", request.json, objects: request.objects, in: namespace)
            }
            if let failure = response["error"] { throw UserFacingError(json: failure) }
            guard let rehearse, let changes = response["rehearse"]?.arrayValue else {
                return ChangePlan(json: response)
            }
            for var proposed in try changes.map(ProposedChange.init(json:)) {
                proposed.to = try await embedded(proposed.to)
                proposed.from = try await embedded(origins: [proposed.from])[0]
                proposed.origins = try await embedded(origins: proposed.origins)
                proposed.plan = UpdatePlan(proposed.plan.record, from: proposed.from, to: proposed.to)
                let key = ChangeRequest.key(of: proposed)
                do {
                    let isFleet = changes.count > ProposedChange.fleetSize
                    let forecast = try await rehearse(isFleet ? proposed.generalized : proposed)
                    request.forecasts?[key] = ["json": forecast.json, "text": .string(forecast.text)]
                } catch let failure as UserFacingError {
                    request.forecasts?[key] = ["error": failure.json]
                }
            }
        }
        throw UserFacingError("the clusters change faster than they can be rehearsed", hint: "try again later")
    }

    /// Returns the verdict on `manifests` as a whole, before any of them is applied.
    ///
    /// It is empty if no plan can be made: the user may apply objects without being allowed to plan, and the apply
    /// itself reports an invalid object.
    public func verdict(on manifests: [Manifest], in namespace: String) async throws -> Verdict {
        let kinds = [EdgeCluster.groupKind, ClusterProfile.groupKind, Pack.groupKind, Secret.groupKind]
        guard manifests.contains(where: { kinds.contains($0.object.groupKind) }) else { return Verdict() }
        do {
            return try await plan(ChangeRequest(manifests: manifests), in: namespace).verdict
        } catch is UserFacingError {
            return Verdict()
        } catch let error as StatusError where !error.isTransient {
            return Verdict()
        }
    }
}
