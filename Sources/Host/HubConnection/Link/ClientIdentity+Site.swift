public import CorbelAPI
public import Effects

extension ClientIdentity {
    /// Returns the identity with a site's CAs, and with its proxy unless `server` is reached directly.
    ///
    /// - Parameter server: The host of a URL.
    public func routed(to server: String, by site: SiteProperties) -> ClientIdentity {
        var identity = self
        for certificate in site.certificates { identity.caBundle += Array("\n\(certificate)".utf8) }
        guard let url = site.proxy?.url(for: server) else { return identity }
        identity.proxy = SocketEndpoint(host: url.host, port: url.port)
        identity.proxyCredentials = url.credentials.flatMap { PercentEncoding.decode($0[...], plusIsSpace: false) }
        return identity
    }
}
