import CorbelAPI
import Profiles
import Revisions
import Testing
import YAML

/// A small stack of profiles and packs as text, in which a test changes single values.
struct StackFixture: CustomTestStringConvertible {
    var testDescription: String { "a stack" }

    var infra = """
        metadata: {name: infra}
        spec:
          type: infra
          version: 1.0.0
          variables:
          - {name: registry, default: registry.example}
          - {name: count, format: number, default: 3}
          layers:
          - name: os
            type: os
            pack: {name: edge-native-byoi, version: 2.1.0}
            values: |
              OSVALUES
          - name: k8s
            type: k8s
            pack: {name: edge-k8s, version: 1.33.6}
            values: |
              K8SVALUES
          - name: cni
            type: cni
            pack: {name: cni-calico, version: 3.30.0}
            values: |
              CNIVALUES
          - name: csi
            type: csi
            pack: {name: csi-rook, version: 1.18.0}
        """
    /// The digest at the end of an image's reference.
    static let pin = "@sha256:" + String(repeating: "1", count: 64)
    var osValues = "options: {system: {osName: ubuntu, uri: 'registry.example/ubuntu:1\(StackFixture.pin)'}}"
    var kubernetesValues = "cluster: {}"
    var kubernetesPack = "metricsServer: {enabled: false}"
    /// Further fields of the Kubernetes packs.
    var kubernetesSpec: JSONValue = [:]
    var networkValues = "mtu: 1500"
    var addOn = """
        metadata: {name: services}
        spec:
          type: add-on
          version: 2.0.0
          variables: VARIABLES
          layers:
          - name: web
            type: addon
            pack: {name: web, version: 1.0.0}
            values: |
              VALUES
            manifests:
            - name: extra
              content: |
                MANIFEST
        """
    var addOnVariables = "[]"
    var addOnValues = "replicas: 2"
    var manifest = "{apiVersion: v1, kind: ConfigMap, metadata: {name: extra}}"
    var webPack = "image: web:1"
    /// Further fields of the pack `web`.
    var webSpec: JSONValue = [:]
    /// Answers the requests of the resolution.
    var respond: @Sendable (ResolutionRequest) -> ResolutionResult = { _ in .failure("unexpected") }
    var usesAddOn = true
    /// The versions of Kubernetes that the system's pack names.
    var kubernetesInSystem: [String]?
    var cluster: JSONValue = [
        "apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeCluster",
        "metadata": ["name": "berlin", "namespace": "site", "uid": "u-1"],
        "spec": [
            "profiles": [["name": "infra", "version": "1.0.0"], ["name": "services", "version": "2.0.0"]], "pools": [],
        ],
    ]
    var secrets: [Secret] = []
    var running: ClusterRevision?
    var newestKubernetes: SemanticVersion?
    var extraProfiles: [String] = []
    var changePacks: @Sendable (inout [Pack]) -> Void = { _ in }

    var infraProfile: ClusterProfile {
        ClusterProfile(
            json: Self.parse(
                infra.replacing("OSVALUES", with: osValues.indented(6)).replacing(
                    "K8SVALUES", with: kubernetesValues.indented(6)
                )
                .replacing("CNIVALUES", with: networkValues.indented(6))))
    }

    var addOnProfile: ClusterProfile {
        ClusterProfile(
            json: Self.parse(
                addOn.replacing("VARIABLES", with: addOnVariables).replacing("VALUES", with: addOnValues.indented(6))
                    .replacing("MANIFEST", with: manifest.indented(8))))
    }

    var input: ResolutionInput {
        var cluster = EdgeCluster(json: cluster)
        if !usesAddOn { cluster.json["spec", "profiles"] = [["name": "infra", "version": "1.0.0"]] }
        var packs = self.packs
        changePacks(&packs)
        return ResolutionInput(
            cluster: cluster,
            profiles: [infraProfile, addOnProfile] + extraProfiles.map { ClusterProfile(json: Self.parse($0)) },
            packs: packs, secrets: secrets, running: running, newestKubernetes: newestKubernetes)
    }

    private var packs: [Pack] {
        let versions = [
            ("edge-native-byoi", "2.1.0", "os"), ("edge-k8s", "1.33.6", "k8s"), ("edge-k8s", "1.34.0", "k8s"),
            ("edge-k8s", "1.35.0", "k8s"), ("edge-k8s", "1.33.5", "k8s"), ("edge-k8s", "1.32.9", "k8s"),
            ("edge-k3s", "1.33.6", "k8s"), ("edge-rke2", "1.33.6", "k8s"), ("edge-canonical", "1.33.6", "k8s"),
            ("cni-calico", "3.30.0", "cni"),
            ("cni-flannel", "1.0.0", "cni"), ("csi-rook", "1.18.0", "csi"), ("csi-longhorn", "1.0.0", "csi"),
            ("web", "1.0.0", "addon"),
        ]
        return versions.map { name, version, layer in
            var pack = Pack(name: Pack.objectName(name, version))
            pack.spec = [
                "name": .string(name), "version": .string(version), "layer": .string(layer),
                "values": .string(name == "web" ? webPack : layer == "k8s" ? kubernetesPack : ""),
            ]
            if layer == "os", let kubernetesInSystem {
                pack.spec["kubernetesVersions"] = JSONValue(kubernetesInSystem)
            }
            for (key, value) in webSpec.objectValue ?? [:] where name == "web" { pack.spec[key] = value }
            for (key, value) in kubernetesSpec.objectValue ?? [:] where layer == "k8s" { pack.spec[key] = value }
            return pack
        }
    }

    private static func parse(_ text: String) -> JSONValue {
        guard let value = try? JSONValue(yaml: text) else { preconditionFailure("the fixture is not YAML:\n\(text)") }
        return value
    }

    private var resolution: Resolution {
        var input = self.input
        while true {
            let resolution = ProfileResolver().resolve(input)
            guard case .pending(let requests) = resolution else { return resolution }
            precondition(requests.contains { input.results[$0] == nil }, "the resolution makes no progress")
            for request in requests { input.results[request] = respond(request) }
        }
    }

    /// The problems as human-readable text.
    var problems: [String] { errors.map(\.description) }

    var errors: [ProfileProblem] {
        if case .invalid(let problems) = resolution { problems } else { [] }
    }

    var resolved: ResolvedRevision? {
        if case .resolved(let resolved) = resolution { resolved } else { nil }
    }

    var revision: ClusterRevision? {
        resolved.map { ClusterRevision(resolved: $0, namespace: "site", epoch: 1, sequence: 1) }
    }

    func with(_ change: (inout StackFixture) -> Void) -> StackFixture {
        var copy = self
        change(&copy)
        return copy
    }
}

extension Pack {
    func withVersion(_ version: String) -> Pack {
        var pack = self
        pack.name = Pack.objectName(self.packName, version)
        pack.version = version
        return pack
    }
}

extension String {
    /// Returns the text with all lines but the first indented.
    fileprivate func indented(_ columns: Int) -> String {
        replacing("\n", with: "\n" + String(repeating: " ", count: columns))
    }
}
