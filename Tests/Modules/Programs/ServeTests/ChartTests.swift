import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import FoundationEssentials
import Glibc
import Helm
import KubeClient
import OCI
import Planning
import RegistryClient
import ResourceClient
import Revisions
import TestSupport
import Testing

@Suite("Charts in corbel serve", .timeLimit(.minutes(10)))
struct ChartTests {
    /// A password, a value, and more data than an API server stores in one object.
    private static let template = """
        apiVersion: v1
        kind: Secret
        metadata: {name: login}
        stringData: {password: "pw{{ randAlphaNum 24 }}"}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: screen}
        data: {greeting: {{ .Values.greeting | quote }}}
        {{- range until 4 }}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: "bulk-{{ . }}"}
        data: {text: {{ repeat 500000 "x" }}}
        {{- end }}
        """

    private static func manifests(_ chart: Descriptor, greeting: String) -> String {
        let image = "registry.example/edge:1@sha256:" + String(repeating: "0", count: 64)
        let packs = [
            ("edge-native-byoi", "1.0.0", "layer: os, values: 'options: {system: {uri: \"\(image)\"}}'"),
            ("edge-k8s", "1.33.6", "layer: k8s, values: 'metricsServer: {enabled: false}'"),
            ("cni-custom", "1.0.0", "layer: cni"),
            (
                "till", "1.0.0",
                "layer: addon, charts: [{name: till, archive: {digest: '\(chart.digest)', size: \(chart.size)}}]"
            ),
        ].map { name, version, rest in
            "kind: Pack\nmetadata: {name: \(name)}\nspec: {name: \(name), version: \(version), \(rest)}"
        }
        let profile = """
            kind: ClusterProfile
            metadata: {name: shop}
            spec:
              type: full
              version: 1.0.0
              layers:
              - {name: os, type: os, pack: {name: edge-native-byoi, version: 1.0.0}}
              - {name: k8s, type: k8s, pack: {name: edge-k8s, version: 1.33.6}}
              - {name: cni, type: cni, pack: {name: cni-custom, version: 1.0.0}}
              - name: till
                type: addon
                pack: {name: till, version: 1.0.0}
                values: '{pack: {namespace: shop}, charts: {till: {greeting: \(greeting)}}}'
            """
        let clusters = ["east", "west"].map { name in
            """
            kind: EdgeCluster
            metadata: {name: \(name)}
            spec:
              profiles: [{name: shop, version: 1.0.0}]
              pools: [{name: masters, role: control-plane, hosts: [\(name)-1]}]
            """
        }
        return (packs + [profile] + clusters).map { "---\napiVersion: corbel.dev/v1alpha1\n\($0)\n" }.joined()
    }

    /// A running hub, and the directory of its user.
    private struct Session {
        let directory: String
        let client: KubeClient
        let registry: RegistryClient

        static func run(in directory: String, _ body: @escaping @Sendable (Session) async throws -> Void) async throws {
            let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
            try await ServeProcess.run(in: "\(directory)/hub", shell: "PATH='\(path)'") { hub in
                defer { hub.send(SIGKILL) }
                let registry = RegistryClient(url: hub.url, http: try await hub.httpClient())
                try await body(Session(directory: directory, client: try await hub.client(), registry: registry))
            }
        }

        /// Plans and applies the manifests. Returns the revision of the cluster east, which must be the planned one.
        func apply(greeting: String) async throws -> ClusterRevision {
            let files = LinuxFiles()
            let archive = try await files.read("\(directory)/till.tgz", limit: 1 << 20)
            let chart = try await registry.writeBlob(archive, as: .helmChart, in: .content(of: "default"))
            let text = ChartTests.manifests(chart, greeting: greeting)
            try await files.writeDurably("\(directory)/all.yaml", Array(text.utf8), mode: 0o600)
            let options = ["--kubeconfig", "hub/admin.kubeconfig", "-f", "all.yaml"]
            let plan = try await Corbel.run(["plan", "east", "-o", "json"] + options, in: directory)
            let planned = try? JSONValue(parsing: plan.output)
            let digest = try #require(planned?["clusters"]?.arrayValue?.first?["digest"]?.stringValue, "\(plan.errors)")
            let apply = try await Corbel.run(["apply", "--no-wait"] + options, in: directory)
            try #require(apply.termination == .exited(0), "\(apply.errors)")
            return try await eventually("the planned revision") {
                try await client.list(ClusterRevision.self, namespace: "default").first { $0.digest == digest }
            }
        }

        func passwords(of cluster: String) async throws -> [String] {
            let name = ObjectName.layerSecret("till", of: cluster)
            let secret = try await eventually("the Secret \(name)") {
                try await client.find(Secret.self, namespace: "default", name: name)
            }
            return secret.encodedData.values.map { String(decoding: Base64.decode($0) ?? [], as: UTF8.self) }.sorted()
        }
    }

    @Test("Values reach a large chart, and its password is in no blob, stays the same, and differs between clusters")
    func rendersChart() async throws {
        try await ScratchDirectory.with { directory in
            let files = LinuxFiles()
            try await files.makeDirectory("\(directory)/till/templates", mode: 0o700)
            let metadata = "apiVersion: v2\nname: till\nversion: 1.0.0\n"
            for (path, text) in [("Chart.yaml", metadata), ("templates/all.yaml", Self.template)] {
                try await files.writeDurably("\(directory)/till/\(path)", Array(text.utf8), mode: 0o600)
            }
            let archive = try await Helm.installed.package(directory: "\(directory)/till")
            try await files.writeDurably("\(directory)/till.tgz", archive, mode: 0o600)
            try await Session.run(in: directory) { hub in
                _ = try await hub.apply(greeting: "hello")
                let (east, west) = (try await hub.passwords(of: "east"), try await hub.passwords(of: "west"))
                #expect(east.count == 1 && west.count == 1 && east != west)
                try await files.writeDurably("\(directory)/password", Array(east.joined().utf8), mode: 0o600)
            }
            try await Session.run(in: directory) { hub in
                let password = String(
                    decoding: try await files.read("\(directory)/password", limit: 100), as: UTF8.self)
                #expect(try await hub.apply(greeting: "hello").sequence == 1)
                let revision = try await hub.apply(greeting: "welcome")
                #expect(revision.sequence == 2)
                #expect(try await hub.passwords(of: "east") == [password])
                let embedded = try await LayerContentCache(source: hub.registry).embedded(revision)
                let screen = embedded.layers.flatMap(\.manifests).first { $0.name == "screen" }
                #expect(screen?.json["data", "greeting"]?.stringValue == "welcome")
                let text = embedded.json.encodedText
                #expect(text.utf8.count > 2_000_000 && revision.json.encoded.count < 20_000)
                let isShown = text.contains(password) || text.contains(Base64.encode(Array(password.utf8)))
                #expect(!isShown)
            }
        }
    }
}
