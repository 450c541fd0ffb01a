import CorbelAPI
public import Effects
public import Logging
public import PKI

/// The host's key, the certificate that the hub has issued for it, and the key that signs the hub's revisions, on
/// the persistent partition.
///
///     identity/host.key           created once; see ``RecoverableFile``
///     identity/host.pem           the certificate
///     identity/registration.json  the host's namespace and name at the hub, and the CA of its certificate
///     identity/revisions.pem      the public key of revisions; missing until a hub has sent it
public struct HostIdentityStore: Sendable {
    let directory: String
    let files: any FileStore

    public init(directory: String, files: any FileStore) {
        self.directory = directory
        self.files = files
    }

    private var keyFile: RecoverableFile { RecoverableFile(keyPath, files: files) }
    private var keyPath: String { directory + "/identity/host.key" }
    private var certificatePath: String { directory + "/identity/host.pem" }
    public var registrationPath: String { directory + "/identity/registration.json" }
    public var revisionKeyPath: String { directory + "/identity/revisions.pem" }

    /// Returns the host's key, creating it if there is none.
    public func key(logger: Logger) async throws -> PrivateKey {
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
        // One changed byte can turn the key into another valid key, which no longer matches the public key in the same
        // file. A file of another length was not written by this agent, and may be valid.
        guard text.count != content.count || text == content else {
            throw StatusError(.invalid, "the private key does not match its public key")
        }
    }

    /// Whether the host has requested a certificate before.
    public func hasKey() async throws -> Bool { try await keyFile.exists() }

    /// Returns the host's registration; `nil` if it has none.
    public func registration() async throws -> HostRegistrationRecord? {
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

    /// Returns the paths of the files that are damaged or missing in `record`.
    public func damagedFiles(of record: HostRegistrationRecord) -> [String] {
        (record.caBundle.text.isEmpty ? [registrationPath] : [])
            + (record.certificate.text.isEmpty ? [certificatePath] : [])
    }

    /// Saves a registration, the certificate last: without it the host registers again with the same key, and gets the
    /// same response.
    public func save(_ record: HostRegistrationRecord) async throws {
        let json: JSONValue = [
            "namespace": .string(record.namespace), "name": .string(record.name),
            "caBundle": .string(record.caBundle.text),
        ]
        // A renewal changes only the certificate, so a disk that loses its last writes does not lose both files.
        let saved = try await content(of: registrationPath)
        if (try? JSONValue(parsing: saved)) != json {
            try await files.writeDurably(registrationPath, json.encoded, mode: 0o600)
        }
        try await files.writeDurably(certificatePath, record.certificate.bytes, mode: 0o644)
    }

    /// Returns the key that signs the hub's revisions; `nil` until a hub has sent it.
    public func revisionKey() async throws -> SignatureVerifier? {
        guard try await files.exists(revisionKeyPath) else { return nil }
        let pem = PEM(bytes: try await content(of: revisionKeyPath))
        do {
            return try SignatureVerifier(pem: pem)
        } catch {
            throw StatusError(.invalid, "\(revisionKeyPath): \(error.message)")
        }
    }

    public func save(revisionKey: SignatureVerifier) async throws {
        try await files.writeDurably(revisionKeyPath, try revisionKey.pem.bytes, mode: 0o644)
    }
}
