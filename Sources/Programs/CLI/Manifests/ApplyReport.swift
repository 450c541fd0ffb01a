import CorbelAPI

/// An object that the server has refused, or at which it has failed.
struct RefusedObject: Sendable, Hashable {
    var object: Unstructured
    var failure: CommandFailure

    /// `{apiVersion, kind, namespace?, name, message}`.
    var json: JSONValue {
        var json = object.reference
        json["message"] = .string(failure.message)
        return json
    }
}

/// What an apply has done so far.
struct ApplyReport: Sendable, Hashable {
    var applied: [AppliedObject] = []
    var refused: [RefusedObject] = []
    /// The clusters among the objects.
    var clusters: [ClusterResult] = []
    /// Other clusters that the objects have changed, with updates that await approval.
    var changed: [ClusterResult] = []

    var hasFailed: Bool { !refused.isEmpty || clusters.contains(where: \.hasFailed) }

    /// `{objects: [AppliedObject], clusters: [ClusterResult], refused?: [RefusedObject]}`.
    var json: JSONValue {
        var json: JSONValue = [
            "objects": .array(applied.map(\.json)), "clusters": .array((clusters + changed).map(\.json)),
        ]
        if !refused.isEmpty { json["refused"] = .array(refused.map(\.json)) }
        return json
    }

    /// The results for the clusters. Those for the objects are printed one by one.
    var text: String { clusters.map(\.line).joined() + changed.approvalText }
}

extension [ClusterResult] {
    /// The effect of a change of profiles, for display.
    var approvalText: String {
        guard count > 1 else { return map(\.line).joined() }
        return "changes \(count) clusters; their updates are waiting for approval\n    corbel get clusterupdates\n"
    }
}
