public import CorbelAPI

/// What a client gets of a ``ClusterPlan``.
public struct PlanSummary: Sendable {
    let json: JSONValue

    init(json: JSONValue) { self.json = json }

    init(_ plan: ClusterPlan) { json = ["plan": plan.json, "text": .string(plan.text)] }

    /// The plan for programs. Its JSON has the further fields of ``ClusterPlan/json``.
    public var record: PlanRecord { PlanRecord(json: json["plan"] ?? [:]) }
    /// The plan for people.
    public var text: String { json["text"]?.stringValue ?? "" }

    public var namespace: String { record.json["namespace"]?.stringValue ?? "" }
    public var clusterName: String { record.clusterName ?? "" }
    /// The key of the update that the hub creates for the plan.
    public var updateKey: ObjectKey { ClusterUpdate.key(namespace: namespace, name: record.toRevision) }
}
