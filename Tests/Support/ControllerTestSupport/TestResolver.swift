import CorbelAPI
public import Revisions

/// Creates revisions from `EdgeCluster.spec.variables`: the versions of the OS and Kubernetes, a value of the
/// add-on layer `web`, and the name of the layer that has the Namespace `shop`. Kubernetes cannot return to an
/// earlier minor version. With the variable `steps`, it goes through these versions, which spaces separate.
public struct TestResolver: RevisionResolver {
    public init() {}

    public func resolve(_ input: ResolutionInput) -> Resolution {
        let variables = input.cluster.variables
        if let problem = variables["problem"]?.stringValue {
            return .invalid([
                ProfileProblem(
                    .unknownMacro, profile: "infra 1.0.0", layer: "os", field: "spec.layers[0].values", problem)
            ])
        }
        let os = variables["os"]?.stringValue ?? "1.0.0"
        let route = (variables["steps"]?.stringValue ?? "").split(separator: " ").map(String.init)
        let steps = route.filter { $0 > input.running?.kubernetesVersion ?? "" }
        let kubernetes = steps.first ?? route.last ?? variables["kubernetes"]?.stringValue ?? "1.33.6"
        if let problem = Self.downgrade(to: kubernetes, input) { return .invalid([problem]) }
        let web = variables["web"]?.stringValue ?? "one"
        var layers: [RevisionLayer] = [
            layer("os", .os, version: os, values: ["options": ["system.uri": .string("registry/os:\(os)")]]),
            layer("k8s", .k8s, version: kubernetes, values: [:]),
            layer("cni", .cni, version: "1.0.0", values: [:], manifests: [daemonSet()]),
            layer("web", .addon, version: "1.0.0", values: ["color": .string(web)], manifests: [deployment(web)]),
        ]
        if let index = layers.firstIndex(where: { .string($0.name) == variables["namespace"] }) {
            layers[index].manifests.append(Unstructured(Namespace(name: "shop")))
        }
        if let settings = variables["apiServer"] {
            layers[1].values = [
                "cluster": ["config": ["clusterConfiguration": ["apiServer": ["certSANs": [settings]]]]]
            ]
        }
        if web == "none" { layers.removeLast() }
        var resolved = ResolvedRevision(spec: [
            "clusterName": .string(input.cluster.name), "distribution": "kubeadm",
            "kubernetesVersion": .string(kubernetes),
            "os": ["pack": "edge-os", "version": .string(os), "image": .string("registry/os:\(os)@sha256:\(os)")],
            "layers": .array(layers.map(\.json)),
        ])
        resolved.steps = steps.map { PlanRecord.Step(json: ["title": .string($0), "digest": .string(web)]) }
        if let version = variables["workerOS"]?.stringValue {
            var pool = RevisionPool()
            pool.name = input.cluster.pools.last?.name
            pool.osValues = ["options": ["system": ["uri": .string("registry/os:\(version)@sha256:\(version)")]]]
            resolved.spec["pools"] = [pool.json]
        }
        return .resolved(resolved)
    }

    private static func downgrade(to version: String, _ input: ResolutionInput) -> ProfileProblem? {
        let running = input.running.flatMap { SemanticVersion($0.kubernetesVersion) }
        guard let newest = [running, input.newestKubernetes].compactMap(\.self).max(),
            let requested = SemanticVersion(version), (requested.major, requested.minor) < (newest.major, newest.minor)
        else { return nil }
        return ProfileProblem(.kubernetesDowngrade, field: "spec.layers[1].pack", "Kubernetes cannot be downgraded")
    }

    private func layer(
        _ name: String, _ type: LayerType, version: String, values: JSONValue, manifests: [Unstructured] = []
    ) -> RevisionLayer {
        var layer = RevisionLayer(profile: "infra", name: name, type: type)
        layer.pack = "\(name)-pack"
        layer.packVersion = version
        layer.values = values
        layer.manifests = manifests
        return layer
    }

    private func deployment(_ color: String) -> Unstructured {
        Unstructured(json: [
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": ["namespace": "web", "name": "web"],
            "spec": [
                "replicas": 2, "selector": ["matchLabels": ["app": "web"]],
                "template": [
                    "metadata": ["labels": ["app": "web"]],
                    "spec": ["containers": [["name": "web", "image": .string(color)]]],
                ],
            ],
        ])
    }

    private func daemonSet() -> Unstructured {
        Unstructured(json: [
            "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": ["namespace": "kube-system", "name": "cni"],
            "spec": [
                "selector": ["matchLabels": ["app": "cni"]],
                "template": ["metadata": ["labels": ["app": "cni"]], "spec": [:]],
            ],
        ])
    }
}
