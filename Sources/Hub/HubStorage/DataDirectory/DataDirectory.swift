import CorbelAPI
public import Effects
import KubeClient
public import PKI
import YAML

/// The files of a hub: its CA, its certificates, the administrator's kubeconfig and the store.
///
///     VERSION            the version of this layout
///     pki/ca.pem .key    the CA of the server and the administrator
///     pki/hosts.pem .key the CA of the hosts
///     pki/server.pem .key
///     pki/admin.pem .key
///     pki/revisions.pem .key   the key that signs revisions
///     pki/tokens.pem .key      the key that signs bearer tokens
///     pki/recovery.key .id     the key that encrypts Secrets and backups, unless it is kept elsewhere; its ID
///     admin.kubeconfig
///     store.sqlite       unless the store is shared
///     audit/             the audit log
///     registry/          OCI content, unless it is in a bucket
///     uploads/           bundles that the console is receiving
///     recordings/        the recordings of shells on hosts
///     notifications/     bodies and CA bundles while they are being sent
///     reserve/           the files of ``DiskReserve``
///     last-backup        when a backup last succeeded
///     migration-backups/ the store before each ``DataMigration``
///     backup-scratch/    while a backup is created or verified
///
/// Missing files are created, existing ones are kept. Private keys have mode 0600, in a directory of mode 0700.
public struct DataDirectory: Sendable {
    /// The version of the layout that this program writes. A directory with a newer one is refused
    /// and left unchanged.
    static let version = 1

    public let path: String
    public let files: any FileStore
    public let random: any RandomSource
    public let time: any TimeSource
    /// Takes the place of `pki/recovery.key`.
    var givenRecoveryKey: RecoveryKey?

    public init(
        path: String, files: any FileStore, random: any RandomSource, time: any TimeSource,
        givenRecoveryKey: RecoveryKey? = nil
    ) {
        self.path = path
        self.files = files
        self.random = random
        self.time = time
        self.givenRecoveryKey = givenRecoveryKey
    }

    var storePath: String { path + "/store.sqlite" }
    public var auditPath: String { path + "/audit" }
    public var registryPath: String { path + "/registry" }
    public var kubeconfigPath: String { path + "/admin.kubeconfig" }

    /// Creates the directory, or checks that this program can work with it.
    public func prepare() async throws {
        let versionPath = path + "/VERSION"
        let found = try await files.exists(versionPath) ? try await writtenVersion(versionPath) : nil
        try await files.makeDirectory(path, mode: 0o700)
        if found != Self.version {
            // Migrations from older layouts belong here. Afterwards, older releases reject the directory.
            try await files.writeDurably(versionPath, Array("\(Self.version)\n".utf8), mode: 0o600)
        }
        try await files.makeDirectory(path + "/pki", mode: 0o700)
    }

    private func writtenVersion(_ versionPath: String) async throws -> Int {
        let text = String(repairing: try await files.read(versionPath, limit: 64)).filter { !$0.isWhitespace }
        guard let found = Int(text) else {
            throw StatusError(.invalid, "\(versionPath): \"\(text.prefix(20))\" is not a version of a data directory")
        }
        guard found <= Self.version else {
            throw StatusError(
                .invalid,
                "\(path) was written by a newer version of Corbel (layout \(found), this program supports "
                    + "\(Self.version)); start that version, or restore the backup from before the upgrade"
                    + ", which loses all changes since"
            )
        }
        return found
    }

    func ca() async throws -> CertificateAuthority {
        if let known = try await ca("ca") { return known }
        guard try await !hasServed() else { throw missingCA("ca") }
        return try await makeCA("ca", Self.caName)
    }

    /// Returns the CA for host certificates. It signs nothing else, because a site's API server trusts it and would
    /// accept any client certificate that it issued.
    func hostCA() async throws -> CertificateAuthority {
        if let known = try await ca("hosts") { return known }
        try await requireNoHostCA(in: keys())
        return try await makeCA("hosts", Self.hostCAName)
    }

    private func ca(_ name: String) async throws -> CertificateAuthority? {
        guard let pair = try await read(name) else { return nil }
        return try withFileNames("pki/\(name).pem and pki/\(name).key") {
            try CertificateAuthority(certificate: pair.certificate, privateKey: pair.key)
        }
    }

    private func makeCA(_ name: String, _ commonName: String) async throws -> CertificateAuthority {
        let ca = try newCA(commonName)
        try await write(name, ca.certificate, try ca.privateKey)
        return ca
    }

    func newCA(_ commonName: String) throws -> CertificateAuthority {
        try .selfSigned(commonName: commonName, now: time.now, random: random)
    }

    static let caName = "Corbel hub"
    static let hostCAName = "Corbel hosts"

    /// Returns the error for a missing CA that hosts or sites already trust.
    func missingCA(_ name: String) -> StatusError {
        StatusError(
            .invalid,
            "\(path)/pki/\(name).pem or \(name).key is missing, and registered hosts depend on this CA: "
                + "restore both files, or remove \(path)/pki, except for recovery.key, to start with a new one")
    }

    /// Whether a hub has completed a start from this directory. `server.pem` is created after the store and the CAs.
    func hasServed() async throws -> Bool { try await files.exists(path + "/pki/server.pem") }

    /// - Throws: `invalid` if a restore was interrupted, or if the store of a hub that has served is gone.
    public func checkStore() async throws {
        try await requireNoUnfinishedRestore()
        let size = try await files.entry(at: storePath)?.size ?? 0
        guard size == 0, try await hasServed() else { return }
        throw StatusError(
            .invalid,
            "\(storePath) is missing or empty, but a hub has served from this directory before: restore the "
                + "store, specify the --store that it served from, or remove \(path)/pki/server.pem to start with an "
                + "empty one")
    }

