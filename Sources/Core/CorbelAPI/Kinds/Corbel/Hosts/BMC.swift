/// The baseboard management controller (BMC) of a server, which switches its power: `EdgeHost.spec.bmc`.
public struct BMC: NestedObject {
    public final class Fields: Sendable {
        public let address = Field<String>(
            "address",
            "The URL of its Redfish service, such as https://192.0.2.101. If the service has several systems, the URL "
                + "of one, such as https://192.0.2.101/redfish/v1/Systems/1.",
            .url,
            .pattern(
                #"^https://[^/?#@ ]+(/redfish/v1/Systems/[-._~0-9A-Za-z]+)?/?$"#,
                "https://HOST[:PORT], or that with /redfish/v1/Systems/ID"), .length(1...512), .required)
        public let credentialsFrom = Field<SecretName?>(
            "credentialsFrom",
            "A Secret with the keys `username` and `password`, and `ca.crt` unless a public CA has signed the "
                + "controller's certificate. The control plane of the host's cluster receives it.", .required)
        public let skipsVerification = Field<Bool>(
            "disableCertificateVerification",
            "Whether any certificate is accepted. Anybody on the controller's network can then learn the password.",
            .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Returns why nobody can sign in with the Secret of `credentialsFrom`; `nil` if it is complete.
    ///
    /// - Parameter secret: That Secret; `nil` if it does not exist.
    public func problem(ofCredentials secret: Secret?) -> String? {
        let name = self.credentialsFrom?.name ?? ""
        guard let entries = secret?.encodedData else { return "the Secret \(name) does not exist" }
        return ["username", "password"].first { entries[$0] == nil }.map { "the Secret \(name) lacks the key \($0)" }
    }
}
