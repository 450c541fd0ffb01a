/// A suspended CronJob of a layer, from which the site makes a Job for each host that leaves the cluster.
///
/// Storage systems use it to move their data away from a node, and to forget that node.
public struct HostRemovalHook: NestedObject {
    public final class Fields: Sendable {
        public let event = Field<Event>("event", "When the Job runs.", ifAbsent: .before, .required)
        public let namespace = Field<String>("namespace", "The CronJob's namespace.", .required)
        public let name = Field<String>("name", "The CronJob's name.", .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The values of ``annotation``.
    public enum Event: String, CaseIterable, FieldValue {
        /// Before a working host is drained. The removal waits for the Job.
        case before = "pre-host-removal"
        /// After any host has left, once the hosts that the pools name have joined.
        case after = "post-host-removal"
    }

    /// The annotation that makes a hook of a CronJob.
    public static let annotation = "corbel.dev/hook"
    public static let cronJobKind = GroupKind("batch", "CronJob")
}
