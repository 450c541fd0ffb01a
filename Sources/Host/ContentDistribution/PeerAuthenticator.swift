import APIServer
import CorbelAPI
import HTTPServer
import PKI
import SiteServices

/// Identifies a host by the certificate from its hub or by that of its kubelet. The user's name is the host's.
struct PeerAuthenticator: Authenticator {
    /// The project of this host. The hub's CA issues the certificates of all projects.
    let namespace: String

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo {
        guard let certificate else { return .anonymous }
        let name = try CertificateInfo(der: certificate).subject.commonName
        guard let host = host(named: name) else {
            throw StatusError(.unauthorized, "\(name) is not a host of the project \(namespace)")
        }
        let groups = name.hasPrefix(NodeAccess.userPrefix) ? [] : [JoinCredentialHandler.agentGroup]
        return UserInfo(name: host, groups: groups + [UserInfo.authenticatedGroup])
    }

    /// Returns the host that a certificate's common name stands for.
    func host(named name: String) -> String? {
        if name.hasPrefix(NodeAccess.userPrefix) { return String(name.dropFirst(NodeAccess.userPrefix.count)) }
        return EdgeHost.key(userName: name).flatMap { $0.namespace == namespace ? $0.name : nil }
    }
}
