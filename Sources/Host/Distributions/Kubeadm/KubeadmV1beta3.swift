import CorbelAPI

/// The configuration of kubeadm before 1.31 (https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta3/).
///
/// Revisions always have the form of v1beta4, so the same values work before and after an upgrade to 1.31.
enum KubeadmV1beta3 {
    private static let healthTimeout = "controlPlaneComponentHealthCheck"
    /// The fields that v1beta4 has added, at any depth.
    private static let laterFields: Set<String> = [
        "caCertificateValidityPeriod", "certificateValidityPeriod", "disabled", "discovery", "dryRun",
        "encryptionAlgorithm", "etcdAPICall", "extraEnvs", "imagePullSerial", "kubeletHealthCheck", "kubernetesAPICall",
        "tlsBootstrap", "upgradeManifests",
    ]

    static func applies(to version: String) -> Bool {
        SemanticVersion(version).map { ($0.major, $0.minor) < (1, 31) } ?? false
    }

    /// Converts the documents of v1beta4, and leaves those of kubelet and kube-proxy alone.
    static func converted(_ documents: [JSONValue]) -> [JSONValue] {
        let timeout = documents.compactMap { $0["timeouts", healthTimeout] }.first
        return documents.map { given in
            guard given["apiVersion"] == KubeadmConfiguration.apiVersion else { return given }
            var document = withArgumentMaps(given)
            document["apiVersion"] = "kubeadm.k8s.io/v1beta3"
            document["timeouts"] = nil
            if given["kind"] == "ClusterConfiguration" { document["apiServer", "timeoutForControlPlane"] = timeout }
            return document
        }
    }

    /// Returns what `cluster.config` has and v1beta3 cannot express.
    static func problems(in config: JSONValue) -> [FieldError] {
        ["clusterConfiguration", "initConfiguration", "joinConfiguration"].flatMap {
            problems(in: config[$0] ?? [:], at: "values.cluster.config.\($0)")
        }
    }

    private static func problems(in tree: JSONValue, at path: String) -> [FieldError] {
        (tree.objectValue ?? [:]).flatMap { key, value -> [FieldError] in
            let field = "\(path).\(key)"
            if laterFields.contains(key) { return [.forbidden(field, "needs Kubernetes 1.31 or later: remove it")] }
            guard Kubeadm.argumentKeys.contains(key) else { return problems(in: value, at: field) }
            let names = (value.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
            if Set(names).count == names.count { return [] }
            return [.invalid(field, JSONValue(names), "before Kubernetes 1.31, each name may occur only once")]
        }
    }

    private static func withArgumentMaps(_ tree: JSONValue) -> JSONValue {
        guard let object = tree.objectValue else { return tree }
        let converted = object.compactMapValues { key, value in
            guard Kubeadm.argumentKeys.contains(key), let list = value.arrayValue else {
                return withArgumentMaps(value)
            }
            var arguments: JSONValue = [:]
            for argument in list { arguments[argument["name"]?.stringValue ?? ""] = argument["value"] }
            return arguments
        }
        return .object(converted)
    }
}
