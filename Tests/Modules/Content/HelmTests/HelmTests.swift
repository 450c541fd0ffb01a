import CorbelAPI
import Effects
import EffectsLinux
import Helm
import TestSupport
import Testing
import Workers

@Suite("The real Helm") struct HelmTests {
    private let helm = Helm.installed
    private let release = Helm.Release(
        name: "shop", namespace: "tills", kubernetesVersion: "1.33.4", apiVersions: ["example.com/v1"],
        values: ["greeting": "grüß: \"dich\"\n/"])

    private static func object(_ name: String, _ rest: String = "") -> String {
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: \(name)\n\(rest)\n"
    }

    private func chart(_ contents: [String: String]) async throws -> [UInt8] {
        try await ScratchDirectory.with { directory in
            let files = LinuxFiles()
            let all = contents.merging(["Chart.yaml": "apiVersion: v2\nname: till\nversion: 1.2.0\n"]) { $1 }
            for (path, text) in all {
                let parent = ([Substring(directory)] + path.split(separator: "/").dropLast()).joined(separator: "/")
                try await files.makeDirectory(parent, mode: 0o700)
                try await files.appendLazily("\(directory)/\(path)", Array(text.utf8), mode: 0o600)
            }
            return try await helm.package(directory: directory)
        }
    }

    @Test("A chart gets its release and values, and its output is read as Kubernetes would")
    func rendersValues() async throws {
        let values = "# The text on the screen.\ngreeting: hello\n"
        let data = """
            data:
              greeting: {{ .Values.greeting | toJson }}
              release: first
              release: {{ .Release.Name }} in {{ .Release.Namespace }}
              cluster: {{ .Capabilities.KubeVersion }} {{ .Capabilities.APIVersions.Has "example.com/v1" }}
            immutable: yes
            """
        let archive = try await chart(["values.yaml": values, "templates/a.yaml": Self.object("a", data)])
        let object = try #require(try await helm.render(release, archive: archive).objects.first)
        #expect(object.json["data", "greeting"] == release.values["greeting"])
        #expect(object.json["data", "release"]?.stringValue == "shop in tills")
        #expect(object.json["data", "cluster"]?.stringValue == "v1.33.4 true")
        #expect(object.json["immutable"]?.boolValue == true)
    }

    @Test("A chart and its subcharts see only the given APIs, their revision, and what lookup is told")
    func tellsAboutCluster() async throws {
        let data = """
            data:
              old: "{{ .Capabilities.APIVersions.Has "policy/v1beta1" }} {{ .Capabilities.KubeVersion.GitVersion }}"
              release: "{{ .Release.IsUpgrade }} {{ .Release.Revision }}"
              {{- /* lookup, in a comment with }} */}}
              found: {{ (lookup "v1" "Secret" .Release.Namespace (print "a" ")")).data.key }}
              piped: {{ "b" | lookup "v1" "Secret" "x" | len | quote }}
              text: {{ print "lookup " `lookup` }}{{ if lookup "v1" "Node" "" "" -}} no {{- end }}
            """
        let archive = try await chart([
            "templates/a.yaml": Self.object("a", data), "charts/part/templates/deep/b.yaml": Self.object("b", data),
            "charts/part/Chart.yaml": "apiVersion: v2\nname: part\nversion: 1.0.0\n",
        ])
        var (release, missed) = (release, [String]())
        release.revision = 3
        release.lookups = ["v1|Secret|tills|a)": ["data": ["key": "value"]]]
        let output = try await helm.render(release, archive: archive, workers: .inProcess) { missed.append($0) }
        let expected: JSONValue = [
            "old": "false v1.33.4", "release": "true 3", "found": "value", "piped": "0", "text": "lookup lookup",
        ]
        #expect(try JSONValue(parsing: output.objects).arrayValue?.map { $0["data"] } == [expected, expected])
        #expect(missed == ["v1|Secret|x|b", "v1|Node||"])
    }

    @Test("crds/ are kept, hooks are included except tests, and lists are replaced by their items")
    func selectsObjects() async throws {
        let item = "{apiVersion: v1, kind: ConfigMap, metadata: {name: item}}"
        let archive = try await chart([
            "crds/a.yaml": Self.object("crd-1") + "---\n# Source: other/templates/b.yaml\n" + Self.object("crd-2"),
            "charts/crds/Chart.yaml": "apiVersion: v2\nname: crds\nversion: 1.0.0\n",
            "charts/crds/crds/a.yaml": Self.object("crd-3"),
            "charts/crds/templates/a.yaml": Self.object("subchart"),
            "templates/crds/a.yaml": Self.object("template"),
            "templates/hook.yaml": Self.object("hook", "  annotations: {helm.sh/hook: 'test,pre-install'}"),
            "templates/test.yaml": Self.object("test", "  annotations: {helm.sh/hook: test}"),
            "templates/list.yaml": "apiVersion: v1\nkind: List\nitems: [\(item)]\n",
            "templates/comment.yaml": "# Nothing is enabled.\n",
        ])
        let objects = try await helm.render(release, archive: archive).objects
        let kept = objects.filter { $0.annotation("helm.sh/resource-policy") == "keep" }.map(\.name).sorted()
        #expect(kept == ["crd-1", "crd-2", "crd-3"])
        #expect(objects.map(\.name).sorted() == kept + ["hook", "item", "subchart", "template"])
    }

