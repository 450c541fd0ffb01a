import APIMachinery
public import CorbelAPI
public import Reports

/// A cluster that cannot be planned, or whose plan cannot be rehearsed.
public struct FailedPlan: Sendable, Hashable {
    public var cluster: ObjectKey
    public var failure: UserFacingError
    /// Whether the cluster refers to objects that do not exist, which a later apply may add.
    var lacksObjects = false
    /// `failure` without what the findings of the cluster's plan say already.
    var summary: UserFacingError?

    /// The error to show to a user who sees the plan too.
    public var failureBelowPlan: UserFacingError { summary ?? failure }

    var json: JSONValue {
        [
            "namespace": .string(cluster.namespace), "name": .string(cluster.name),
            "message": .string(failure.message),
        ]
    }
}

/// The effect that an apply would have on the objects and on the clusters that depend on them.
public struct PlanReport: Sendable, Hashable {
    public var objects: [AppliedObject]
    public var clusters: [ClusterPlan]
    /// The clusters that could not be planned or rehearsed.
    public var failed: [FailedPlan] = []

    public var hasChanges: Bool {
        objects.contains { $0.action != .unchanged } || clusters.contains(where: \.hasChanges)
    }

    /// `{hasChanges, objects: [{apiVersion, kind, namespace?, name, action}], clusters: [plan], failed?: [{namespace,
    /// name, message}]}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "hasChanges": .bool(hasChanges), "objects": .array(objects.map(\.json)),
            "clusters": .array(clusters.map(\.json)),
        ]
        if !failed.isEmpty { json["failed"] = .array(failed.map(\.json)) }
        return json
    }

    public var text: String {
        let changed = objects.filter { $0.action != .unchanged }
        let lines = changed.map { "    \($0.title) would be \($0.action.rawValue)\n" }
        let objectText = lines.isEmpty ? "" : "Objects:\n" + lines.joined()
        let warnings = objects.flatMap(\.warnings).map { "    \($0)\n" }.joined()
        let parts = [objectText, conflictText, warnings.isEmpty ? "" : "Warnings:\n" + warnings] + clusters.map(\.text)
        let shown = parts.filter { !$0.isEmpty }.joined(separator: "\n")
        return shown.isEmpty && failed.isEmpty ? "No changes.\n" : shown
    }

    private var conflictText: String {
        let lines = objects.flatMap { object in
            object.conflicts.map { "    \(object.object.name) \($0.field): \($0.message)\n" }
        }
        guard !lines.isEmpty else { return "" }
        return "Conflicts (apply requires --force-conflicts):\n" + lines.joined()
    }
}
