import CorbelAPI
import PKI

/// A serving certificate from another CA than the hub's, with its key.
///
/// Hosts and kubeconfigs trust only the hub's CA, so the hub presents its own certificate for every name in it, and
/// this one only for other names.
struct CustomCertificate: Sendable {
    let chain: PEM
    let key: PEM
    let leaf: CertificateInfo

    /// - Throws: `invalid` if the chain or the key is malformed, or if they do not belong together.
    init(chain: PEM, key: PEM) throws {
        self.chain = chain
        self.key = key
        leaf = try Self.reading("chain") { try CertificateInfo.chain(in: chain)[0] }
        let digest = try Self.reading("key") { try PrivateKey(pem: key).publicKeyDigest }
        guard digest == leaf.publicKeyDigest else {
            throw Self.invalid("key", "it is not the key of the first certificate in the chain")
        }
    }

    /// Returns the names for which the hub presents this certificate.
    func names(besides own: CertificateInfo) -> [String] { leaf.dnsNames.filter { !own.covers($0) } }

    /// - Throws: `invalid` if clients would reject the certificate now, or if the hub would never present it.
    func validate(besides own: CertificateInfo, at now: Timestamp) throws {
        for certificate in try CertificateInfo.chain(in: chain) where !certificate.validity.contains(now) {
            let (name, validity) = (certificate.subject.commonName, certificate.validity)
            throw Self.invalid("chain", "\"\(name)\" is valid only from \(validity.notBefore) to \(validity.notAfter)")
        }
        guard leaf.usages.isEmpty || leaf.usages.contains(.serverAuthentication) else {
            throw Self.invalid("chain", "the certificate's extended key usage does not allow servers")
        }
        guard !leaf.dnsNames.isEmpty else {
            throw Self.invalid("chain", "the certificate has no DNS name among its subject alternative names")
        }
        guard names(besides: own).isEmpty else { return }
        throw Self.invalid(
            "chain",
            "under \(leaf.dnsNames.joined(separator: ", ")), hosts and kubeconfigs expect a certificate from the hub's "
                + "CA. Give the hub another DNS name that is not in --tls-san, and get a certificate for that")
    }

    private static func reading<Value>(_ field: String, _ read: () throws -> Value) throws -> Value {
        do {
            return try read()
        } catch let error as StatusError {
            throw invalid(field, error.message)
        }
    }

    static func invalid(_ field: String, _ message: String) -> StatusError {
        let cause = StatusError.Cause(reason: "FieldValueInvalid", message: message, field: field)
        return StatusError(.invalid, "\(field): \(message)", causes: [cause])
    }
}

extension CustomCertificate {
    /// The Secret that has the certificate, so that backups and all hubs of a store have it too.
    static let secretKey = Secret.key(namespace: "kube-system", name: "corbel-serving-certificate")

    init(_ secret: Secret) throws {
        let entry = { (name: String) in PEM(bytes: secret.encodedData[name].flatMap(Base64.decode) ?? []) }
        try self.init(chain: entry("tls.crt"), key: entry("tls.key"))
    }

    var secret: Secret {
        var secret = Secret(namespace: Self.secretKey.namespace, name: Self.secretKey.name)
        secret.type = "kubernetes.io/tls"
        secret.encodedData = ["tls.crt": Base64.encode(chain.bytes), "tls.key": Base64.encode(key.bytes)]
        return secret
    }
}
