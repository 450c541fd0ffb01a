import CorbelAPI
import Profiles
import Revisions
import Testing
import YAML

extension StackFixture {
    /// Returns a stack whose pack `web` has the chart `till`, with the objects that a function returns as YAML.
    static func chart(values: String = "{}", _ objects: @escaping @Sendable (ChartRequest) -> String) -> StackFixture {
        StackFixture().with {
            let archive = BlobReference(digest: "sha256:" + String(repeating: "2", count: 64), size: 1).json
            $0.webSpec = ["charts": [["name": "till", "archive": archive, "valueKeys": ["replicas", "password"]]]]
            $0.webPack = "pack: {namespace: shop}\ncharts: {till: {replicas: 1}}"
            ($0.addOnValues, $0.manifest) = (values, "")
            $0.respond = { request in
                guard case .chart(let chart) = request else { return .failure("unexpected") }
                let text = objects(chart)
                guard !text.hasPrefix("Error"), let list = try? JSONValue(yaml: "[\(text)]") else {
                    return .failure(text)
                }
                return .objects((list.arrayValue ?? []).map { Unstructured(json: $0) })
            }
        }
    }

    /// The requests that the resolution makes first.
    var chartRequests: [ChartRequest] {
        guard case .pending(let requests) = ProfileResolver().resolve(input) else { return [] }
        return requests.compactMap { request in
            guard case .chart(let chart) = request else { return nil }
            return chart
        }
    }

    /// Returns an object in YAML's flow style.
    static func object(_ apiVersion: String, _ kind: String, _ name: String, _ fields: String = "") -> String {
        "{apiVersion: \(apiVersion), kind: \(kind), metadata: {name: \(name)}, \(fields)}"
    }
}

@Suite("Layers with charts")
struct ChartTests {
    private static let definition = StackFixture.object(
        "apiextensions.k8s.io/v1", "CustomResourceDefinition", "pools.a.example",
        "spec: {group: a.example, scope: Cluster, names: {kind: Pool}, versions: [{name: v1}]}")

    @Test("A chart gets the values of pack, preset, profile and cluster, with macros expanded and nulls kept")
    func requestsChart() throws {
        let values = "charts: {till: {a: '{{ .corbel.system.cluster.name }}', b: 1, gone: null, t: '{{ .Values.a }}'}}"
        let fixture = StackFixture.chart(values: values) { _ in "" }.with {
            $0.webSpec["presets"] = [
                ["name": "p", "remove": ["charts.till.replicas"], "add": "charts: {till: {c: 3}}"]
            ]
            $0.addOn = $0.addOn.replacing("type: addon", with: "type: addon\n    presets: [p]")
            let overrides: JSONValue = [["name": "web", "values": "charts: {till: {b: 2}}"]]
            $0.cluster["spec", "profiles"] = [
                ["name": "infra", "version": "1.0.0"], ["name": "services", "version": "2.0.0", "layers": overrides],
            ]
        }
        #expect(fixture.chartRequests.map(\.run) == ["", "check"], "\(fixture.problems)")
        let request = try #require(fixture.chartRequests.first)
        #expect(request.values == ["a": "berlin", "b": 2, "c": 3, "gone": .null, "t": "{{ .Values.a }}"])
        #expect([request.releaseName, request.namespace, request.kubernetesVersion] == ["web-till", "shop", "1.33.6"])
        #expect(request.apiVersions.contains("policy/v1/PodDisruptionBudget"))
        #expect(!request.apiVersions.contains("resource.k8s.io/v1"))
    }

    @Test("The fields of an object that are null are dropped")
    func dropsNullFields() {
        let pool = StackFixture.object("a.example/v1", "Pool", "a", "spec: {b: null, c: 1}")
        let fixture = StackFixture.chart { _ in pool }
        #expect(fixture.revision?.layers.last?.manifests.first?.spec == ["c": 1], "\(fixture.problems)")
    }

    @Test("A chart sees the kinds that earlier layers define")
    func passesDefinedKinds() {
        let fixture = StackFixture.chart { _ in "" }.with {
            let manifests = "\n    manifests: [{name: a, content: '\(Self.definition)'}]"
            $0.infra = $0.infra.replacing("type: csi", with: "type: csi" + manifests)
        }
        #expect(fixture.chartRequests.first?.apiVersions.contains("a.example/v1/Pool") == true)
    }

