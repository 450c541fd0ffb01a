public import CorbelAPI
import Reports

/// A cluster that is made up to render profiles, so that their images and their mistakes are known before a
/// cluster uses them.
public struct SampleCluster: Sendable {
    public let cluster: EdgeCluster
    /// The profiles, in which every required variable has a default.
    public let profiles: [ClusterProfile]

    /// Returns a cluster for each infra or full profile, each with all add-on profiles.
    public static func all(for profiles: [ClusterProfile], in namespace: String) throws -> [SampleCluster] {
        let addOns = profiles.filter { $0.type == .addOn }
        let bases = profiles.filter { $0.type != .addOn }
        guard addOns.isEmpty || !bases.isEmpty else {
            throw UserFacingError(
                "the images of an add-on profile depend on the cluster's Kubernetes and its other layers",
                hint: "name the infra profile too; --since leaves out what an earlier bundle had")
        }
        return bases.map { SampleCluster([$0] + addOns, in: namespace) }
    }

    /// Returns the variables that get made-up values.
    public static func unsetVariables(of profiles: [ClusterProfile]) -> [String] {
        Set(profiles.flatMap(\.variables).filter(\.needsSample).map(\.name)).sorted()
    }

    init(_ profiles: [ClusterProfile], in namespace: String) {
        var cluster = EdgeCluster(namespace: namespace, name: "sample")
        cluster.spec = [
            "profiles": .array(profiles.map { ["name": .string($0.profileName), "version": .string($0.version)] }),
            "pools": [["name": "control-plane", "role": "control-plane", "hosts": ["host-1"]]],
        ]
        self.init(completing: cluster, profiles: profiles)
    }

    /// Makes up what a hub or a technician would add: the namespace, UIDs, endpoint and required variables.
    public init(completing given: EdgeCluster, profiles: [ClusterProfile]) {
        let uid: JSONValue = "00000000-0000-0000-0000-000000000000"
        let endpoint = ["spec", "network", "controlPlaneEndpoint", "host"]
        var cluster = given
        if cluster.namespace.isEmpty { cluster.namespace = "default" }
        if cluster.json[path: endpoint] == nil { cluster.json[path: endpoint] = "192.0.2.1" }
        cluster.json["metadata", "uid"] = uid
        self.cluster = cluster
        self.profiles = profiles.map { profile in
            var profile = profile
            if profile.uid.isEmpty { profile.json["metadata", "uid"] = uid }
            profile.variables = profile.variables.map {
                $0.needsSample && given.variables[$0.name] == nil ? $0.withSampleValue : $0
            }
            return profile
        }
    }
}

extension ProfileVariable {
    fileprivate var needsSample: Bool { self.isRequired && defaultValue == nil }

    fileprivate var withSampleValue: ProfileVariable {
        let value: JSONValue =
            switch self.format {
            case .string: "example"
            case .number: 1
            case .boolean: true
            case .ipv4: "192.0.2.2"
            case .ipv4cidr: "198.18.0.0/16"
            case .ipv6: "2001:db8::2"
            case .version: "1.0.0"
            case .base64: "ZXhhbXBsZQ=="
            }
        var variable = self
        variable.declaredDefault = options.first.map { JSONValue($0) } ?? value
        variable.regex = nil
        variable.isSensitive = false
        return variable
    }
}
