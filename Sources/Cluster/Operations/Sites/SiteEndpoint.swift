import APIMachinery
import CorbelAPI
import Reports

/// The address of a site's API server, according to its EdgeCluster.
///
/// The hub has no credentials for sites (`docs/decisions/site-gateway.md`), only the endpoints and the
/// CA bundle in `status.site`. The endpoint is validated, because a compromised host may have reported it.
struct SiteEndpoint: Sendable, Hashable {
    /// `https://host:port`.
    let server: String
    /// The CA bundle in PEM.
    let caBundle: String

    /// - Throws: `UserFacingError` if the site has not reported its address yet, or if the address is invalid.
    init(of cluster: EdgeCluster) throws {
        let endpoint = cluster.currentEndpoint.text
        guard let site = cluster.site, let address = endpoint ?? site.endpoints.first else {
            throw UserFacingError(
                "the site of \(cluster.name) has no known API server yet: the cluster is "
                    + cluster.phase.rawValue,
                hint: "run `corbel explain \(cluster.name) -n \(cluster.namespace)` to see what it is waiting for")
        }
        if let problem = Schema.serverEndpoint("").validate(.string(address), old: nil, at: "its address").first {
            throw UserFacingError("the site of \(cluster.name) cannot be reached: \(problem)")
        }
        caBundle = site.caBundle
        server = "https://\(address)"
    }
}
