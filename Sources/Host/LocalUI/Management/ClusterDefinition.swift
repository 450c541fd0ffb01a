public import CorbelAPI
import HubSync

/// An EdgeCluster with its Secrets, which a technician completes at the site.
public struct ClusterDefinition: Sendable {
    /// What differs from site to site. What is left out stays as it is in the definition.
    public struct Choices: Sendable {
        /// The names of the hosts, by pool.
        public var hosts: [String: [String]] = [:]
        /// The virtual IP or the DNS name of the cluster and its hub.
        public var endpoint: String?
        /// The values of variables as they were typed, by name; empty for no value. Sensitive ones go into a Secret.
        public var variables: [String: String] = [:]

        public init() {}
    }

    public let cluster: EdgeCluster
    /// The variables of the cluster's profiles, each name once.
    public let variables: [ProfileVariable]
    private let secrets: [JSONValue]

    /// - Parameter json: The output of `corbel cluster definition`.
    /// - Throws: `notFound` if a profile is missing.
    public init(_ json: JSONValue, profiles: [ClusterProfile]) throws {
        let cluster = EdgeCluster(json: json["cluster"] ?? [:])
        var variables: [ProfileVariable] = []
        var names: Set<String> = []
        for reference in cluster.profiles {
            guard let profile = reference.profile(among: profiles) else {
                throw StatusError(
                    .notFound, "spec.profiles: the hub has no \(reference.name):\(reference.version); upload its bundle"
                )
            }
            variables += profile.variables.filter { names.insert($0.name).inserted }
        }
        self.cluster = cluster
        self.variables = variables
        secrets = json["secrets"]?.arrayValue ?? []
    }

    /// Returns the objects to apply, the cluster last. The hub checks the values and the pools.
    ///
    /// - Parameter host: A host that runs the hub.
    public func objects(with choices: Choices, on host: String) throws -> [JSONValue] {
        var cluster = self.cluster
        var problems = Self.assign(choices.hosts, in: &cluster)
        if let endpoint = choices.endpoint {
            cluster.json[path: ["spec", "network", "controlPlaneEndpoint", "host"]] = .string(endpoint)
        }
        if !cluster.pools.contains(where: { $0.hosts.contains(host) }) {
            problems.append(.required("spec.pools", "one must have \(host), from which the hub moves into the cluster"))
        }
        guard problems.isEmpty else { throw StatusError.invalid(EdgeCluster.groupKind, cluster.name, problems) }
        let secret = assign(choices.variables, in: &cluster)
        return secrets + secret + [cluster.json]
    }

    private static func assign(_ hosts: [String: [String]], in cluster: inout EdgeCluster) -> [FieldError] {
        let names = cluster.pools.map { $0.name }
        cluster.pools = cluster.pools.map { pool in
            var assigned = pool
            assigned.hosts = hosts[pool.name] ?? pool.hosts
            return assigned
        }
        return hosts.keys.sorted().filter { !names.contains($0) }
            .map { FieldError.notSupported("spec.pools", .string($0), supported: names) }
    }

    /// Returns the Secret with the sensitive values, if there are any.
    private func assign(_ values: [String: String], in cluster: inout EdgeCluster) -> [JSONValue] {
        let sensitive = values.filter { entry in variables.contains { $0.name == entry.key && $0.isSensitive } }
        for (name, value) in values where sensitive[name] == nil {
            cluster.variables[name] = value.isEmpty ? nil : JSONValue.string(value)
        }
        guard !sensitive.isEmpty else { return [] }
        let name = "\(cluster.name.prefix(48))-site-variables"
        var secret = Secret(namespace: HubPlacement.project, name: name)
        secret.json["stringData"] = JSONValue(sensitive)
        // The first Secret with an entry counts.
        let others = cluster.variablesFrom.filter { $0.name != name }
        cluster.variablesFrom = [SecretName(json: ["name": .string(name)])] + others
        return [secret.json]
    }
}
