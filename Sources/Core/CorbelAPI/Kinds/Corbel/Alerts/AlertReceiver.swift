/// A destination for the alerts and update events of a project's clusters.
public struct AlertReceiver: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "Where to send which notifications.", .required)
        public let channel = Field<Channel>("spec.type", "The kind of destination.", ifAbsent: .webhook, .required)
        public let url = Field<String>(
            "spec.url",
            "`https://` or `http://` for a webhook, and for Alertmanager without `/api/v2/alerts`. For a mail server, "
                + "`smtp://`, which requires STARTTLS, or `smtps://`.", .required, .length(1...2048),
            .url,
            .pattern(
                #"^(https?|smtps?)://([0-9A-Za-z][-.0-9A-Za-z]*|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^\s#]*)?$"#,
                "an https, http, smtp or smtps URL without credentials"))
        public let sender = Field<String?>("spec.from", "The sender of e-mail.", .length(3...254), .mailAddress)
        public let recipients = Field<[String]>(
            "spec.to", "The recipients of e-mail.", .each(.length(3...254)), .each(.mailAddress), .set, .count(0...20),
            .omitEmpty)
        public let secretName = Field<String?>(
            "spec.secretName",
            "A Secret in the same namespace with the entries `username` and `password`, or `token` for a bearer token. "
                + "Its entry `path` is appended to the URL of a webhook.", .length(1...253))
        public let caBundle = Field<String?>(
            "spec.caBundle", "The CAs to trust in place of the system's, as PEM.", .length(1...262_144))
        public let clusterSelector = Field<String>(
            "spec.clusterSelector",
            "Selects clusters by their labels, such as `region=north,tier!=test`. If unset, all of the project.",
            .length(0...1024), .omitEmpty)
        public let topics = Field<[Topic]>(
            "spec.topics", "What to send. If unset, both alerts and update events.", .set, .omitEmpty)
        public let testRequest = Field<String?>(
            "spec.testRequest", "Any text, such as the time. When it changes, the hub sends a test notification.",
            .length(1...64))

        private let status = FieldSchema("status", "The state of delivery. Ready tells how the last attempt ended.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        public let lastDeliveryTime = Field<Timestamp?>(
            "status.lastDeliveryTime", "When the receiver last accepted a notification.")
        public let pendingCount = Field<Int>("status.pending", "The number of notifications that wait for a retry.")
        public let completedTest = Field<String?>("status.testRequest", "The last request for a test that was tried.")
        public let testFailure = Field<String?>("status.testFailure", "Why that test failed, if it did.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "AlertReceiver", plural: "alertreceivers",
        shortNames: ["receiver", "receivers"], categories: ["corbel"],
        schema: schema("A webhook, a mail server or an Alertmanager that gets a project's alerts and update events."),
        columns: [
            .init("Type", field: fields.channel), .init("URL", field: fields.url),
            .init("Ready", .condition(.ready), "Whether the last delivery succeeded."),
            .init("Pending", field: fields.pendingCount), .age,
        ])

    /// The maximum number of receivers in a project.
    public static let limit = 20

    public enum Channel: String, CaseIterable, FieldValue {
        case webhook = "Webhook"
        case email = "Email"
        case alertmanager = "Alertmanager"
    }

    public enum Topic: String, CaseIterable, FieldValue {
        case alerts = "Alerts"
        case updates = "Updates"
    }

    /// Whether a test has been requested and not tried yet.
    public var awaitsTest: Bool { self.testRequest != nil && self.testRequest != self.completedTest }
}

extension FieldOption {
    fileprivate static let mailAddress = pattern(
        "^[-+._=0-9A-Za-z]+@[-.0-9A-Za-z]+$", "an e-mail address without a name, such as ops@example.com")
}
