public import CorbelAPI

/// A level of Kubernetes' Pod Security Standards.
public enum PodSecurityLevel: String, Sendable, CaseIterable {
    case privileged, baseline, restricted

    /// The label with which a namespace sets its own level.
    public static let label = "pod-security.kubernetes.io/enforce"
    /// The value of the Kubernetes layer that has the level of all other namespaces.
    public static let valuePath = ["podSecurity", "enforce"]
    /// The namespace of Kubernetes' own pods, in which no level applies.
    public static let exemptNamespace = "kube-system"

    /// Reads the default level of a cluster from the values of its Kubernetes layer in a revision.
    public init(values: JSONValue) {
        self = values[path: Self.valuePath]?.stringValue.flatMap(Self.init(rawValue:)) ?? .privileged
    }

    /// Whether the values give the API server an AdmissionConfiguration of their own, in the notation of any
    /// distribution. It reads only one. RKE2's CIS profile has its own too.
    public static func isConfiguredByUser(in values: JSONValue) -> Bool {
        let config = values["cluster", "config"] ?? [:]
        let text = config.encodedText
        return config["profile"]?.stringValue?.hasPrefix("cis") == true
            || ["admission-control-config-file", "pod-security-admission-config-file"].contains { text.contains($0) }
    }

    /// The AdmissionConfiguration with this default. Only pods are refused, so `warn` tells whoever applies a workload.
    var admissionConfiguration: JSONValue {
        let plugin: JSONValue = [
            "apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
            "defaults": JSONValue(["enforce": rawValue, "warn": rawValue]),
            "exemptions": ["namespaces": [.string(Self.exemptNamespace)]],
        ]
        return [
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration",
            "plugins": [["name": "PodSecurity", "configuration": plugin]],
        ]
    }
}
