/// A request for a certificate (certificates.k8s.io/v1 CertificateSigningRequest).
///
/// Its spec never changes. The server records the requester, the approval decides whether the certificate may be
/// issued, and the signer issues it.
public struct CertificateSigningRequest: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.certificates, version: "v1", kind: "CertificateSigningRequest",
        plural: "certificatesigningrequests", shortNames: ["csr"], scope: .cluster,
        schema: .object(
            "A request for a signed certificate.", required: ["spec"], ["spec": specSchema, "status": statusSchema]),
        columns: [
            .age,
            .init("SignerName", .field(["spec", "signerName"]), "The signer that is to issue the certificate."),
            .init("Requestor", .field(["spec", "username"]), "The user who created the request."),
            .init(
                "RequestedDuration", .seconds(["spec", "expirationSeconds"]),
                "The requested validity period of the certificate."),
            .init(
                "Condition", .trueConditions(and: ["Issued": ["status", "certificate"]], otherwise: "Pending"),
                "The state of the request."),
        ],
        isBuiltIn: true, selectableFields: [["spec", "signerName"]])

    /// The signer of client certificates that a user has approved.
    public static let clientSigner = "kubernetes.io/kube-apiserver-client"
    /// The signer for certificates of a site, requested at the hub. The site of the cluster in the request's
    /// labels signs them.
    public static let siteSigner = "\(APIGroup.corbel)/site"

    /// The roles that a user's certificate for a site can grant. The raw value is the group in the certificate.
    public enum SiteRole: String, Sendable, Hashable, CaseIterable {
        case admin = "kubeadm:cluster-admins"
        case view = "corbel:viewers"

        /// The verb on `edgeclusters/kubeconfig` that a user needs at the hub to request the role.
        public var verb: String {
            switch self {
            case .admin: "admin"
            case .view: "view"
            }
        }
    }

    /// Creates a request for a site's certificate. It is created at the hub and signed by the site of that
    /// cluster.
    public init(generateName prefix: String, atSiteOf cluster: EdgeCluster) {
        self.init(name: "")
        json["metadata"] = ["generateName": .string(prefix)]
        labels = [WellKnown.clusterName: cluster.name, WellKnown.clusterNamespace: cluster.namespace]
        signerName = Self.siteSigner
    }

    /// Whether the site of this cluster signs the request.
    public func isForSite(ofCluster cluster: String, in namespace: String) -> Bool {
        signerName == Self.siteSigner && labels[WellKnown.clusterName] == cluster
            && labels[WellKnown.clusterNamespace] == namespace
    }

    public var signerName: String {
        get { json["spec", "signerName"]?.stringValue ?? "" }
        set { json["spec", "signerName"] = .string(newValue) }
    }

    /// The request as PEM (PKCS #10); empty if the object has none.
    public var request: [UInt8] {
        get { json["spec", "request"]?.stringValue.flatMap(Base64.decode) ?? [] }
        set { json["spec", "request"] = .string(Base64.encode(newValue)) }
    }

    public var usages: [String] {
        get { json["spec", "usages"]?.stringList ?? [] }
        set { json["spec", "usages"] = JSONValue(newValue) }
    }

    /// The requested lifetime of the certificate; `nil` leaves it to the signer.
    public var expiration: Duration? {
        get { json["spec", "expirationSeconds"]?.intValue.map { .seconds($0) } }
        set { json["spec", "expirationSeconds"] = newValue.map { .integer($0.components.seconds) } }
    }

    /// The requester, as authenticated by the server.
    public var userName: String {
        get { json["spec", "username"]?.stringValue ?? "" }
        set { json["spec", "username"] = .string(newValue) }
    }

    /// The requester's groups.
    public var groups: [String] {
        get { json["spec", "groups"]?.stringList ?? [] }
        set { json["spec", "groups"] = JSONValue(newValue) }
    }

    /// The certificate as PEM, once it is issued.
    public var certificate: [UInt8]? {
        get { json["status", "certificate"]?.stringValue.flatMap(Base64.decode).flatMap { $0.isEmpty ? nil : $0 } }
        set { json["status", "certificate"] = newValue.map { .string(Base64.encode($0)) } }
    }
}

extension ResourceDefinition {
    /// Whether objects are approved or denied through the subresource `/approval`.
    public var hasApprovalSubresource: Bool { groupKind == CertificateSigningRequest.groupKind }
}

// The conditions.
extension CertificateSigningRequest {
    public var isApproved: Bool { isTrue(.approved) && !isDenied }
    public var isDenied: Bool { isTrue(.denied) }

    /// Whether the request has reached a final state.
    public var isFinished: Bool { certificate != nil || isDenied || isTrue(.failed) }
}

extension CertificateSigningRequest {
    /// The values of `certificates.k8s.io/v1` KeyUsage.
    private static let knownUsages = [
        "signing", "digital signature", "content commitment", "key encipherment", "key agreement", "data encipherment",
        "cert sign", "crl sign", "encipher only", "decipher only", "any", "server auth", "client auth", "code signing",
        "email protection", "s/mime", "ipsec end system", "ipsec tunnel", "ipsec user", "timestamping", "ocsp signing",
        "microsoft sgc", "netscape sgc",
    ]

    private static let specSchema = Schema.object(
        "The certificate request and the user who created it.", required: ["request", "signerName", "usages"],
        [
            "request": .string("A PKCS #10 request in PEM format, encoded in base64.").length(1...(32 << 10)),
            "signerName": .string("The signer that is to issue the certificate.")
                .matching("^[a-z0-9.-]+/[a-zA-Z0-9._-]+$", "a domain and a name, such as example.com/signer")
                .length(1...571),
            "usages": .array(
                "The requested key usages.", of: .string("A key usage.", oneOf: knownUsages), .set
            ).items(1...32),
            "expirationSeconds": .integer(
                "The requested validity period of the certificate, in seconds.", 600...Int(Int32.max)),
            "username": .string("The name of the user who created the request. Set by the server."),
            "uid": .string("The UID of the user who created the request. Set by the server."),
            "groups": .array("The groups of the user who created the request. Set by the server.", of: Schema(.string)),
            "extra": .map(
                "Additional attributes of the user who created the request. Set by the server.",
                of: .array("Values.", of: Schema(.string))),
        ])

    private static let statusSchema = Schema.object(
        "The state of the request.",
        [
            "certificate": .string("The issued certificate in PEM format, encoded in base64.").length(0...(128 << 10)),
            "conditions": .array(
                "The conditions of the request: Approved, Denied or Failed.",
                of: .object(
                    "A condition.", required: ["type", "status"],
                    [
                        "type": .string("The type of the condition."),
                        "status": .string("The status of the condition.", oneOf: ["True", "False", "Unknown"]),
                        "reason": .string("The reason for the status in CamelCase."),
                        "message": .string("A human-readable message with details."),
                        "lastUpdateTime": .nullableTime("When the condition was last updated."),
                        "lastTransitionTime": .nullableTime("When the status last changed."),
                    ]), .map(keys: ["type"])),
        ])
}
