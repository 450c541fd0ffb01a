import CorbelAPI
import Revisions
import YAML

/// The add-on layer with the Kubernetes Metrics Server, which a cluster gets unless its profiles say otherwise.
///
///     metricsServer: {enabled: true, image: registry.k8s.io/metrics-server/metrics-server:v0.8.1}
///
/// These values belong to the Kubernetes layer. The objects cannot, since they would wait for the pod network, which
/// is installed after that layer is ready.
struct MetricsServer {
    /// The name of the layer, and of the packs and charts that take its place.
    static let name = "metrics-server"
    static let apiName = "v1beta1.metrics.k8s.io"
    /// The paths of the values in the Kubernetes layer.
    static let enabledPath = ["metricsServer", "enabled"]
    static let imagePath = ["metricsServer", "image"]

    /// The layer; `nil` if it is turned off, or if a profile brings its own.
    private(set) var layer: LayerSource?
    private(set) var problems: [ProfileProblem] = []

    init(for layers: [LayerSource], parse: ProfileResolver.Parser) {
        guard let kubernetes = layers.first(where: { $0.layer.type == .k8s }) else { return }
        let (enabled, image) = (kubernetes.values[path: Self.enabledPath], kubernetes.values[path: Self.imagePath])
        if let enabled, enabled.boolValue == nil {
            reject(Self.enabledPath, kubernetes, "true or false, without macros")
        }
        if let image, image.stringValue?.isEmpty != false { reject(Self.imagePath, kubernetes, "the name of an image") }
        guard enabled != false, !layers.contains(where: Self.isProvided) else { return }
        guard var documents = try? parse(Self.manifests).documents else {
            preconditionFailure("the manifests of metrics-server are not YAML")
        }
        documents[0].value["spec", "template", "spec", "containers"] = [Self.container(for: kubernetes.values)]
        var definition = ProfileLayer(json: [:])
        definition.name = Self.name
        definition.type = .addon
        layer = LayerSource(
            profile: kubernetes.profile, layer: definition, index: kubernetes.index, defaults: [:], values: [:],
            manifests: [ManifestSource(name: Self.name, documents: documents, field: kubernetes.valuesField)])
    }

    private mutating func reject(_ path: [String], _ kubernetes: LayerSource, _ allowed: String) {
        problems.append(kubernetes.problem(.invalidValue, path: path.joined(separator: "."), "must be \(allowed)"))
    }

    /// Whether the object registers the Metrics API, which only one server can provide.
    static func isAPI(_ object: Unstructured) -> Bool { object.kind == "APIService" && object.name == apiName }

    private static func isProvided(by source: LayerSource) -> Bool {
        source.layer.name == name || source.pack?.packName == name || source.charts.contains { $0.name == name }
    }

    private static func container(for values: JSONValue) -> JSONValue {
        // Kubelets sign their serving certificates themselves, unless they are told to request them.
        let hasSignedKubelets =
            values[path: ["cluster", "config", "kubeletConfiguration", "serverTLSBootstrap"]] == true
        let arguments = [
            "--secure-port=10250", "--cert-dir=/tmp", "--metric-resolution=30s", "--kubelet-use-node-status-port",
            "--kubelet-preferred-address-types=InternalIP",
        ]
        let probe = { (path: JSONValue) -> JSONValue in ["httpGet": ["scheme": "HTTPS", "port": "https", "path": path]]
        }
        let security: JSONValue = [
            "runAsNonRoot": true, "runAsUser": 1000, "readOnlyRootFilesystem": true, "allowPrivilegeEscalation": false,
            "capabilities": ["drop": ["ALL"]], "seccompProfile": ["type": "RuntimeDefault"],
        ]
        var container: JSONValue = [
            "name": .string(name), "securityContext": security,
            "ports": [["name": "https", "containerPort": 10250]],
            "resources": ["requests": ["cpu": "50m", "memory": "100Mi"]],
            "volumeMounts": [["name": "certificates", "mountPath": "/tmp"]],
        ]
        container["image"] = values[path: imagePath] ?? "registry.k8s.io/metrics-server/metrics-server:v0.8.1"
        container["args"] = JSONValue(arguments + (hasSignedKubelets ? [] : ["--kubelet-insecure-tls"]))
        container["livenessProbe"] = probe("/livez")
        container["readinessProbe"] = probe("/readyz")
        return container
    }

    /// The selector is that of the project's chart, so that a profile can take the Deployment over.
    private static let manifests = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: metrics-server, namespace: kube-system}
        spec:
          selector:
            matchLabels: &labels {app.kubernetes.io/name: metrics-server, app.kubernetes.io/instance: metrics-server}
          template:
            metadata: {labels: *labels}
            spec:
              serviceAccountName: metrics-server
              priorityClassName: system-cluster-critical
              tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
              volumes: [{name: certificates, emptyDir: {}}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: metrics-server, namespace: kube-system}
        spec:
          selector: {app.kubernetes.io/name: metrics-server, app.kubernetes.io/instance: metrics-server}
          ports: [{name: https, port: 443, targetPort: https}]
        ---
        apiVersion: apiregistration.k8s.io/v1
        kind: APIService
        metadata: {name: v1beta1.metrics.k8s.io}
        spec:
          group: metrics.k8s.io
          version: v1beta1
          service: {name: metrics-server, namespace: kube-system}
          insecureSkipTLSVerify: true
          groupPriorityMinimum: 100
          versionPriority: 100
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: metrics-server, namespace: kube-system}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: "system:metrics-server"}
        rules:
          - {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
          - {apiGroups: [""], resources: [nodes, pods], verbs: [get, list, watch]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata:
          name: "system:metrics-server-aggregated-reader"
          labels: {rbac.authorization.k8s.io/aggregate-to-view: "true"}
        rules: [{apiGroups: [metrics.k8s.io], resources: [nodes, pods], verbs: [get, list, watch]}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "system:metrics-server"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:metrics-server"}
        subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: "metrics-server:system:auth-delegator"}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator"}
        subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: metrics-server-auth-reader, namespace: kube-system}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
        subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
        """
}
