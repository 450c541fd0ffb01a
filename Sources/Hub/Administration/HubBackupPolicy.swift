public import CorbelAPI

/// When a hub backs itself up, and where to.
public struct HubBackupPolicy: NestedObject {
    public final class Fields: Sendable {
        public let intervalMinutes = Field<Int>(
            "intervalMinutes", "The time between scheduled backups. 0 turns the schedule off.")
        public let requestedKeep = Field<Int?>("keep", "How many backups are kept: 14 if unset.")
        public let excludesRegistry = Field<Bool>("withoutRegistry", "Whether the registry is left out.")
        public let bucket = Field<String?>("bucket", "`https://HOST[:PORT]/BUCKET[/PREFIX]`; if unset, `--backup-dir`.")
        public let credentials = Field<String?>(
            "credentials",
            "The lines `AWS_ACCESS_KEY_ID=…`, `AWS_SECRET_ACCESS_KEY=…` and optionally `AWS_REGION=…`. The hub never "
                + "returns them, and keeps them while the bucket stays the same.")
        public let ca = Field<String?>("ca", "The CA bundle of the bucket's server, as PEM.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// How many backups are kept.
    public var keep: Int { self.requestedKeep ?? 14 }

    /// The time between scheduled backups; `nil` if there are none.
    public var interval: Duration? { self.intervalMinutes > 0 ? .seconds(60 * self.intervalMinutes) : nil }

    /// For example, `every 24h0m0s, keeping 14`.
    public var summary: String {
        (interval.map { "every \($0.goNotation)" } ?? "only on request") + ", keeping \(self.keep)"
            + (self.excludesRegistry ? ", without the registry" : "")
    }
}
