import CorbelAPI
import YAML

/// Converts Palette's notations in the operating-system and Kubernetes layers to those that hosts read.
enum PaletteValues {
    /// Returns the values of one text in a form that can be merged: dotted keys of `options` are nested, and
    /// `cluster.config` is parsed.
    static func structured(_ values: JSONValue, of type: LayerType) throws(YAMLError) -> JSONValue {
        var values = values
        if type == .os {
            for (key, value) in values["options"]?.objectValue ?? [:] where key.contains(".") {
                values["options", key] = nil
                values[path: ["options"] + key.split(separator: ".").map(String.init)] = value
            }
        }
        if type == .k8s, let text = values["cluster", "config"]?.stringValue,
            MacroTemplate.bareExpression(in: text) == nil
        {
            do throws(YAMLError) {
                values["cluster", "config"] = try MacroTemplate(encoded: text).singleObject()
            } catch {
                throw YAMLError("cluster.config, \(error)", line: 1, column: 1)
            }
        }
        return values
    }

    /// Returns kubeadm's configuration in the form of its v1beta4, without the fields that the cluster determines.
    ///
    /// - Returns: Also a warning for each such field that had another value than the cluster's.
    static func kubeadmConfiguration(
        _ given: JSONValue, version: String, network: NetworkSpec
    ) -> (config: JSONValue, warnings: [String]) {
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
        return (withArgumentLists(config), warnings)
    }

    /// Moves the timeout of v1beta3 to where `kubeadm config migrate` puts it.
    private static func withTimeouts(_ given: JSONValue) -> JSONValue {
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

    private static func withArgumentLists(_ tree: JSONValue) -> JSONValue {
        guard let object = tree.objectValue else { return tree }
        let converted = object.compactMapValues { key, value in
            guard key == "extraArgs" || key == "kubeletExtraArgs", let arguments = value.objectValue else {
                return withArgumentLists(value)
            }
            return .array(
                arguments.map { name, value -> JSONValue in
                    ["name": .string(name), "value": value.isScalar ? .string(value.interpolated) : value]
                })
        }
        return .object(converted)
    }
}
