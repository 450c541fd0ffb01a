import CorbelAPI
import Effects
import EffectsLinux
import Helm
import TestSupport
import Testing
import Workers

@testable import Packs

@Suite("Charts")
struct ChartTests {
    @Test(
        "The keys are those that a chart may read, with a dot if it may read any",
        arguments: [
            (["values.yaml": "a: 1\na: 2", "values.schema.json": #"{"properties": {"b": {}}}"#], "a b global"),
            (
                ["templates/a.yaml": #"{{ $.Values.a.x }}{{ index .Values "b-c" }}{{ (.Values).d }}"#],
                "a.x b-c d global"
            ),
            (["requirements.yaml": "dependencies: [{name: a, alias: b, condition: 'c.on, d'}]"], "b c.on d global"),
            (
                ["charts/x/Chart.yaml": "name: a", "charts/x/templates/_b.tpl": "{{ .Values.b }}"],
                "a.b a.global b global"
            ),
            (
                [
                    "requirements.yaml": "dependencies: [{name: db, alias: store}]", "charts/db/Chart.yaml": "name: db",
                    "charts/db/values.yaml": "a: {b: {c: {d: {e: {f: 1}}}}}",
                    "charts/db/charts/z/Chart.yaml": "name: z",
                    "charts/db/charts/z/templates/a.yaml": "{{ toYaml .Values }}",
                ], "global store.a.b.c.d.e.f store.global store.z store.z.global"
            ),
            (["values.yaml": "a: {b: {c: 1}, d: {}, e: {x.y: 1}}"], "a.b.c a.d a.e global"),
            (["values.yaml": "a: 1", "templates/a.yaml": "{{ toYaml .Values }}"], ". a global"),
            (["values.yaml": "{a.ini: 1, b: 1}"], ". b global"),
            (["templates/a.yaml": #"{{ if (dig "a" "b" "c" $.Values.AsMap) }}"#], "a.b global"),
            (["templates/a.yaml": #"{{ dict "values" .Values "name" 1 }}"#], ". global"),
            (["templates/a.yaml": #"{{ if .Values.a }}{{ hasKey .Values.a "b" }}{{ if .Values.c }}"#], "a.b c global"),
            (["templates/a.yaml": "{{ if .Values.a.b }}{{ with .Values.a }}"], "a a.b global"),
            (["files/start.sh": "{{ .Values.a }}", "README.md": "{{ .Values.b }}"], "a global"),
        ])
    func findsValueKeys(files: [String: String], keys: String) async throws {
        let chart = try await Chart(package: await SampleChart.package("web", files), commands: SubprocessRunner())
        #expect(chart.valueKeys.joined(separator: " ") == keys)
    }

    @Test("The keys of a packaged subchart are found")
    func findsKeysOfPackages() async throws {
        var archive = TarArchive(files: ["web/Chart.yaml": Array("{name: web, version: 1.0.0}".utf8)])
        archive.files["web/charts/db-1.0.0.tgz"] = try await SampleChart.package("db", ["values.yaml": "size: 1"])
        let chart = try await Chart(package: archive.compressed(by: SubprocessRunner()), commands: SubprocessRunner())
        #expect(chart.valueKeys == ["db.global", "db.size", "global"])
    }

    @Test("Long paths survive Helm's packaging and the removal of timestamps")
    func keepsLongPaths() async throws {
        let long = String(repeating: "a", count: 120)
        let paths = ["templates/\(long).yaml", "templates/\(long)/b.yaml"]
        try await ScratchDirectory.with { directory in
            let files = LinuxFiles()
            try await files.makeDirectory("\(directory)/templates/\(long)", mode: 0o700)
            let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
            for (path, text) in paths.map({ ($0, map) }) + [("Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}")]
            {
                try await files.writeDurably("\(directory)/\(path)", Array(text.utf8), mode: 0o600)
            }
            let package = try await Helm.installed.package(directory: directory)
            let chart = try await Chart(normalizing: package, commands: SubprocessRunner())
            #expect(chart.files.keys.sorted() == ["Chart.yaml"] + paths)
            let release = Helm.Release(name: "a", namespace: "a", kubernetesVersion: "1.33.0")
            let (objects, _) = try await Helm.installed.render(release, archive: chart.bytes, workers: .inProcess)
            #expect(try JSONValue(parsing: objects).arrayValue?.count == 2)
        }
    }

    @Test("The top directory of an archive may be `.`")
    func readsArchiveOfCurrentDirectory() async throws {
        let archive = TarArchive(files: ["./Chart.yaml": Array("{name: a, version: 1.0.0}".utf8), "./templates/b": []])
        let bytes = try await archive.compressed(by: SubprocessRunner())
        let chart = try await Chart(package: bytes, commands: SubprocessRunner())
        #expect(chart.files.keys.sorted() == ["Chart.yaml", "templates/b"])
    }

    @Test("Anything but a chart that can be installed is refused")
    func refusesOtherFiles() async throws {
        let library = try await SampleChart.package("a", ["Chart.yaml": "{name: a, version: 1.0.0, type: library}"])
        for bytes in [library, Array(library.dropLast(12)), try await SampleChart.package("a", ["Chart.yaml": ""])] {
            await #expect(throws: StatusError.self) { try await Chart(package: bytes, commands: SubprocessRunner()) }
        }
    }
}
