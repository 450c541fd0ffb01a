public import CorbelAPI

/// The certificates that a hub presents.
public struct ServingCertificates: NestedObject {
    public final class Fields: Sendable {
        public let own = Field<CertificateSummary>("own", "The certificate from the hub's CA.")
        public let custom = Field<CertificateSummary?>("custom", "The certificate that an administrator has set.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// What identifies a serving certificate.
public struct CertificateSummary: NestedObject {
    public final class Fields: Sendable {
        public let names = Field<[String]>("names", "The names and addresses for which the hub presents it.")
        public let issuer = Field<String>("issuer", "The common name of its issuer.")
        public let notAfter = Field<Timestamp?>("notAfter", "When it expires.")
        public let fingerprint = Field<String>("fingerprint", "Its SHA-256 in hexadecimal.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
