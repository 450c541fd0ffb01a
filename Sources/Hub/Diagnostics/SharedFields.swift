import ClusterControllers
import CorbelAPI

/// The fields of the hub's objects that a support bundle contains. All others are omitted, including those of later
/// versions: users can put passwords into values, manifests, variables, user data, URLs and annotations.
enum SharedFields {
    private static let omitted = JSONValue.string("(omitted)")

    /// Dotted paths, which lead through lists.
    private static let common =
        ["apiVersion", "kind", "status"]
        + below("metadata", "name namespace uid generation creationTimestamp deletionTimestamp labels finalizers")

    private static let poolFields =
        below("spec.pools", "name role hosts spares witness replicas minReplicas maxReplicas machineTemplate")
        + below("spec.pools", "autoscaling replaceFailedHosts maxUnavailable labels taints layers.name")

    private static let byKind: [GroupKind: [String]] = [
        EdgeCluster.groupKind: below(
            "spec", "profiles.name profiles.version paused airGapped network update certificates health")
            + poolFields
            + below("spec.backup", "intervalMinutes keep drillIntervalMinutes recipient volumes"),
        EdgeHost.groupKind: below("spec", "approved consumerRef maintenance os revoked"),
        ClusterRevision.groupKind: below("spec", "clusterName distribution kubernetesVersion kubernetesImage profiles")
            + ["spec.agentImage"]
            + below("spec.os", "pack version image") + below("spec.layers", "profile layer pack version images"),
        ClusterUpdate.groupKind: below("spec", "clusterName fromRevision toRevision approval paused aborted")
            + below("spec.plan", "impact hosts irreversible downtime settings.path settings.impact")
            + below("spec.plan.layers", "layer change from to impact changes.path changes.impact"),
        EtcdSnapshot.groupKind: below("spec", "clusterName hostName trigger"),
        ClusterRestore.groupKind: below("spec", "clusterName snapshotName hostName lostHosts"),
        Event.groupKind: ["involvedObject", "type", "reason", "message", "count", "lastTimestamp"],
    ]

    /// Returns the object with a placeholder for each field that is not shared.
    static func of(_ object: Unstructured) -> JSONValue {
        var json = object.json
        // This report contains a whole EdgeCluster.
        let report = EdgeCluster.fields.restoreReport.path
        if json[path: report] != nil { json[path: report] = omitted }
        // Controllers write the specs of Cluster API's kinds.
        let isDerived = EditRules.kinds.contains { object.hasKind($0.groupKind) }
        let paths = common + (isDerived ? ["spec"] : byKind[object.groupKind] ?? [])
        return selecting(paths.map { $0.split(separator: ".") }, in: json)
    }

    private static func selecting(_ paths: [[Substring]], in value: JSONValue) -> JSONValue {
        if paths.isEmpty { return omitted }
        if paths.contains(where: \.isEmpty) { return value }
        if let list = value.arrayValue { return .array(list.map { selecting(paths, in: $0) }) }
        let fields = value.objectValue?.compactMapValues { key, field in
            selecting(paths.filter { $0.first == key[...] }.map { Array($0.dropFirst()) }, in: field)
        }
        return fields.map { .object($0) } ?? omitted
    }

    private static func below(_ parent: String, _ names: String) -> [String] {
        names.split(separator: " ").map { "\(parent).\($0)" }
    }
}
