/// The addresses of a site's API servers: `EdgeCluster.status.site`. Joining hosts use them to find their site.
public struct SiteAddress: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let endpoints = Field<[String]>(
            "endpoints", "The `host:port` of every control-plane host.", .each(.serverEndpoint), .count(0...100))
        public let caBundle = Field<String>("caBundle", "The CA bundle that verifies the API servers, in PEM.")
        public let caExpires = APIServerAddress.fields.caExpires
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if there is no endpoint or no CA bundle.
    public init?(json: JSONValue) {
        self.json = json
        guard !self.endpoints.isEmpty, has(\.caBundle) else { return nil }
    }

    public init(endpoints: [String], caBundle: String) {
        json = [:]
        self.endpoints = endpoints
        self.caBundle = caBundle
    }

    /// Creates the addresses from the reports of `hosts`; `nil` until one of them runs an API server.
    public init?(of hosts: [HostMachine]) {
        let servers = hosts.filter { !$0.isDeleting && $0.role == .controlPlane }.compactMap { $0.apiServer }
        // During a rotation, some hosts have two CAs. A bundle with both verifies every server.
        guard let caBundle = servers.map({ $0.caBundle }).max(by: { ($0.utf8.count, $1) < ($1.utf8.count, $0) })
        else { return nil }
        let cas = Set(caBundle.split(separator: "-----BEGIN "))
        let own = servers.filter { cas.isSuperset(of: $0.caBundle.split(separator: "-----BEGIN ")) }
        self.init(endpoints: own.map { $0.endpoint }.sorted(), caBundle: caBundle)
        self.caExpires = own.compactMap { $0.caExpires }.min()
    }

    public static func decodeField(_ json: JSONValue) -> SiteAddress? { SiteAddress(json: json) }
}
