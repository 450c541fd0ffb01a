import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import ResourceClient
import TestSupport
import Testing
import YAML

@testable import CLI

@Suite("corbel pack and corbel import")
struct PackCommandTests {
    private static let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"

    private func printed(_ input: String, name: String = "shop") async throws -> CommandLineRun {
        let words = ["pack", "push", "-", "--print", "--name", name, "--pack-version", "1.4.0"]
        return try await CommandLineRun(words + ["--target-namespace", "shop"], in: "/", input: input)
    }

    /// Returns the objects in a printed pack.
    private func objects(in run: CommandLineRun) throws -> [Unstructured] {
        let pack = Pack(json: try JSONValue(yaml: run.results))
        return try pack.manifests.flatMap { try YAMLDocument.stream(parsing: $0.content) }
            .map { Unstructured(json: $0.value) }
    }

    private func write(_ contents: [String: String], in directory: String) async throws {
        for (path, text) in contents {
            let parent = path.split(separator: "/").dropLast().joined(separator: "/")
            try await LinuxFiles().makeDirectory("\(directory)/\(parent)", mode: 0o700)
            try await LinuxFiles().writeDurably("\(directory)/\(path)", Array(text.utf8), mode: 0o600)
        }
    }

    @Test("A pack of rendered manifests has all objects but tests, and macros that a Secret has encoded")
    func packsManifests() async throws {
        let run = try await printed("\u{FEFF}" + ChartOutput.text(version: "1.4.0"))
        try #require(run.code == 0, "\(run)")
        let objects = try objects(in: run)
        #expect(
            objects.map(\.name) == [
                "shop-database", "shop-tls", "menus.shop.example", "shop", "shop", "shop", "shop", "shop-metrics",
                "lunch", "shop-migrate", "shop-cleanup",
            ])
        let rules = objects.first { $0.kind == "ConfigMap" }?.json["data", "rules.yaml"]?.stringValue
        #expect(rules?.contains("{{ $labels.pod }} is down") == true, "other templates stay as they are")
        #expect(objects.first?.json["stringData", "password"] == "{{ .corbel.var.password }}")
        #expect(objects.first?.json["data", "password"] == nil)
        #expect(Pack(json: try JSONValue(yaml: run.results)).values == "pack:\n  namespace: shop\n")
        for warning in ["tests of a Helm chart: Job shop-test\n", "variables for their values: Secret shop-tls\n"] {
            #expect(run.progress.contains(warning), "\(warning) in \(run.progress)")
        }
    }

    @Test(
        "Invalid names, and invalid and duplicate objects are rejected",
        arguments: [
            ("a", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a, labels: {version: 1.10}}}", "metadata.labels"),
            ("a", "{apiVersion: v1, kind: ConfigMap, metadata: {name: A_}}", "(object 1, ConfigMap A_): metadata.name"),
            ("a", "\(map)\n---\n\(map)", "(object 2, ConfigMap a): the same object as standard input:1 (object 1,"),
            ("Shop", map, "error: spec.name: "),
        ])
    func rejectsInvalidInput(name: String, input: String, message: String) async throws {
        let run = try await printed(input, name: name)
        #expect(run.code == 1 && run.results.isEmpty && run.progress.contains(message), "\(run)")
        #expect(run.progress.contains("\nhint: "), "\(run)")
    }

    @Test("A kustomization is built for a pack, and refused by apply")
    func buildsKustomization() async throws {
        try await ScratchDirectory.with { directory in
            let contents = ["app/kustomization.yaml": "{namePrefix: x-, resources: [a.yaml]}", "app/a.yaml": Self.map]
            try await write(contents, in: directory)
            let run = try await CommandLineRun(
                ["pack", "push", "app", "--print", "--name", "app", "--pack-version", "1"], in: directory,
                environment: CommandContext.process.environment)
            #expect(try objects(in: run).map(\.name) == ["x-a"], "\(run)")
            let applied = try await CommandLineRun(["apply", "-f", "app"], in: directory)
            #expect(applied.code == 1 && applied.progress.contains("`kubectl kustomize app`"), "\(applied)")
        }
    }

    @Test("The same chart always gives the same pack, and other content replaces it only by force")
    func pushesChart() async throws {
        try await TestHub.run { hub in
            let metadata = "{apiVersion: v2, name: web, version: 1.0.0+a}"
            try await write(["web/Chart.yaml": metadata, "web/templates/a.yaml": Self.map], in: hub.directory)
            let first = try await hub.corbel("pack", "push", "web", "-o", "json")
            try #require(first.code == 0, "\(first)")
            _ = try await SubprocessRunner().run(
                Command("touch", ["--date=2001-02-03", "\(hub.directory)/web/templates/a.yaml"]))
            let again = try await hub.corbel("pack", "push", "web", "-o", "json").json
            #expect(try again["action"] == "unchanged" && again["digest"] == first.json["digest"])

            try await write(["web/values.yaml": "replicas: 2"], in: hub.directory)
            let refused = try await hub.corbel("pack", "push", "web")
            #expect(refused.code == 1 && refused.progress.contains("exists with other content"), "\(refused)")
            #expect(try await hub.corbel("pack", "push", "web", "--force").results.hasSuffix(" configured\n"))
            let pack = try await hub.client.list(Pack.self, namespace: "default").first
            #expect(pack?.charts.first?.valueKeys == ["global", "replicas"])
            let listed = try await hub.corbel("pack", "list", "-o", "json").json
            #expect(listed["packs"] == [["name": "web", "version": "1.0.0+a", "layer": "addon", "stored": true]])

            let key = try #require(pack?.key)
            let held: JSONValue = ["metadata": ["finalizers": ["example.com/test"]]]
            _ = try await hub.client.patch(key, .merge, held, subresource: nil, .init(fieldManager: "test"))
            let deleted = try await hub.corbel("delete", "pack", key.name, "--yes", "--no-wait")
            let late = try await hub.corbel("pack", "push", "web")
            #expect(late.code == 1 && late.progress.contains("is being deleted"), "\(deleted) \(late)")
            #expect(try await hub.corbel("pack", "list").results.contains("Deleting"))
        }
    }

    @Test(
        "A missing source and an invalid namespace are rejected",
        arguments: [
            (["nope"], "nope: no such file"), (["-", "--target-namespace=Bad_NS"], "\"Bad_NS\" is invalid"),
            (["-", "--target-namespace=a.b"], "\"a.b\" is invalid"),
        ])
    func rejectsArguments(words: [String], message: String) async throws {
        let run = try await CommandLineRun(["pack", "push"] + words, in: "/", input: Self.map)
        #expect(run.code != 0 && run.progress.contains(message), "\(run)")
    }

    @Test("Large manifests become a blob, and the hub accepts a Pack only with its content")
    func admitsPackWithItsBlobs() async throws {
        try await TestHub.run { hub in
            let text = String(repeating: "a", count: 300_000)
            let input = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {a: \(text)}"
            let run = try await hub.corbel(
                "pack", "push", "-", "--print", "--name", "a", "--pack-version", "1", input: input)
            let pack = Pack(json: try JSONValue(yaml: run.results))
            let blob = try #require(pack.blobs.first, "\(run)")
            let missing = BlobReference(digest: "sha256:" + String(repeating: "0", count: 64), size: 1)
            let refusals: [(JSONValue, String)] = [
                (["name": "a", "blob": missing.json], "no such blob"), (["name": "a"], "either content or blob"),
                (["name": "a", "blob": blob.json, "content": ""], "either content or blob"),
            ]
            for (manifest, message) in refusals {
                var changed = pack
                changed.manifests = [ManifestText(json: manifest)]
                let refused = try await hub.corbel("apply", "-f", "-", input: changed.json.yamlText)
                #expect(refused.code == 1 && refused.progress.contains(message), "\(refused)")
            }
            #expect(try await hub.corbel("apply", "-f", "-", input: run.results).code == 0)
        }
    }

    @Test("An imported profile is accepted by the hub")
    func importsProfile() async throws {
        let export = """
            {"metadata": {"name": "Shop Apps"}, "spec": {"version": "2.0.0", "template": {"type": "add-on", "packs": [
              {"name": "web", "type": "spectro", "layer": "addon", "version": "1.0.0", "values": "# mine\\n"}]},
              "variables": [{"name": "replicas", "format": "number", "defaultValue": "2", "options": null}]}}
            """
        try await TestHub.run { hub in
            let run = try await hub.corbel("import", "-", "--apply", input: export)
            #expect(run.code == 0 && run.progress.contains("needs the pack web 1.0.0"), "\(run)")
            let profile = try await hub.client.find(ClusterProfile.self, namespace: "default", name: "shop-apps-2.0.0")
            #expect(profile?.layers.first?.values == "# mine\n")
        }
    }
}
