/// The Kubernetes certificate that expires first on any host of a cluster: `EdgeCluster.status.certificates`.
public struct ExpiringCertificate: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let host = Field<String>("host", "The host of the certificate.")
        public let name = HostCertificates.fields.name
        public let expires = HostCertificates.fields.expires
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if there is no expiry date.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.expires) else { return nil }
    }

    /// Returns `nil` if the host has not reported a certificate.
    public init?(of machine: HostMachine) {
        guard let first = machine.certificates else { return nil }
        json = [:]
        self.host = machine.hostName
        self.name = first.name
        self.expires = first.expires
    }

    public static func decodeField(_ json: JSONValue) -> ExpiringCertificate? { ExpiringCertificate(json: json) }
}
