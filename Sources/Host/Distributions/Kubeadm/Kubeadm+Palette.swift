public import CorbelAPI

extension Kubeadm {
    /// Returns the configuration in the form of v1beta4.
    public func normalized(_ given: JSONValue, version: String, network: NetworkSpec) -> NormalizedConfig {
        var config = withTimeouts(given)
        // An API server with this address would choose an interface itself, instead of using the host's address.
        let address = ["clusterConfiguration", "apiServer", "extraArgs", "advertise-address"]
        let unspecified: [([String], JSONValue)] = [
            (address, "0.0.0.0"), (["initConfiguration", "localAPIEndpoint"], [:]),
            (["joinConfiguration", "discovery"], [:]),
            (["joinConfiguration", "controlPlane", "localAPIEndpoint"], [:]),
        ]
        for (path, value) in unspecified where config[path: path] == value { config[path: path] = nil }
        let determined: [(field: String, value: String, source: String)] = [
            ("kubernetesVersion", version, "the version of the layer's pack"),
            ("networking.podSubnet", network.podCIDR, "spec.network.podCIDR of the EdgeCluster"),
            ("networking.serviceSubnet", network.serviceCIDR, "spec.network.serviceCIDR of the EdgeCluster"),
            ("etcd.local.dataDir", "/var/lib/etcd", "where all hosts keep etcd's data"),
        ]
        var warnings: [String] = []
        for (field, value, source) in determined {
            let path = ["clusterConfiguration"] + field.split(separator: ".").map(String.init)
            guard let found = config[path: path] else { continue }
            config[path: path] = nil
            if found == .string(value) || found == .string("v\(value)") { continue }
            warnings.append(
                "cluster.config.clusterConfiguration.\(field) is \(found.encodedText), but the cluster uses \(value), "
                    + source)
        }
        return NormalizedConfig(config: mountingFiles(of: withArgumentLists(config)), overridden: warnings)
    }

    /// Moves the timeout of v1beta3 to where `kubeadm config migrate` puts it.
    private func withTimeouts(_ given: JSONValue) -> JSONValue {
        let old = ["clusterConfiguration", "apiServer", "timeoutForControlPlane"]
        guard let timeout = given[path: old] else { return given }
        var config = given
        config[path: old] = nil
        for document in ["initConfiguration", "joinConfiguration"] {
            let new = [document, "timeouts", "controlPlaneComponentHealthCheck"]
            config[path: new] = given[path: new] ?? timeout
        }
        return config
    }

    private func withArgumentLists(_ tree: JSONValue) -> JSONValue {
        guard let object = tree.objectValue else { return tree }
        let converted = object.compactMapValues { key, value in
            guard Self.argumentKeys.contains(key), let arguments = value.objectValue else {
                return withArgumentLists(value)
            }
            return .array(
                arguments.map { name, value -> JSONValue in
                    ["name": .string(name), "value": value.argumentText.map(JSONValue.string) ?? value]
                })
        }
        return .object(converted)
    }
}
