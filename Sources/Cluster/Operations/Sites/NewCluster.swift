public import CorbelAPI
import Planning
public import ResourceClient

/// The few choices from which a cluster is made without YAML.
public struct NewCluster: Sendable {
    public var name: String
    /// The first hosts form the control plane, and the others become workers.
    public var hosts: [String]
    /// The number of control-plane hosts; `nil` for three, or for one if there are fewer hosts.
    public var controlPlaneSize: Int?
    /// The virtual IP or the DNS name of the API server.
    public var endpoint: String?
    /// `NAME` or `NAME:VERSION`; empty for the project's only profile that has an OS layer.
    public var profiles: [String] = []
    public var variables: [String: String] = [:]
    /// The Secrets with the values of sensitive variables.
    public var secrets: [String] = []
    public var labels: [String: String] = [:]
    public var podCIDR: String?
    public var serviceCIDR: String?

    public init(name: String, hosts: [String]) {
        self.name = name
        self.hosts = hosts
    }

    /// Returns the cluster, which the hub has yet to validate.
    ///
    /// - Throws: `UserFacingError` if a profile does not exist, or if it is not clear which one is meant.
    public func cluster(in project: String, _ client: any ResourceClient) async throws -> EdgeCluster {
        let catalog = try await ProfileCatalog(in: project, of: client)
        let chosen = profiles.isEmpty ? [try catalog.onlyBaseProfile()] : try profiles.map(catalog.profile)
        var cluster = EdgeCluster(namespace: project, name: name)
        cluster.profiles = chosen.map { profile in
            ProfileReference {
                $0.name = profile.profileName
                $0.version = profile.version
            }
        }
        if !labels.isEmpty { cluster.labels = labels }
        if !variables.isEmpty { cluster.json["spec", "variables"] = JSONValue(variables) }
        if !secrets.isEmpty { cluster.variablesFrom = secrets.map { name in SecretName { $0.name = name } } }
        cluster.json["spec", "network", "controlPlaneEndpoint", "host"] = endpoint.map { .string($0) }
        cluster.json["spec", "network", "podCIDR"] = podCIDR.map { .string($0) }
        cluster.json["spec", "network", "serviceCIDR"] = serviceCIDR.map { .string($0) }
        cluster.pools = pools
        return cluster
    }

    private var pools: [HostPool] {
        let size = controlPlaneSize ?? (hosts.count >= 3 ? 3 : 1)
        var controlPlane = HostPool(name: "control-plane", role: .controlPlane, hosts: Array(hosts.prefix(size)))
        // The few hosts of an edge site all run workloads.
        controlPlane.taints = []
        guard hosts.count > size else { return [controlPlane] }
        return [controlPlane, HostPool(name: "workers", role: .worker, hosts: Array(hosts.dropFirst(size)))]
    }
}
