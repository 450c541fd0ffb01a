public import CorbelAPI
public import Reports

extension PlanningClient {
    /// Returns the current findings about an update. A site makes no plans, so there they are those of its forecast.
    public func findings(about update: ClusterUpdate) async throws -> UpdateFindings {
        do {
            return UpdateFindings(json: try await ask(.findings(update: update.name), in: update.namespace))
        } catch let error as StatusError where [.badRequest, .forbidden].contains(error.reason) {
            return UpdateFindings(of: update, after: nil)
        }
    }

    /// Checks the hosts, profiles and packs that a new cluster needs, and the spec of `cluster`.
    public func prerequisites(ofCluster cluster: String?, in namespace: String) async throws -> [CheckGroup] {
        CheckReport(json: try await ask(.prerequisites(cluster: cluster), in: namespace)).groups
    }

    /// Plans the revert of an update, or of a cluster's latest change.
    ///
    /// - Throws: `UserFacingError` if there is nothing to revert, or if hosts cannot return to the revision.
    public func revert(of name: String, in namespace: String) async throws -> RevertPlan {
        RevertPlan(json: try await ask(.revert(name), in: namespace))
    }

    /// Plans the next step of a cluster's rotation.
    ///
    /// - Throws: `UserFacingError` if the cluster cannot take the step, or if another change is pending.
    public func rotation(of cluster: String, in namespace: String, toward goal: CARotation) async throws -> PlanSummary
    {
        PlanSummary(json: try await ask(.rotation(cluster: cluster, goal: goal), in: namespace))
    }

    /// Plans the creation or the change of a cluster that sets no sensitive values.
    public func plan(_ edit: ClusterEdit) async throws -> ChangePlan {
        ChangePlan(json: try await ask(.edit(edit.cluster), in: edit.cluster.namespace))
    }

    private func ask(_ query: PlanQuery, in namespace: String) async throws -> JSONValue {
        let response = try await reporting("the hub is making the plan") {
            try await self.post("query", query.json, in: namespace)
        }
        if let failure = response["error"] { throw UserFacingError(json: failure) }
        return response
    }
}
