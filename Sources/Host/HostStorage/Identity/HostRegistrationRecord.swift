public import CorbelAPI
public import PKI

/// The hub's response to a registration. A damaged `certificate` or `caBundle` is empty until the hub sends it again.
public struct HostRegistrationRecord: Sendable, Hashable {
    public var namespace: String
    public var name: String
    public var certificate: PEM
    /// The CA that signs the certificates of all hosts. A site must trust it to admit them.
    public var caBundle: PEM

    public init(namespace: String, name: String, certificate: PEM, caBundle: PEM) {
        self.namespace = namespace
        self.name = name
        self.certificate = certificate
        self.caBundle = caBundle
    }

    /// The key of the host's EdgeHost.
    public var key: ObjectKey { EdgeHost.key(namespace: namespace, name: name) }
}

extension HostRegistrationRecord {
    /// Creates the record from what is on the disk. Returns `nil` if nothing there names the host.
    ///
    /// Both files name the host, and either is enough to keep running and to identify the host to the hub. A corrupted
    /// character must never give it the name of another host, whose tasks it would run.
    ///
    /// - Parameters:
    ///   - saved: The content of `registration.json`; `nil` if that is not JSON.
    ///   - certificate: The content of `host.pem`.
    init?(saved: JSONValue?, certificate: PEM) {
        var caBundle = PEM(text: saved?["caBundle"]?.stringValue ?? "")
        var info = try? CertificateInfo(pem: certificate)
        if let unverified = info, !unverified.isIssued(by: caBundle) {
            // One of the two is damaged. The CA is self-signed, so its own signature shows which.
            let issuer = try? CertificateInfo(pem: caBundle)
            if issuer?.isIssued(by: caBundle) == true { info = nil } else { caBundle = PEM(text: "") }
        }
        // Prefer the certificate, whose name is signed.
        let certified = info.flatMap { EdgeHost.key(userName: $0.subject.commonName) }
        guard let host = certified ?? saved.flatMap(Self.host) else { return nil }
        self.init(
            namespace: host.namespace, name: host.name, certificate: info == nil ? PEM(text: "") : certificate,
            caBundle: caBundle)
    }

    private static func host(in saved: JSONValue) -> ObjectKey? {
        guard let namespace = saved["namespace"]?.stringValue, let name = saved["name"]?.stringValue else { return nil }
        return EdgeHost.key(namespace: namespace, name: name)
    }
}

extension CertificateInfo {
    /// Whether a CA has issued the certificate, which may have expired since.
    fileprivate func isIssued(by caBundle: PEM) -> Bool {
        guard let caBundle = try? CertificateInfo(pem: caBundle) else { return false }
        let rejection = rejection(by: caBundle, for: .clientAuthentication, at: validity.notBefore)
        if case .notIssuedByCA? = rejection { return false }
        return true
    }
}
