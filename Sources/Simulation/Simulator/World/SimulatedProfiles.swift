import CorbelAPI
import Revisions

/// A fake resolver that derives revisions from a cluster's variables. `os` is the version of the operating system,
/// `kubernetes` that of Kubernetes, and `web` a value of an add-on layer. With a `kubernetesBuild`, Kubernetes is an
/// image of its own, and with an `agent` so is the agent.
///
/// Three more are host settings with different impacts: `boot` reboots hosts, `kubelet` restarts their services, and
/// `reconcile` reloads their configuration. `proxy` is no variable, but a site property.
struct SimulatedProfiles: RevisionResolver {
    static let firstSystem = "1.0.0"
    static let firstKubernetes = "1.33.6"

    /// Returns `sha256:` and 64 digits that follow from the version.
    static func digest(ofSystem version: String) -> String {
        let digits = String(StableHash.of(version.utf8), radix: 16)
        return "sha256:" + String(repeating: "0", count: 64 - digits.count) + digits
    }

    func resolve(_ input: ResolutionInput) -> Resolution {
        let variables = input.cluster.variables
        let system = variables["os"]?.stringValue ?? Self.firstSystem
        let kubernetes = variables["kubernetes"]?.stringValue ?? Self.firstKubernetes
        let web = variables["web"]?.stringValue ?? "one"
        var systemValues: JSONValue = ["options": ["system.uri": .string("registry/os:\(system)")]]
        systemValues["stages", "boot"] = variables["boot"]
        systemValues["stages", "reconcile"] = variables["reconcile"]
        let agentImage = variables["agent"]?.stringValue.map {
            "registry/agent:\($0)@\(Self.digest(ofSystem: "agent \($0)"))"
        }
        if let agentImage { systemValues["options", "agent", "uri"] = .string(agentImage) }
        var kubernetesValues: JSONValue = [:]
        kubernetesValues["cluster", "config"] = variables["kubelet"]
        let kubernetesImage = variables["kubernetesBuild"]?.stringValue.map { build in
            "registry/kubernetes:\(kubernetes)@\(Self.digest(ofSystem: "\(kubernetes)+\(build)"))"
        }
        if let kubernetesImage { kubernetesValues["options", "kubernetes", "uri"] = .string(kubernetesImage) }
        let layers = [
            layer("os", .os, version: system, values: systemValues),
            layer("k8s", .k8s, version: kubernetes, values: kubernetesValues),
            layer("cni", .cni, version: "1.0.0", values: [:], manifests: [daemonSet]),
            layer(
                "web", .addon, version: "1.0.0", values: ["color": .string(web)], manifests: [deployment(web)]),
        ]
        var revision = ClusterRevision(json: [:])
        revision.clusterName = input.cluster.name
        revision.distribution = .kubeadm
        revision.kubernetesVersion = kubernetes
        revision.kubernetesImage = kubernetesImage
        revision.agentImage = agentImage
        revision.osPack = "edge-os"
        revision.osVersion = system
        revision.osImage = "registry/os:\(system)@\(Self.digest(ofSystem: system))"
        revision.layers = layers
        return .resolved(ResolvedRevision(spec: revision.spec))
    }

    static func set(_ name: String, to value: String, in cluster: inout EdgeCluster) {
        guard name == "proxy" else {
            cluster.variables[name] = .string(value)
            return
        }
        cluster.siteProperties.json["proxy"] = ["httpProxy": .string("http://\(value):3128")]
    }

    /// Returns the host settings in a cluster's spec, by variable.
    static func settings(of cluster: EdgeCluster) -> [String: JSONValue] {
        var settings = cluster.variables.filter { ["boot", "kubelet", "reconcile"].contains($0.key) }
        settings["proxy"] = cluster.siteProperties.proxy?.json
        return settings
    }

    /// Returns the host settings in a revision, by variable.
    static func settings(of revision: ClusterRevision) -> [String: JSONValue] {
        let layers = revision.layers
        func value(_ type: LayerType, _ path: String...) -> JSONValue? {
            layers.first { $0.type == type }?.values[path: path]
        }
        let all = [
            "boot": value(.os, "stages", "boot"), "kubelet": value(.k8s, "cluster", "config"),
            "reconcile": value(.os, "stages", "reconcile"), "proxy": revision.settings.site.properties.proxy?.json,
        ]
        return all.compactMapValues { $0 }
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

    private var daemonSet: Unstructured {
        Unstructured(json: [
            "apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": ["namespace": "kube-system", "name": "cni"],
            "spec": [
                "selector": ["matchLabels": ["app": "cni"]],
                "template": ["metadata": ["labels": ["app": "cni"]], "spec": [:]],
            ],
        ])
    }
}
