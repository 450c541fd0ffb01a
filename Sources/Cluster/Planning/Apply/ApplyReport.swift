public import CorbelAPI
public import Reports

/// An object that could not be applied.
public struct FailedObject: Sendable, Hashable {
    var object: Unstructured
    public var failure: UserFacingError

    public init(object: Unstructured, failure: UserFacingError) {
        self.object = object
        self.failure = failure
    }

    /// `{apiVersion, kind, namespace?, name, message}`.
    var json: JSONValue {
        var json = object.reference
        json["message"] = .string(failure.message)
        return json
    }
}

/// The results of an apply.
public struct ApplyReport: Sendable, Hashable {
    public var applied: [AppliedObject] = []
    public var failed: [FailedObject] = []
    /// The outcome for each applied EdgeCluster.
    public var clusters: [ClusterResult] = []
    /// The other clusters that the apply affects, whose updates now await approval.
    public var changed: [ClusterResult] = []

    public init() {}

    public var hasFailed: Bool { !failed.isEmpty || clusters.contains(where: \.hasFailed) }

    /// `{objects: [AppliedObject], clusters: [ClusterResult], failed?: [FailedObject]}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "objects": .array(applied.map(\.json)), "clusters": .array((clusters + changed).map(\.json)),
        ]
        if !failed.isEmpty { json["failed"] = .array(failed.map(\.json)) }
        return json
    }

    /// The outcomes of the clusters. Callers print each applied object as soon as it is written.
    public var text: String { clusters.map(\.line).joined() + changed.approvalText }
}

extension [ClusterResult] {
    /// A summary of the updates that await approval.
    var approvalText: String {
        guard count > 1 else { return map(\.line).joined() }
        return "changes \(count) clusters; their updates are waiting for approval\n    corbel get clusterupdates\n"
    }
}
