/// The Kubernetes certificate on a host that expires first: `HostMachine.status.certificates`.
public struct HostCertificates: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let expires = Field<Timestamp>(
            "expires", "When the certificate expires.", ifAbsent: Timestamp(seconds: 0))
        public let name = Field<String>("name", "The name of the certificate, such as apiserver or etcd/peer.")
        public let message = Field<String>(
            "message", "Why the host could not renew the certificate by itself; empty if it did not have to.",
            .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if there is no expiry date.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.expires) else { return nil }
    }

    public init(expires: Timestamp, name: String, message: String = "") {
        json = [:]
        self.expires = expires
        self.name = name
        self.message = message
    }

    public static func decodeField(_ json: JSONValue) -> HostCertificates? { HostCertificates(json: json) }

    /// Whether the certificate expires within `time`, or has already expired.
    public func ends(within time: Duration, of now: Timestamp) -> Bool { self.expires <= now + time }
}
