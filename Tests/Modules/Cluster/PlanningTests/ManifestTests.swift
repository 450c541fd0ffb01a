import CorbelAPI
import Reports
import Testing

@testable import Planning

@Suite("Manifests")
struct ManifestTests {
    @Test("A pack takes Helm's output with generated names, and hooks that share a name")
    func acceptsHooks() throws {
        let hook = "name: a, annotations: {helm.sh/hook: pre-install}"
        let text = ["generateName: a-", "generateName: a-", "name: a", hook]
            .map { "---\n{apiVersion: v1, kind: ConfigMap, metadata: {\($0)}}\n" }.joined()
        #expect(try Manifest.objectsOfPack(Manifest.parse(text + "---\n{}", file: "x", isStrict: false)).count == 4)
    }

    @Test("Each object has its line and position, and lists are expanded")
    func recordsLocations() throws {
        let text = """
            # a comment
            apiVersion: v1
            kind: Namespace
            metadata: {name: north}
            ---
            ---
            apiVersion: v1
            kind: List
            items:
            - {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
            - {apiVersion: v1, kind: ConfigMap, metadata: {name: b}}
            """
        let manifests = try Manifest.parse(text, file: "x.yaml")
        #expect(
            manifests.map(\.location) == [
                "x.yaml:2 (object 1, Namespace north)", "x.yaml:7 (object 2, ConfigMap a)",
                "x.yaml:7 (object 3, ConfigMap b)",
            ])
    }

    @Test(
        "Whatever kubectl reads is read",
        arguments: [
            ("x.yaml", "Pulled: registry.example/a:1\nDigest: sha256:00\n---\nMAP\n---\nMAP", 2),
            ("x.json", "MAP\n\tMAP\n", 2), ("standard input", "MAP MAP", 2), ("x.json", "---\nMAP", 1),
            ("x.yaml", "kind: List\nitems: [{kind: List, items: [MAP]}, MAP]", 2),
            ("x.yaml", "apiVersion: v1\nkind: ConfigMapList\nitems: [{metadata: {name: a}}]", 1),
            ("x.yaml", "kind: List\nitems:\n---\n# nothing\n", 0),
        ])
    func readsLikeKubectl(file: String, text: String, count: Int) throws {
        let map = #"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"b": "}\"\\"}}"#
        let objects = try Manifest.parse(text.replacing("MAP", with: map), file: file).map(\.object)
        #expect(objects.map { "\($0.apiVersion) \($0.kind)" } == Array(repeating: "v1 ConfigMap", count: count))
    }

    @Test(
        "An error names the file, the line and the object",
        arguments: [
            ("x.yaml", "a: [1\nb: 2\n", "x.yaml:2:"),
            ("x.yaml", "a: 1\na: 2\n", "duplicate field \"a\""),
            ("x.json", "{\"a\": 1,\n \"a\": 2}", "x.json:"),
            ("x.json", "{\"kind\": \"Pod\"", "x.json:1:"),
            ("x.yaml", "- 1\n", "x.yaml:1 (object 1): must be an object, not array"),
            ("x.yaml", "kind: Pod\n", "x.yaml:1 (object 1, Pod): apiVersion: is required"),
            ("x.yaml", "apiVersion: v1\nmetadata: {name: a}\n", "(object 1, a): kind: is required"),
            ("x.yaml", "apiVersion: v1\nkind: Pod\n", "(object 1, Pod): metadata.name: is required"),
        ])
    func errorsIncludeLocation(file: String, text: String, expected: String) throws {
        let failure = #expect(throws: UserFacingError.self) { try Manifest.parse(text, file: file) }
        #expect(failure?.message.contains(expected) == true, "\(failure?.message ?? "")")
        #expect(failure?.hint.isEmpty == false)
    }

    @Test("The error for an unquoted template suggests quoting it")
    func explainsUnquotedTemplate() {
        let text = "kind: Ingress\nhost: {{ .corbel.var.domain }}\n"
        let failure = #expect(throws: UserFacingError.self) { try Manifest.parse(text, file: "x.yaml") }
        #expect(failure?.message.hasPrefix("x.yaml:2:") == true, "\(failure?.message ?? "")")
        #expect(failure?.hint.contains("quote macros") == true)
    }
}
