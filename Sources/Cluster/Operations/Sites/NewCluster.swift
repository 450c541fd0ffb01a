public import CorbelAPI
import Planning
import Reports
public import ResourceClient

/// The few choices from which a cluster is made without YAML.
public struct NewCluster: Sendable {
    public var name: String
    /// The first hosts form the control plane, and the others become workers.
    public var hosts: [String]
    /// The name of a ClusterTemplate, which then decides the pools. The other choices override the template.
    public var template: String?
    /// The number of control-plane hosts; `nil` for three, or for one if there are fewer hosts.
    public var controlPlaneSize: Int?
    /// One of the control-plane hosts, which only votes in etcd.
    public var witness: String?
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
    public var isAirGapped = false

    public init(name: String, hosts: [String]) {
        self.name = name
        self.hosts = hosts
    }

    /// Returns the cluster, which the hub has yet to validate.
    ///
    /// - Throws: `UserFacingError` if a profile does not exist, or if it is not clear which one is meant.
    public func cluster(in project: String, _ client: any ResourceClient) async throws -> EdgeCluster {
        // A user who may not read the project gets that error from the next request.
        if (try? await client.exists(Namespace.key(name: project))) == false {
            throw UserFacingError("there is no project \(project)", hint: "`corbel project list` shows the projects")
        }
        var cluster = EdgeCluster(namespace: project, name: name)
        cluster.pools = pools
        if let template {
            guard let found = try await client.find(ClusterTemplate.self, namespace: project, name: template) else {
                throw UserFacingError(
                    "the project \(project) has no template \(template)",
                    hint: "`corbel template list -n \(project)` shows those that exist")
            }
            cluster = found.draft(named: name)
            cluster.pools = try found.pools(with: hosts)
        } else if profiles.isEmpty {
            cluster.use(try await ProfileCatalog(in: project, of: client).onlyBaseProfile())
        }
        try await cluster.add(profiles: profiles, variables: variables, secrets: secrets, with: client)
        if let witness, let index = cluster.pools.firstIndex(where: { $0.role == .controlPlane }) {
            cluster.pools[index].witness = witness
        }
        if !labels.isEmpty { cluster.labels.merge(labels) { $1 } }
        if let endpoint { cluster.json["spec", "network", "controlPlaneEndpoint", "host"] = .string(endpoint) }
        if let podCIDR { cluster.json["spec", "network", "podCIDR"] = .string(podCIDR) }
        if let serviceCIDR { cluster.json["spec", "network", "serviceCIDR"] = .string(serviceCIDR) }
        if isAirGapped { cluster.isAirGapped = true }
        let needsEndpoint = cluster.pools.contains { $0.role == .controlPlane && $0.hosts.count > 1 }
        guard !needsEndpoint || cluster.network?.controlPlaneEndpoint?.host != nil else {
            throw UserFacingError(
                "--endpoint: is required, so that the API server stays reachable if a host fails",
                hint: "pass a free IP address of the hosts' network")
        }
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
