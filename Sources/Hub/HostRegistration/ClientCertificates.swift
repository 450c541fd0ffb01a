public import APIServer
public import CorbelAPI
public import PKI

/// Maps client certificates to users: the common name is the user, the organizations are its groups.
///
/// A certificate from an authority for hosts only ever identifies a host, whatever it says: it cannot make its
/// holder an administrator.
public struct ClientCertificates: Sendable {
    private let authorities: [CertificateInfo]
    private let hostAuthorities: [CertificateInfo]
    private let accepted = AcceptedCertificates<UserInfo>()

    public init(authorities: [CertificateInfo], hostAuthorities: [CertificateInfo]) {
        self.authorities = authorities
        self.hostAuthorities = hostAuthorities
    }

    /// Returns the user that a certificate identifies. The transport verified the chain when the connection began,
    /// but the certificate may have expired since.
    ///
    /// - Throws: `unauthorized` if no authority vouches for the certificate.
    public func user(of certificate: [UInt8], at now: Timestamp) throws -> UserInfo {
        try accepted.identity(of: certificate, at: now) { try user(of: $0, at: now) }
    }

    private func user(of info: CertificateInfo, at now: Timestamp) throws -> UserInfo {
        let named = Self.user(info)
        guard let rejection = self.rejection(of: info, by: authorities, at: now) else { return named }
        if let reason = self.rejection(of: info, by: hostAuthorities, at: now) {
            throw StatusError(
                .unauthorized,
                "the client certificate is not accepted: \(HostIdentity(named) == nil ? rejection : reason)")
        }
        guard let host = HostIdentity.confining(named) else {
            throw StatusError(
                .unauthorized, "the client certificate is not accepted: its authority may identify only hosts")
        }
        return host
    }

    /// Returns why none of the authorities vouches for a certificate; `nil` if one does.
    private func rejection(
        of info: CertificateInfo, by authorities: [CertificateInfo], at now: Timestamp
    ) -> String? {
        let rejections = authorities.map { info.rejection(by: $0, for: .clientAuthentication, at: now) }
        if rejections.contains(nil) { return nil }
        return rejections.compactMap { $0 }.first.map { "\($0)" } ?? "no authority is configured"
    }

    private static func user(_ info: CertificateInfo) -> UserInfo {
        let groups = info.subject.organizations.filter { $0 != UserInfo.authenticatedGroup }
        return UserInfo(name: info.subject.commonName, groups: groups + [UserInfo.authenticatedGroup])
    }
}
