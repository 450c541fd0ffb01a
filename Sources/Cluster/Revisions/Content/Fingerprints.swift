public import CorbelAPI
import Digests

/// Identifies secret values in objects that more users may read. Only the hub has the key, so a guess cannot be tested.
public struct Fingerprints: Sendable {
    private let secret: [UInt8]

    /// - Parameters:
    ///   - cluster: The cluster that the values belong to, if any. One that has moved keeps the key of its first hub.
    ///   - hubKey: The hub's key for the project.
    ///   - find: Returns a Secret of the project by name.
    public init(of cluster: EdgeCluster?, hubKey: [UInt8], find: (String) -> Secret?) {
        secret = cluster.flatMap { ClusterOrigin(of: $0, find: find).fingerprintKey } ?? hubKey
    }

    /// Returns the key of a value. It is the same in all clusters of a project, so that they share their blobs.
    public func key(for text: String) -> String { "value-" + digest(of: text).prefix(24) }

    /// Returns the HMAC of a text, as 64 hexadecimal digits.
    public func digest(of text: String) -> String { SHA256Digest.hmac(of: Array(text.utf8), key: secret).hexadecimal }

    /// Returns site properties as the hub records them, and the proxy's `user:password`, percent-encoded.
    ///
    /// - Returns: `nil` if the properties name a Secret that is missing, or that lacks one of the two.
    public func recording(
        _ properties: SiteProperties, find: (String) -> Secret?
    ) -> (site: SiteSettings, credentials: String?)? {
        var site = SiteSettings { $0.properties = properties }
        guard let name = properties.secretName else { return (site, nil) }
        let parts = ["username", "password"].compactMap { find(name)?.encodedData[$0].flatMap(Base64.decode) }
        guard parts.count == 2 else { return nil }
        let credentials = parts.map { PercentEncoding.encode(String(repairing: $0)) }.joined(separator: ":")
        site.credentials = key(for: credentials)
        return (site, credentials)
    }
}
