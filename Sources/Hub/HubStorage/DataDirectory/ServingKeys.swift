public import PKI
public import ResourceStore

/// The keys that a running hub uses. Its first start creates them in the data directory.
public struct ServingKeys: Sendable {
    /// Issues the serving certificate and the certificates of users.
    public let ca: CertificateAuthority
    /// Issues the certificates of hosts.
    public let hostCA: CertificateAuthority
    public let tokenSigner: Signer
    public let revisionSigner: Signer

    public let rotation: KeyRotationRecord

    public init(in directory: DataDirectory, store: any ResourceStore) async throws {
        rotation = try await KeyRotationRecord(in: store)
        try await directory.replace(with: rotation.current)
        ca = try await directory.ca()
        hostCA = try await directory.hostCA()
        tokenSigner = try await directory.tokenSigner()
        revisionSigner = try await directory.signer()
    }
}
