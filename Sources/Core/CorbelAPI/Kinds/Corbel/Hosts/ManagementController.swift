/// The baseboard management controller (BMC) of a server, which switches its power: `EdgeHost.spec.bmc`.
public struct ManagementController: NestedObject {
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
}
