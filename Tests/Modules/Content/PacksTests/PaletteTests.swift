import CorbelAPI
import Effects
import EffectsLinux
import Helm
import TestSupport
import Testing
import Workers
import YAML

@testable import Packs

@Suite("Palette's formats")
struct PaletteTests {
    private static let pack = [
        "pack.json": """
        {"name": "till", "version": "1.0", "layer": "csi", "charts": ["old-name.tgz"],
         "kubeManifests": ["menu.yaml", "alert_rules.yaml"], "constraints": {
          "resources": [{"type": "cpu", "minLimit": 100}, {"type": "diskSize"}], "dependencies": [
           {"packName": "db", "minVersion": "2.1", "maxVersion": "", "type": "required"},
           {"packName": "till", "type": "upgrade"}]}}
        """,
        "values.yaml": "charts: {old-name: {}}\nmanifests: {menu: {dish: soup}}",
        "menu.yaml": """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: menu}
        data: {dish: {{ .Values.dish | upper }}, site: '{{ .spectro.system.cluster.name }}'}
        """,
        "alert_rules.yaml": "data: {summary: '{{ $labels.pod }}'}",
        "presets.yaml": "presets: [{name: small, group: size, remove: [a.b], add: 'c: 1'}]",
    ]

    private func draft(of contents: [String: String]) async throws -> PackDraft {
        try await ScratchDirectory.with { directory in
            let files = LinuxFiles()
            try await files.writeDurably("\(directory)/old-name.tgz", await SampleChart.package("web"), mode: 0o600)
            for (path, text) in contents {
                try await files.writeDurably("\(directory)/\(path)", Array(text.utf8), mode: 0o600)
            }
            return try await PalettePack(directory: directory, files: files, commands: SubprocessRunner()).draft()
        }
    }

    @Test("A pack keeps its charts, presets and dependencies, and Helm renders its templates with their macros")
    func convertsPack() async throws {
        let draft = try await draft(of: Self.pack)
        let pack = draft.pack
        #expect(
            pack.layer == .csi
                && pack.charts.map { "\($0.section).\($0.name)" } == ["charts.old-name", "manifests.menu"])
        #expect(pack.manifests.map(\.name) == ["alert-rules"])
        #expect(pack.presets.map(\.json) == [["name": "small", "group": "size", "remove": ["a.b"], "add": "c: 1"]])
        #expect(
            pack.dependencies.map(\.json) == [
                ["pack": "db", "type": "Required", "minVersion": "2.1"], ["pack": "till", "type": "UpgradesFrom"],
            ])
        #expect(pack.resources?.json == ["millicores": 100])
        #expect(draft.warnings.count == 1, "\(draft.warnings)")

        let values = try JSONValue(yaml: pack.values.replacingMacros { _ in "north" })["manifests", "menu"] ?? [:]
        let release = Helm.Release(name: "a", namespace: "a", kubernetesVersion: "1.33.0", values: values)
        let (objects, _) = try await Helm.installed.render(
            release, archive: try #require(draft.blobs.last).bytes, workers: .inProcess)
        #expect(try JSONValue(parsing: objects).arrayValue?.first?["data"] == ["dish": "SOUP", "site": "north"])
    }

    @Test("A pack cannot name files outside its directory")
    func staysInDirectory() async {
        let json = #"{"name": "a", "version": "1", "layer": "addon", "kubeManifests": ["../../etc/passwd"]}"#
        let error = await #expect(throws: StatusError.self) { try await draft(of: ["pack.json": json]) }
        #expect(error?.message.contains("within the pack's directory") == true)
    }

    @Test(
        "A rule becomes a JSON schema",
        arguments: [
            (#"{{ required }}"#, #"{properties: {a: {pattern: .}}, required: [a]}"#),
            (#"{{ readonly | hints "Is required" }}"#, #"{properties: {a: {const: 7, description: Is required}}}"#),
            (#"{{ format "${list:[x, 1]}" }}"#, #"{properties: {a: {enum: [x, '1', 1, '']}}}"#),
            (#"{{ format "${string:/a|b/}.${string}" }}"#, #"{properties: {a: {pattern: '^((a|b)\.(.*))?$'}}}"#),
            (
                #"{{ required | format "${number:[1-5]}" }}"#,
                #"{properties: {a: {pattern: '^(-?[0-9]+(\.[0-9]+)?)$', minimum: 1, maximum: 5}}, required: [a]}"#
            ),
            (#"{{ format "${colour}" }}"#, "{}"),
        ])
    func convertsRule(rule: String, expected: String) throws {
        let schema = PaletteSchema(["a": ["schema": .string(rule)]], defaults: ["a": 7])
        #expect(try schema.json == JSONValue(yaml: expected))
        #expect(schema.warnings.isEmpty == (expected != "{}"))
    }

    @Test("An exported profile keeps its texts, and lists what it loses and needs")
    func convertsProfile() throws {
        let export = try JSONValue(
            yaml: """
                metadata: {name: Shop Stack, labels: {retail: spectro__tag, a b: c}}
                spec:
                  version: 1.2.0
                  template:
                    type: cluster
                    cloudType: edge-native
                    packs:
                    - {name: edge-k8s, layer: k8s, version: 1.33.6, tag: 1.33.x, values: "a:  1 # one"}
                    - name: web
                      type: helm
                      version: 2.0.0
                      registry: {metadata: {name: Our Charts, kind: helm}}
                      values: "pack:\\n  namespace: web\\ntoken: '********'\\na: {token: '********'}\\n"
                    - {name: web, type: manifest, manifests: [{name: a, content: "b: {{ .spectro.macro.b }}"}]}
                  variables:
                  - {name: size, inputType: dropdown, defaultValue: '', options: [{value: s, default: true}]}
                  - {name: token, isSensitive: true, defaultValue: '********'}
                """)
        let converted = try PaletteProfile(export: export)
        let (profile, layers) = (converted.profile, converted.profile.layers)
        #expect(profile.name == "shop-stack-1.2.0" && profile.type == .full && profile.labels == ["retail": ""])
        try #require(layers.map(\.name) == ["edge-k8s", "web", "web-2"])
        #expect(
            layers.map(\.values) == [
                "a:  1 # one",
                "pack:\n  namespace: web\ncharts:\n  web:\n    token: '{{ .corbel.var.web-token }}'\n"
                    + "    a: {token: '{{ .corbel.var.web-token-2 }}'}\n", "",
            ])
        #expect(layers[1].pack?.registry == "our-charts" && layers[2].pack == nil)
        #expect(profile.variables.map(\.name) == ["size", "token", "web-token", "web-token-2", "b"])
        #expect(profile.variables.compactMap(\.defaultValue) == ["s"])
        #expect(profile.variables.filter { $0.isSensitive && $0.isRequired }.count == 2)
        for part in ["tag \"a b\"", "1.33.x", "masked token", "now named web-2"] {
            #expect(converted.warnings.contains { $0.contains(part) }, "\(part)")
        }
        #expect(converted.prerequisites.count == 5)
    }
}
