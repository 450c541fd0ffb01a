public import PKI
public import ResourceStore

/// The keys that a running hub uses. Its first start creates them in the data directory.
public struct ServingKeys: Sendable {
    /// Issues the serving certificate and the certificates of users.
    public let ca: CertificateAuthority
    /// The CA that is about to replace `ca`. It already issues the certificates of users, so that they outlast `ca`.
    public let nextCA: CertificateAuthority?
    /// Issues the certificates of hosts.
    public let hostCA: CertificateAuthority
    public let tokenSigner: Signer
    public let revisionSigner: Signer

    public let rotation: KeyRotationRecord

    public init(in directory: DataDirectory, store: any ResourceStore) async throws {
        rotation = try await KeyRotationRecord(in: store)
        try await directory.replace(with: rotation.current)
        ca = try await directory.ca()
        nextCA = try rotation.nextCA.map { [rotation] in
            try CertificateAuthority(certificate: $0, privateKey: PEM(bytes: rotation.next.files["ca.key"] ?? []))
        }
        hostCA = try await directory.hostCA()
        tokenSigner = try await directory.tokenSigner()
        revisionSigner = try await directory.signer()
    }

    /// The CAs that clients and the hub trust.
    public var cas: [CertificateAuthority] { [ca] + [nextCA].compactMap(\.self) }
}
