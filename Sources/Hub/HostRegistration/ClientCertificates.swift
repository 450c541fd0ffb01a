public import APIServer
public import CorbelAPI
public import PKI

/// Maps client certificates to users: the common name is the user, the organizations are its groups.
///
/// A certificate from a host CA identifies only a host, whatever its subject says, so it cannot make its holder an
/// administrator.
public struct ClientCertificates: Sendable {
    private let cas: [CertificateInfo]
    private let hostCAs: [CertificateInfo]
    private let accepted = AcceptedCertificates<UserInfo>()

    public init(cas: [CertificateInfo], hostCAs: [CertificateInfo]) {
        self.cas = cas
        self.hostCAs = hostCAs
    }

    /// Returns the user that a certificate identifies. The transport verified the chain during the handshake,
    /// but the certificate may have expired since.
    ///
    /// - Throws: `unauthorized` if no CA verifies the certificate.
    public func user(of certificate: [UInt8], at now: Timestamp) throws -> UserInfo {
        try accepted.identity(of: certificate, at: now) { try user(of: $0, at: now) }
    }

    private func user(of info: CertificateInfo, at now: Timestamp) throws -> UserInfo {
        let named = Self.user(info)
        guard let rejection = self.rejection(of: info, by: cas, at: now) else { return named }
        if let reason = self.rejection(of: info, by: hostCAs, at: now) {
            throw StatusError(
                .unauthorized,
                "the client certificate is not accepted: \(HostIdentity(named) == nil ? rejection : reason)")
        }
        guard let host = HostIdentity.confining(named) else {
            throw StatusError(
                .unauthorized, "the client certificate is not accepted: its CA may identify only hosts")
        }
        return host
    }

    /// Returns why none of the CAs verifies a certificate; `nil` if one does.
    private func rejection(
        of info: CertificateInfo, by cas: [CertificateInfo], at now: Timestamp
    ) -> String? {
        let rejections = cas.map { info.rejection(by: $0, for: .clientAuthentication, at: now) }
        if rejections.contains(nil) { return nil }
        return rejections.compactMap { $0 }.first.map { "\($0)" } ?? "no CA is configured"
    }

    private static func user(_ info: CertificateInfo) -> UserInfo {
        let groups = info.subject.organizations.filter { $0 != UserInfo.authenticatedGroup }
        return UserInfo(name: info.subject.commonName, groups: groups + [UserInfo.authenticatedGroup])
    }
}