    @Test("Objects get their namespace, which is created once, and their images are listed")
    func placesObjects() throws {
        let pod = "spec: {template: {spec: {containers: [{image: nginx}], initContainers: [{image: 'quay.io/a/b:1'}]}}}"
        let objects = [
            Self.definition, StackFixture.object("a.example/v1", "Pool", "p", "spec: {image: 'r.example/c:2'}"),
            StackFixture.object("batch/v1", "Job", "j", pod), StackFixture.object("batch/v1", "Job", "j", pod),
            "{apiVersion: batch/v1, kind: Job, metadata: {name: j, annotations: {helm.sh/hook: pre-install}}}",
            StackFixture.object("v1", "Namespace", "shop"),
        ]
        let values = "pack: {namespaceLabels: {shop: 'a=b,c=d'}, additionalNamespaces: [more, default]}"
        let fixture = StackFixture.chart(values: values) { _ in objects.joined(separator: ", ") }
        let layer = try #require(fixture.revision?.layers.last, "\(fixture.problems)")
        #expect(
            layer.manifests.dropFirst().map(\.key.description) == [
                "Pool.a.example p", "Job.batch shop/j", "Job.batch shop/j", "Namespace shop", "Namespace more",
            ])
        #expect(layer.manifests.first { $0.name == "shop" }?.labels == ["a": "b", "c": "d"])
        #expect(layer.images == ["docker.io/library/nginx:latest", "quay.io/a/b:1", "r.example/c:2"])
    }

    @Test(
        "A chart that cannot be used is a problem",
        arguments: [
            ("Error: no", "chart till: Error: no"),
            (StackFixture.object("v1", "X", "x", "a: '{{ .spectro.var.a }}'"), "the chart itself contains a macro"),
            (StackFixture.object("v1", "X", "x", "port: RUN"), "X shop/x: port differs in each run"),
        ])
    func rejectsChart(objects: String, message: String) {
        let problems = StackFixture.chart { objects.replacing("RUN", with: String($0.run.count)) }.problems
        #expect(problems.count == 1 && problems.allSatisfy { $0.contains(message) }, "\(problems)")
    }

    @Test("A random name becomes one that changes only with the chart's input")
    func stabilizesNames() throws {
        func name(_ random: String, values: String = "{}") -> String? {
            StackFixture.chart(values: values) { StackFixture.object("batch/v1", "Job", "migrate-\(random)\($0.run)") }
                .revision?.layers.last?.manifests.first?.name
        }
        #expect(try #require(name("a")).hasPrefix("migrate-"))
        #expect(name("a") == name("b"))
        #expect(name("a") != name("a", values: "charts: {till: {replicas: 2}}"))
    }

    @Test(
        "A value that nothing reads is warned about, unless it is the pack's own",
        arguments: [
            ("charts: {till: {replica: 2}}", "charts.till.replica", "charts.till.replicas"),
            ("charts: {til: {replicas: 2}}", "charts.til", "charts.till"),
            ("replicas: 2", "replicas", "charts.till.replicas"),
            ("pack: {namespaec: a}", "pack.namespaec", "pack.namespace"),
        ])
    func warnsAboutUnreadValues(values: String, path: String, nearest: String) {
        let read = "\nown: 1\nx: '{{ .corbel.pack.web.x2 }}'\nx2: 1"
        let fixture = StackFixture.chart(values: values + read) { _ in "" }
            .with { $0.webPack += "\nown: 1\nx: '{{ .corbel.pack.web.x2 }}'" }
        #expect(
            fixture.resolved?.warnings.map(\.message).filter { $0.hasPrefix("layer web") } == [
                "layer web: nothing reads the value \(path), so it has no effect; the nearest valid name is \(nearest)"
            ])
    }

    @Test(
        "A chart that may read any value is checked for similar names, and a pack without keys says so",
        arguments: [
            (". cache.autoMount", "cache: {automount: 1}", 1), (". MTU", "mtu: 1", 1), (". MTU", "other: 1", 0),
            (". ipv4Range minSize", "ipv6Range: 1, maxSize: 1", 0), ("", "a: 1", 1), ("", "", 0),
        ])
    func checksOpenCharts(keys: String, values: String, count: Int) throws {
        var fixture = StackFixture.chart(values: "charts: {till: {replicas: 1, \(values)}}") { _ in "" }
        var chart = try #require(fixture.webSpec["charts"]?.arrayValue?.first)
        chart["valueKeys"] = JSONValue(keys.split(separator: " ").map { String($0) })
        fixture.webSpec["charts"] = [chart]
        #expect(fixture.resolved?.warnings.count { $0.message.contains("charts.till") } == count)
    }

    @Test("An object of a manifest gets a name from its generateName")
    func completesNames() {
        let fixture = StackFixture().with { $0.manifest = "{apiVersion: v1, kind: X, metadata: {generateName: a-}}" }
        #expect(fixture.revision?.layers.last?.manifests.first?.name.hasPrefix("a-") == true, "\(fixture.problems)")
    }

    @Test("An image in place of the map that should name it is warned about", arguments: ["a:1", "[a]"])
    func warnsAboutMissingMap(agent: String) {
        let system = "{uri: 'registry.example/ubuntu:1\(StackFixture.pin)'}"
        let fixture = StackFixture().with { $0.osValues = "options:\n  system: \(system)\n  agent: \(agent)" }
        let warnings = fixture.resolved?.warnings ?? []
        #expect(warnings.count { $0.message.hasSuffix("a map; set options.agent.uri instead") } == 1, "\(warnings)")
    }

    @Test("The values of a chart are warned about in a layer without a chart")
    func warnsAboutValuesWithoutChart() {
        let warnings = StackFixture().with { $0.addOnValues += "\ncharts: {web: {size: 4}}" }.resolved?.warnings ?? []
        #expect(warnings.count { $0.message.hasSuffix("no effect: the layer has no chart") } == 1, "\(warnings)")
    }

    @Test("Manifests in blobs and the digest of an OS image are requested")
    func requestsContent() throws {
        let fixture = StackFixture().with {
            let blob = BlobReference(digest: "sha256:" + String(repeating: "2", count: 64), size: 1)
            $0.webSpec = ["manifests": [["name": "big", "blob": blob.json]]]
            $0.osValues =
                "options: {system.uri: '{{ .spectro.pack.edge-native-byoi.options.system.r }}/a:1', system.r: r}"
            $0.respond = { request in
                request == .systemImageDigest(reference: "r/a:1")
                    ? .text(String(StackFixture.pin.dropFirst()))
                    : .text(StackFixture.object("v1", "ConfigMap", "'{{ .corbel.system.cluster.name }}'"))
            }
        }
        let revision = try #require(fixture.revision, "\(fixture.problems)")
        #expect(revision.osImage == "r/a:1" + StackFixture.pin)
        #expect(revision.osValues["options", "system", "uri"] == .string(revision.osImage))
        #expect(revision.layers.last?.manifests.map(\.name) == ["berlin", "extra"])
    }
}