    @Test(
        "A chart that is at fault is invalid, with the reason",
        arguments: [
            ("templates/a.yaml", #"{{ required "set a domain" .Values.domain }}"#, "a.yaml:1:3): set a domain"),
            ("templates/a.yaml", "name: value", "till/templates/a.yaml renders a document without"),
            ("crds/a.yaml", "a: [", "till/crds/a.yaml renders invalid YAML"),
            ("values.schema.json", #"{"required": ["domain"]}"#, "missing property 'domain'"),
            (
                "values.schema.json",
                ##"{"$id": "http://a.example", "$ref": "#/$defs/a", "$defs": {"a": {"required": ["port"]}}}"##,
                "missing property 'port'"
            ),
            ("templates/a.yaml", #"{{ repeat 2000000000 "x" }}"#, "needs more than 1024 MiB of memory"),
        ])
    func refuses(path: String, text: String, message: String) async throws {
        let archive = try await chart([path: text])
        let error = await #expect(throws: StatusError.self) { try await helm.render(release, archive: archive) }
        #expect(error?.reason == .invalid)
        #expect(error?.message.contains(message) == true, "\(error?.message ?? "")")
    }

    @Test(
        "A schema that refers to a file or a URL is skipped with a warning, also in a packaged subchart",
        arguments: [
            #"{"$ref": "file://FILE"}"#, #"{"allOf": [{"\u0024dynamicRef": "FILE"}]}"#,
            #"{"$schema": "http://127.0.0.1:1/schema"}"#,
        ])
    func skipsForeignSchemas(schema: String) async throws {
        try await ScratchDirectory.with { directory in
            let file = "\(directory)/private.json"
            try await LinuxFiles().appendLazily(file, Array(#"{"const": "private"}"#.utf8), mode: 0o600)
            var chart = TarArchive(files: ["a/values.schema.json": Array(schema.replacing("FILE", with: file).utf8)])
            chart.files["a/Chart.yaml"] = Array("{apiVersion: v2, name: inner, version: 1.0.0}".utf8)
            chart.files["a/templates/a.yaml"] = Array(Self.object("a-{{ .Chart.Name }}").utf8)
            chart.files["a/charts/inner.tgz"] = try await chart.compressed(by: SubprocessRunner())
            chart.files["a/Chart.yaml"] = Array("{apiVersion: v2, name: outer, version: 1.0.0}".utf8)
            let archive = try await chart.compressed(by: SubprocessRunner())
            let (objects, warnings) = try await helm.render(release, archive: archive)
            #expect(objects.map(\.name).sorted() == ["a-inner", "a-outer"])
            #expect(warnings.count == 2 && warnings.last?.contains("charts/inner.tgz/values.schema.json") == true)
        }
    }

    @Test("A missing Helm is no fault of the chart, and the error says how to install it")
    func missingProgram() async {
        let missing = Helm(commands: SubprocessRunner(), files: LinuxFiles(), random: SystemRandom())
        let error = await #expect(throws: StatusError.self) { try await missing.render(release, archive: []) }
        #expect(error?.reason == .serviceUnavailable)
        #expect(error?.message.contains("install bin/helm") == true)
    }

    @Test(
        "Names and the number of files count towards the limits, also through subcharts",
        arguments: [
            (2 << 20, 10, 1), (600, 600, 1), (10, 10, 10_001),
        ])
    func boundsNames(outer: Int, inner: Int, files: Int) async throws {
        let names = (0..<files).map { ("sub/\(String(repeating: "f", count: inner))\($0)", [UInt8]()) }
        let subchart = try await TarArchive(files: Dictionary(names) { $1 }).compressed(by: SubprocessRunner())
        let name = "till/charts/" + String(repeating: "s", count: outer)
        let archive = try await TarArchive(files: ["\(name)1.tgz": subchart, "\(name)2.tgz": subchart])
            .compressed(by: SubprocessRunner())
        let error = await #expect(throws: StatusError.self) { try await helm.render(release, archive: archive) }
        #expect(error?.reason == .invalid && error?.message.hasPrefix("the archive has") == true)
    }
}

extension Helm {
    fileprivate func render(
        _ release: Release, archive: [UInt8]
    ) async throws -> (objects: [Unstructured], warnings: [String]) {
        let (objects, warnings) = try await render(release, archive: archive, workers: .inProcess)
        return ((try JSONValue(parsing: objects).arrayValue ?? []).map { Unstructured(json: $0) }, warnings)
    }
}