    /// Returns the certificate `name` and its key. Issues a new pair if the existing one is missing, due for renewal,
    /// from another CA, or lacks one of the profile's names. A key that does not match its certificate, as a crash or a
    /// backup during a renewal may leave, is replaced too.
    ///
    /// On a full disk, a certificate that is only due for renewal is returned as it is.
    func certificate(
        _ name: String, _ profile: CertificateProfile, of ca: CertificateAuthority, validity: Duration
    ) async throws -> (certificate: PEM, key: PEM) {
        var valid: (certificate: PEM, key: PEM)?
        if let pair = try await read(name), let info = try? CertificateInfo(pem: pair.certificate),
            info.rejection(by: ca.info, for: profile.usages[0], at: time.now) == nil,
            (try? PrivateKey(pem: pair.key).publicKeyDigest) == info.publicKeyDigest,
            Set(profile.dnsNames).isSubset(of: info.dnsNames), Set(profile.addresses).isSubset(of: info.addresses)
        {
            if !info.validity.isDueForRenewal(at: time.now) { return pair }
            valid = pair
        }
        let issued = try ca.issue(profile, now: time.now, validity: validity, random: random)
        let key = try issued.privateKey.pem
        do {
            try await write(name, issued.certificate, key)
        } catch let error as EffectError where error.code == .noSpace {
            // Let the hub start on a full disk. `HubIdentity.renew` retries every hour.
            guard let valid else { throw error }
            return valid
        }
        return (issued.certificate, key)
    }

    /// Returns the subject alternative names of a certificate; empty if it is missing or malformed.
    func names(in name: String) async throws -> [String] {
        guard let pair = try await read(name), let info = try? CertificateInfo(pem: pair.certificate) else { return [] }
        return info.dnsNames + info.addresses
    }

    /// Returns the key that signs revisions. It is created only for a new hub, because registered hosts accept no
    /// other.
    func signer() async throws -> Signer {
        if let existing = try await existingSigner("revisions") { return existing }
        guard try await !hasServed() else { throw missingRevisionKey }
        return try await newSigner("revisions")
    }

    /// The error for a missing revision key. The remedy needs `--tls-san`, because only `server.pem` records the names
    /// under which hosts reach the hub.
    var missingRevisionKey: StatusError {
        StatusError(
            .invalid,
            "\(path)/pki/revisions.key is missing, and registered hosts accept only revisions that are signed with it: "
                + "restore it, or create a new one (docs/how-to/troubleshoot.md): remove \(path)/pki/server.pem, "
                + "and start with every --tls-san")
    }

    /// Returns the key that signs bearer tokens, and creates it if there is none.
    func tokenSigner() async throws -> Signer {
        if let existing = try await existingTokenSigner() { return existing }
        return try await newSigner("tokens")
    }

    public func existingTokenSigner() async throws -> Signer? { try await existingSigner("tokens") }

    private func existingSigner(_ name: String) async throws -> Signer? {
        let keyPath = "\(path)/pki/\(name).key"
        guard try await files.exists(keyPath) else { return nil }
        let pem = PEM(bytes: try await files.read(keyPath, limit: 64 << 10))
        return try withFileNames("pki/\(name).key") { try Signer(pem: pem) }
    }

    private func newSigner(_ name: String) async throws -> Signer {
        let keyPath = "\(path)/pki/\(name).key"
        let signer = Signer()
        try await files.writeDurably("\(path)/pki/\(name).pem", signer.verifier.pem.bytes, mode: 0o644)
        try await files.writeDurably(keyPath, try signer.pem.bytes, mode: 0o600)
        return signer
    }

    /// Runs `body`, and adds the file names to its error.
    private func withFileNames<Value>(_ names: String, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch let error as StatusError {
            throw StatusError(.invalid, "\(path): \(names): \(error.message)")
        }
    }

    /// Writes the kubeconfig only if it has changed, so that a hub can start on a full disk.
    func writeKubeconfig(_ kubeconfig: Kubeconfig) async throws {
        let text = Array(kubeconfig.json.yamlText.utf8)
        if try await files.exists(kubeconfigPath), try await files.read(kubeconfigPath, limit: 1 << 20) == text {
            return
        }
        try await files.writeDurably(kubeconfigPath, text, mode: 0o600)
    }

    /// Returns the hub's URL and its CA, as the administrator's kubeconfig has them.
    public func endpoint() async throws -> (url: String, ca: [UInt8]) {
        let text = String(repairing: try await files.read(kubeconfigPath, limit: 1 << 20))
        let kubeconfig = try Kubeconfig(json: try JSONValue(yaml: text))
        return (kubeconfig.server, kubeconfig.caBundle)
    }

    private func read(_ name: String) async throws -> (certificate: PEM, key: PEM)? {
        let certificate = "\(path)/pki/\(name).pem"
        let key = "\(path)/pki/\(name).key"
        guard try await files.exists(certificate), try await files.exists(key) else { return nil }
        return (
            PEM(bytes: try await files.read(certificate, limit: 64 << 10)),
            PEM(bytes: try await files.read(key, limit: 64 << 10))
        )
    }

    /// Writes the key first: a certificate without its key would look like a pair whose key was lost.
    private func write(_ name: String, _ certificate: PEM, _ key: PEM) async throws {
        try await files.writeDurably("\(path)/pki/\(name).key", key.bytes, mode: 0o600)
        try await files.writeDurably("\(path)/pki/\(name).pem", certificate.bytes, mode: 0o644)
    }
}
