/// A site's report to a restored hub: `EdgeCluster.status.pivot.site`, which hosts may write.
///
/// A report carries at most one revision or update, so that its size does not depend on how much the hub has lost.
/// Each exchange over the link carries the next one, until none is left.
public struct RestoreReport: JSONView, FieldValue {
    public final class Fields: Sendable {
        // Not a `Field<EdgeCluster>`, whose schema would contain itself.
        let clusterObject = Field<Unstructured?>("cluster", "The site's copy of the EdgeCluster.")
        public let missing = Field<Unstructured?>(
            "missing", "A ClusterRevision or ClusterUpdate that the hub lacks, or has in an older state.")

        // The hub increments these epochs, so they need limits.
        private let status = FieldSchema("cluster.status", "The status of the copy.", .extensible)
        private let epoch = FieldSchema("cluster.status.epoch", schema: .integer("The epoch of the copy."), .counter)
        private let pivot = FieldSchema("cluster.status.pivot", "The pivot of the copy.")
        private let pivotEpoch = FieldSchema(
            "cluster.status.pivot.epoch", schema: .integer("The epoch of the pivot."), .counter)
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if the report has no cluster.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.clusterObject) else { return nil }
    }

    public init(cluster: EdgeCluster, missing: Unstructured?) {
        json = [:]
        self.clusterObject = Unstructured(cluster)
        self.missing = missing
    }

    public static func decodeField(_ json: JSONValue) -> RestoreReport? { RestoreReport(json: json) }

    /// The site's copy: its spec, the source generation of that spec, and the status fields that the link carries.
    public var cluster: EdgeCluster { EdgeCluster(json: self.clusterObject?.json ?? [:]) }
}
