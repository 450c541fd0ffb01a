import CorbelAPI
import EffectsLinux
import TestSupport
import Testing
import YAML

@testable import CLI

@Suite("corbel pack")
struct PackCommandTests {
    private func pack(_ input: String, _ options: String...) async throws -> CommandLineRun {
        try await CommandLineRun(["pack", "shop", "1.4.0", "-f", "-"] + options, in: "/", input: input)
    }

    /// Returns the objects in a printed pack.
    private func objects(in run: CommandLineRun) throws -> [Unstructured] {
        let pack = Pack(json: try JSONValue(yaml: run.results))
        return try pack.manifests.flatMap { try YAMLDocument.stream(parsing: $0.content) }
            .map { Unstructured(json: $0.value) }
    }

    @Test("A pack contains what a chart installs, in the namespace of the release")
    func packsRenderedChart() async throws {
        let run = try await pack(
            ChartOutput.text(version: "1.4.0"), "--target-namespace", "shop", "--create-namespace")
        try #require(run.code == 0, "\(run)")
        let objects = try objects(in: run)
        #expect(
            objects.map(\.key.description) == [
                "Namespace shop", "CustomResourceDefinition.apiextensions.k8s.io menus.shop.example",
                "Secret shop/shop-database", "Secret shop/shop-tls", "ConfigMap shop/shop",
                "ClusterRole.rbac.authorization.k8s.io shop", "Deployment.apps shop/shop", "Service shop/shop",
                "Service shop/shop-metrics", "Menu.shop.example shop/lunch", "Job.batch shop/shop-migrate",
            ])
        let rules = objects.first { $0.kind == "ConfigMap" }?.json["data", "rules.yaml"]?.stringValue
        #expect(rules?.contains("{{ $labels.pod }} is down") == true, "other templates stay as they are")
        #expect(!run.results.contains("What the shop offers"), "descriptions in definitions are left out")
        let spec = Pack(json: try JSONValue(yaml: run.results)).spec
        #expect(spec["layer"] == "addon")
        #expect(
            spec["images"] == [
                "registry.example/busybox:1.37", "registry.example/kitchen:2.0", "registry.example/shop:1.4.0",
            ])
    }

    @Test("Cluster-scoped objects get no namespace, and neither do those whose kind the manifests define as such")
    func clusterScopedObjectsGetNoNamespace() async throws {
        let input = """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: issuers.certs.example}
            spec: {group: certs.example, names: {kind: Issuer, plural: issuers}, scope: Cluster, versions: []}
            ---
            {apiVersion: certs.example/v1, kind: Issuer, metadata: {name: acme}}
            ---
            {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: fast, namespace: shop}}
            ---
            {apiVersion: queues.example/v1, kind: Namespace, metadata: {name: orders}}
            """
        let run = try await pack(input, "--target-namespace", "shop")
        #expect(
            try objects(in: run).map(\.key.description) == [
                "CustomResourceDefinition.apiextensions.k8s.io issuers.certs.example", "Issuer.certs.example acme",
                "StorageClass.storage.k8s.io fast", "Namespace.queues.example shop/orders",
            ], "\(run)")
    }

    @Test("A macro in a Secret is found, although the chart has encoded it")
    func decodesMacrosInSecrets() async throws {
        let run = try await pack(ChartOutput.text(version: "1.4.0"))
        let secret = try objects(in: run).first { $0.name == "shop-database" }
        #expect(secret?.json["stringData", "password"] == "{{ .corbel.var.password }}", "\(run)")
        #expect(secret?.json["data", "password"] == nil)
    }

    @Test("The command warns about differences from Helm")
    func warnsAboutDifferencesFromHelm() async throws {
        let run = try await pack(ChartOutput.text(version: "1.4.0"), "--target-namespace", "shop")
        for warning in [
            "do not run on install: Job shop-test (test), Job shop-cleanup (pre-delete)\n",
            "not before or after them: Job shop-migrate (pre-install,pre-upgrade)\n",
            "use sensitive variables for their values: Secret shop-tls\n", "pass --create-namespace: Namespace shop\n",
        ] {
            #expect(run.progress.contains(warning), "\(warning) in \(run.progress)")
        }
    }

    @Test(
        "Invalid and duplicate objects are rejected",
        arguments: [
            (["{apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {version: 1.10}}}"], "metadata.labels"),
            (["{apiVersion: v1, kind: ConfigMap, metadata: {name: A_}}"], "(object 1, ConfigMap A_): metadata.name"),
            (
                Array(repeating: "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}", count: 2),
                "(object 2, ConfigMap a): the same object as standard input:1 (object 1, ConfigMap a)"
            ),
        ])
    func rejectsInvalidObjects(documents: [String], message: String) async throws {
        let run = try await pack(documents.joined(separator: "\n---\n"))
        #expect(run.code == 1 && run.results.isEmpty && run.progress.contains(message), "\(run)")
        #expect(run.progress.contains("\nhint: "), "\(run)")
    }

    @Test("The name of the pack is checked too")
    func rejectsInvalidPackName() async throws {
        let object = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
        let run = try await CommandLineRun(["pack", "Shop", "1.4.0", "-f", "-"], in: "/", input: object)
        #expect(run.code == 1 && run.progress.contains("error: spec.name: "), "\(run)")
    }

    @Test("CRD descriptions do not count towards the size limit, and long manifests are split")
    func enforcesSizeLimits() async throws {
        let long = String(repeating: "a", count: 4 << 20)
        let definition = ChartOutput.text(version: "1.4.0").replacing("What the shop offers.", with: long)
        #expect(try await pack(definition).code == 0)

        let text = long.prefix(600_000)
        func maps(_ count: Int) -> String {
            (0..<count).map { index in
                "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: map-\(index)}, data: {text: \(text)}}\n"
            }.joined()
        }
        let two = try await pack(maps(2))
        let names = try Pack(json: JSONValue(yaml: two.results)).manifests.map(\.name)
        #expect(names == ["objects", "objects-2"])
        let three = try await pack(maps(3))
        #expect(
            three.code == 1 && three.progress.contains("only 1480000 are allowed\nhint: split it into several packs"))
    }

    @Test(
        "An unrendered directory is rejected, with the command that renders it",
        arguments: [
            ("Chart.yaml", "`helm template NAME app`"), ("kustomization.yaml", "`kubectl kustomize app`"),
        ])
    func rejectsUnrenderedDirectory(file: String, command: String) async throws {
        try await ScratchDirectory.with { directory in
            try await LinuxFiles().makeDirectory("\(directory)/app", mode: 0o700)
            try await LinuxFiles().writeDurably("\(directory)/app/\(file)", [], mode: 0o600)
            let run = try await CommandLineRun(["pack", "app", "1.0.0", "-f", "app"], in: directory)
            #expect(run.code == 1 && run.progress.contains(command), "\(run)")
        }
    }
}
