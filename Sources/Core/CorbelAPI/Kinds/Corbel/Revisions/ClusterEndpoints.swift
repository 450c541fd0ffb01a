/// The endpoints of a cluster whose `spec.network.controlPlaneEndpoint` has changed since it was provisioned.
///
/// A change takes two revisions. The first serves both endpoints, so that clients and layers can move at their own
/// pace. The second serves only the new one.
public struct ClusterEndpoints: NestedObject {
    public final class Fields: Sendable {
        public let first = Field<APIEndpoint>(
            "first", "The endpoint with which the cluster was provisioned, and which other revisions serve.")
        public let served = Field<[APIEndpoint]>(
            "served", "The endpoint of the spec, and then the one that it replaces.", .count(1...2))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// Returns the endpoints of a cluster's next revision; `nil` if it serves only its first endpoint.
    ///
    /// - Parameter current: The endpoints of the revision that the cluster runs.
    public static func next(of cluster: EdgeCluster, after current: ClusterEndpoints?) -> ClusterEndpoints? {
        guard let first = current?.first ?? (cluster.phase == .pending ? nil : cluster.firstEndpoint) else {
            return nil
        }
        let wanted = (cluster.network ?? NetworkSpec()).endpoint
        let running = current?.served.first ?? first
        if wanted == first, running == first { return nil }
        return ClusterEndpoints {
            $0.first = first
            $0.served = running == wanted || running.host == nil ? [wanted] : [wanted, running]
        }
    }
}

extension EdgeCluster {
    /// The endpoint at which clients reach the API server now. That of the spec may still await its update.
    public var currentEndpoint: APIEndpoint {
        self.currentSettings?.endpoints?.served.first ?? self.firstEndpoint ?? (self.network ?? NetworkSpec()).endpoint
    }
}
