import PKI

/// The keys that a running hub uses. Its first start creates them in the data directory.
struct ServingKeys: Sendable {
    /// Issues the serving certificate and the certificates of users.
    let ca: CertificateAuthority
    /// Issues the certificates of hosts.
    let hostCA: CertificateAuthority
    let tokenSigner: Signer
    let revisionSigner: Signer

    init(in directory: DataDirectory) async throws {
        ca = try await directory.ca()
        hostCA = try await directory.hostCA()
        tokenSigner = try await directory.tokenSigner()
        revisionSigner = try await directory.signer()
    }
}
