import CorbelAPI
import Effects
import Logging
import PKI

/// The host's key, the certificate that the hub has issued for it, and the key that signs the hub's revisions, on
/// the persistent partition.
///
///     identity/host.key           created once; see ``RecoverableFile``
///     identity/host.pem           the certificate
///     identity/registration.json  the host's namespace and name at the hub, and the authority of its certificate
///     identity/revisions.pem      the public key of revisions; missing until a hub has sent it
struct HostIdentityStore: Sendable {
    let directory: String
    let files: any FileStore

    private var keyFile: RecoverableFile { RecoverableFile(keyPath, files: files) }
    private var keyPath: String { directory + "/identity/host.key" }
    private var certificatePath: String { directory + "/identity/host.pem" }
    var registrationPath: String { directory + "/identity/registration.json" }
    var revisionKeyPath: String { directory + "/identity/revisions.pem" }

    /// Returns the host's key, creating it if there is none.
    func key(logger: Logger) async throws -> PrivateKey {
        try await files.makeDirectory(directory, mode: 0o700)
        try await files.makeDirectory(directory + "/identity", mode: 0o700)
        if try await keyFile.exists() {
            let content = try await keyFile.read(limit: 64 << 10, logger: logger) { try Self.check(key: $0) }
            return try PrivateKey(pem: PEM(bytes: content))
        }
        let key = PrivateKey()
        try await files.writeDurably(keyPath, try key.pem.bytes, mode: 0o600)
        return key
    }

    /// Throws if a key is damaged.
    private static func check(key content: [UInt8]) throws {
        let text = try PrivateKey(pem: PEM(bytes: content)).pem.bytes
        // One changed byte can turn the key into another valid one. The text also contains the public key, which then
        // no longer matches. A text of another length is not by this agent, and may well be a valid key.
        guard text.count != content.count || text == content else {
            throw StatusError(.invalid, "the private key does not match its public key")
        }
    }

    /// Whether the host has requested a certificate before.
    func hasKey() async throws -> Bool { try await keyFile.exists() }

    /// Returns the host's registration; `nil` if it has none.
    func registration() async throws -> HostRegistrationRecord? {
        let saved = try await content(of: registrationPath)
        let certificate = try await content(of: certificatePath)
        return HostRegistrationRecord(saved: try? JSONValue(parsing: saved), certificate: PEM(bytes: certificate))
    }

    /// Returns the content of a file; empty if there is none, or if the disk cannot read it.
    private func content(of path: String) async throws -> [UInt8] {
        guard try await files.exists(path) else { return [] }
        do {
            return try await files.read(path, limit: 64 << 10)
        } catch let error as EffectError where error.code == .ioError {
            return []
        }
    }

    /// Returns the paths of the files whose content a registration lacks.
    func damagedFiles(of record: HostRegistrationRecord) -> [String] {
        (record.authority.text.isEmpty ? [registrationPath] : [])
            + (record.certificate.text.isEmpty ? [certificatePath] : [])
    }

    /// Saves a registration, the certificate last: without it the host registers again with the same key, and gets
    /// the same answer.
    func save(_ record: HostRegistrationRecord) async throws {
        let json: JSONValue = [
            "namespace": .string(record.namespace), "name": .string(record.name),
            "authority": .string(record.authority.text),
        ]
        // A renewal changes only the certificate, so a disk that loses its last writes does not lose both files.
        let saved = try await content(of: registrationPath)
        if (try? JSONValue(parsing: saved)) != json {
            try await files.writeDurably(registrationPath, json.encoded, mode: 0o600)
        }
        try await files.writeDurably(certificatePath, record.certificate.bytes, mode: 0o644)
    }

    /// Returns the key that signs the hub's revisions; `nil` until a hub has sent it.
    func revisionKey() async throws -> SignatureVerifier? {
        guard try await files.exists(revisionKeyPath) else { return nil }
        let pem = PEM(bytes: try await content(of: revisionKeyPath))
        do {
            return try SignatureVerifier(pem: pem)
        } catch {
            throw StatusError(.invalid, "\(revisionKeyPath): \(error.message)")
        }
    }

    func save(revisionKey: SignatureVerifier) async throws {
        try await files.writeDurably(revisionKeyPath, try revisionKey.pem.bytes, mode: 0o644)
    }
}

/// The hub's answer to a registration. If the disk has damaged the certificate or the authority, that text is empty
/// until the hub has sent it again.
struct HostRegistrationRecord: Sendable, Hashable {
    var namespace: String
    var name: String
    var certificate: PEM
    /// The authority that signs the certificates of all hosts. A site must trust it to admit them.
    var authority: PEM
}

extension HostRegistrationRecord {
    /// Creates the record from what is on the disk. Returns `nil` if nothing there names the host.
    ///
    /// Both files name the host. With either of them it can continue its work, and identify itself to the hub. A
    /// changed character must not give it the name of another host, whose tasks it would carry out.
    ///
    /// - Parameters:
    ///   - saved: The content of `registration.json`; `nil` if that is not JSON.
    ///   - certificate: The content of `host.pem`.
    init?(saved: JSONValue?, certificate: PEM) {
        var authority = PEM(text: saved?["authority"]?.stringValue ?? "")
        var info = try? CertificateInfo(pem: certificate)
        if let unverified = info, !unverified.isIssued(by: authority) {
            // One of the two is damaged. The authority has signed itself too, which shows whether it is the other.
            let issuer = try? CertificateInfo(pem: authority)
            if issuer?.isIssued(by: authority) == true { info = nil } else { authority = PEM(text: "") }
        }
        // The certificate first: the other names are not signed.
        let certified = info.flatMap { EdgeHost.key(userName: $0.subject.commonName) }
        guard let host = certified ?? saved.flatMap(Self.host) else { return nil }
        self.init(
            namespace: host.namespace, name: host.name, certificate: info == nil ? PEM(text: "") : certificate,
            authority: authority)
    }

    private static func host(in saved: JSONValue) -> ObjectKey? {
        guard let namespace = saved["namespace"]?.stringValue, let name = saved["name"]?.stringValue else { return nil }
        return EdgeHost.key(namespace: namespace, name: name)
    }
}

extension CertificateInfo {
    /// Whether an authority has issued the certificate, which may have expired since.
    fileprivate func isIssued(by authority: PEM) -> Bool {
        guard let authority = try? CertificateInfo(pem: authority) else { return false }
        let rejection = rejection(by: authority, for: .clientAuthentication, at: validity.notBefore)
        if case .notIssuedByAuthority? = rejection { return false }
        return true
    }
}
