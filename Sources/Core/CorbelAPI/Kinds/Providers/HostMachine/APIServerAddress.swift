/// The address of an API server, and the CA bundle that verifies it: `HostMachine.status.apiServer`.
public struct APIServerAddress: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let endpoint = Field<String>("endpoint", "The `host:port` of the API server.", .serverEndpoint)
        public let caBundle = Field<String>("caBundle", "The CA bundle that verifies the API server, in PEM.")
        public let caExpires = Field<Timestamp?>("caExpires", "When the first of the cluster's CAs expires.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if a field is missing.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.endpoint), has(\.caBundle) else { return nil }
    }

    public init(endpoint: String, caBundle: String) {
        json = [:]
        self.endpoint = endpoint
        self.caBundle = caBundle
    }

    public static func decodeField(_ json: JSONValue) -> APIServerAddress? { APIServerAddress(json: json) }
}
