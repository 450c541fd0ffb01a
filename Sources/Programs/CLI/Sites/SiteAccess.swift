import APIMachinery
import CorbelAPI

/// The address of a site's API server, according to its EdgeCluster.
///
/// The hub has no credentials for sites (`docs/decisions/no-cluster-credentials-at-hub.md`): `status.site` has
/// the address of the API server and the authority of its certificate. A host reports both, and it may be
/// compromised.
struct SiteAccess: Sendable, Hashable {
    /// `https://host:port`.
    let server: String
    /// PEM.
    let authority: String

    /// - Throws: ``CommandFailure`` if the site has not reported its address yet, or if the address is invalid.
    init(of cluster: EdgeCluster) throws {
        let endpoint = Self.endpoint(cluster.spec["network", "controlPlaneEndpoint"])
        guard let site = cluster.site, let place = endpoint ?? site.endpoints.first else {
            throw CommandFailure(
                "the site of \(cluster.name) has no known API server yet: the cluster is "
                    + cluster.phase.rawValue,
                hint: "run `corbel explain \(cluster.name) -n \(cluster.namespace)` to see what it is waiting for")
        }
        if let problem = Schema.serverEndpoint("").validate(.string(place), old: nil, at: "its address").first {
            throw CommandFailure("the site of \(cluster.name) cannot be reached: \(problem)")
        }
        authority = site.authority
        server = "https://\(place)"
    }

    private static func endpoint(_ json: JSONValue?) -> String? {
        guard let host = json?["host"]?.stringValue, !host.isEmpty else { return nil }
        return "\(host.contains(":") ? "[\(host)]" : host):\(json?["port"]?.intValue ?? 6443)"
    }
}
