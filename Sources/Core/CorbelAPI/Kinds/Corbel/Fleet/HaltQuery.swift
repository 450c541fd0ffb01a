/// A PromQL query that halts a rollout: `FleetRollout.spec.haltOn`.
public struct HaltQuery: NestedObject {
    public final class Fields: Sendable {
        public let url = Field<String>(
            "url", "The URL of Prometheus, without `/api/v1/query`.", .required, .length(1...2048),
            .url,
            .pattern(
                #"^https?://([0-9A-Za-z][-.0-9A-Za-z]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^\s#?]*)?$"#,
                "an https or http URL without credentials or parameters"))
        public let query = Field<String>(
            "query", "An expression as in an alerting rule: the rollout halts if it returns any series.", .required,
            .length(1...8192))
        public let secretName = Field<String?>(
            "secretName",
            "A Secret in the same namespace with the entries `username` and `password`, or `token` for a bearer token.",
            .length(1...253))
        public let caBundle = Field<String?>(
            "caBundle", "The CAs to trust in place of the system's, as PEM.", .length(1...262_144))
    }

    public static let fields = Fields()

    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// What an evaluation has shown.
    public enum Verdict: String, CaseIterable, FieldValue {
        /// The query has returned no series.
        case passed = "Passed"
        case failed = "Failed"
        /// The query could not be evaluated.
        case unknown = "Unknown"
    }

    /// `FleetRollout.status.haltOn`.
    public struct Evaluation: NestedObject {
        public final class Fields: Sendable {
            public let verdict = Field<Verdict>("result", "Whether the rollout may continue.", ifAbsent: .unknown)
            public let message = Field<String>("message", "A human-readable message with details.")
            public let time = Field<Timestamp?>("time", "When the hub sent the query.")
            public let generation = Field<Int>("generation", "The generation of the rollout at that time.")
        }

        public static let fields = Fields()

        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }
}
