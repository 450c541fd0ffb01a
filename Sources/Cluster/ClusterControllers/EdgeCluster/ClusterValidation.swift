public import CorbelAPI

/// Rules for a cluster, apart from its pools, that go beyond the schema. The API server rejects violations; the
/// reconciler checks again, because an object may be older than a rule.
public enum ClusterValidation {
    public static func problems(of cluster: EdgeCluster) -> [FieldError] {
        let update = cluster.json["spec", "update"]
        let limits = [
            limitProblem("validateTimeout", update?["validateTimeout"], HostTask.validateTimeoutSeconds),
            limitProblem("validateLimit", update?["validateLimit"], HostTask.validateLimitSeconds),
        ]
        let windows = (update?["windows"]?.arrayValue ?? []).enumerated().map { index, window in
            limitProblem("windows[\(index)].duration", window["duration"], MaintenanceWindows.durationSeconds)
        }
        return ([ObjectName.problem(ofOwner: cluster.name), hostCountProblem(of: cluster)] + limits + windows)
            .compactMap(\.self)
    }

    private static func hostCountProblem(of cluster: EdgeCluster) -> FieldError? {
        let count = cluster.pools.reduce(0) { $0 + $1.hosts.count + $1.spares.count }
        guard count > EdgeCluster.hostLimit else { return nil }
        return .invalid(
            "spec.pools", JSONValue(count),
            "must name at most \(EdgeCluster.hostLimit) hosts: Kubernetes supports no more nodes")
    }

    /// Validates a duration in `spec.update`, by its whole seconds.
    private static func limitProblem(_ path: String, _ value: JSONValue?, _ range: ClosedRange<Int>) -> FieldError? {
        guard let text = value?.stringValue, let limit = Duration(goNotation: text),
            !range.contains(Int(limit.components.seconds))
        else { return nil }
        return .invalid(
            "spec.update.\(path)", .string(text), "must be from \(range.lowerBound)s to \(range.upperBound / 3600)h")
    }
}
