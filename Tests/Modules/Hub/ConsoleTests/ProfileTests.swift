import APIServer
import CorbelAPI
import Profiles
import ResourceClient
import Revisions
import Testing
import WebUI

@testable import Console

/// Refuses what the hub refuses in a profile.
private struct ProfileCheck: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterProfile.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        let problems = ProfileResolver.validate(ClusterProfile(request.object))
        guard problems.isEmpty else {
            throw StatusError.invalid(ClusterProfile.groupKind, request.object.name, problems.map(\.fieldError))
        }
        return request.object
    }
}

@Suite struct ProfileTests {
    private static let path = "/profiles/default/shop-1.0.0"

    private let console: TestConsole

    init() async throws {
        console = try await TestConsole(authorizer: ProjectViewers(), plugins: [ProfileCheck()])
        try await console.put(Self.profile("1.0.0", values: "replicas: 1\n"))
        var pack = Pack(namespace: "default", name: "till-2.0.0")
        pack.spec = ["name": "till", "version": "2.0.0", "layer": "addon", "values": "lanes: 4\n"]
        try await console.put(pack)
    }

    private static func profile(_ version: String, values: String) -> ClusterProfile {
        var profile = ClusterProfile(namespace: "default", name: "shop-\(version)")
        let layers = ["web", "cache"].map { (name: String) -> JSONValue in
            let pack: JSONValue = ["name": .string(name), "version": "1.0.0"]
            return ["name": .string(name), "type": "addon", "pack": pack, "values": .string(values)]
        }
        profile.spec = ["profileName": "shop", "type": "add-on", "version": .string(version), "layers": .array(layers)]
        return profile
    }

    private func stored(_ name: String = "shop-1.0.0") async throws -> ClusterProfile {
        try #require(try await console.client.find(ClusterProfile.self, namespace: "default", name: name))
    }

    /// Presses a button of the editor.
    private func press(_ button: String, on page: Reply, _ fields: [String: String] = [:]) async -> Reply {
        let all = fields.merging(page.hiddenFields) { typed, _ in typed }.merging(["_button": button]) { $1 }
        return await console.post(Self.path + "/edit", all)
    }

    private func editWeb(values: String) async -> Reply {
        let editor = await console.get(Self.path + "/edit?open=layer-0")
        return await press("", on: editor, ["name": "web", "type": "addon", "version": "1.0.0", "values": values])
    }

    @Test func savesOnlyAfterTheReview() async throws {
        let review = await editWeb(values: "replicas: 3\n")
        #expect(review.main.contains("<ins>3</ins>"))
        #expect(try await stored().layers[0].values == "replicas: 1\n")
        #expect(await press("", on: review).location == Self.path)
        #expect(try await stored().layers.map(\.values) == ["replicas: 3\n", "replicas: 1\n"])
    }

    @Test(arguments: [("a: 1\nb: 2\n c: 3\n", 3), ("a: 1\nb:\n  - x\n  - c: {{ .corbel.var.none }}-x\n", 4)])
    func showsAnErrorAtItsLine(values: String, line: Int) async {
        let reply = await editWeb(values: values)
        #expect(reply.status == 422)
        #expect(reply.main.contains("Error at line \(line)<"))
        #expect(reply.main.contains(values + "</textarea>"))
    }

    @Test(arguments: [
        ("layer web: nothing reads the value charts.web.prot, so it has no effect", "spec.layers[0].values", 3),
        ("profile shop 1.0.0, layer web, charts.web[\"a.b\"]: must be a string", "spec.layers[0].values", 4),
        ("profile shop 1.0.0, layer cache, values of pack cache 1.0.0, line 2: bad", "spec.layers[1]", 0),
        ("layer other: nothing reads the value charts, so it has no effect", "", 0),
    ])
    func locatesWhatAPlanReports(message: String, field: String, line: Int) {
        let profile = Self.profile("1.0.0", values: "charts:\n  web:\n    prot: 80\n    a.b: 1\n")
        let finding = Finding(planned: message, isError: false, in: profile)
        #expect(finding.field == field)
        #expect(finding.line ?? 0 == line)
    }

    @Test func saysWhatACheckWithoutClustersLeavesOut() async {
        let editor = await console.get(Self.path + "/edit")
        let checked = await press("check", on: editor, ["type": "add-on"])
        #expect(checked.main.contains("have not been checked against its packs"))
    }

    @Test func warnsOfDuplicateKeys() async {
        let review = await editWeb(values: "replicas: 3\nreplicas: 4\n")
        #expect(review.main.contains("only the last one counts"))
    }

    @Test func keepsBothEditsOfAConflict() async throws {
        let review = await editWeb(values: "replicas: 3\n")
        var other = try await stored()
        other.layers[1].values = "size: large\n"
        other.layers.reverse()
        _ = try await console.client.update(other, by: "other")

        let conflict = await press("", on: review)
        #expect(conflict.status == 409)
        #expect(conflict.main.contains("Somebody else has changed this profile"))
        #expect(try await stored().spec == other.spec)
        #expect(await press("", on: conflict).location == Self.path)
        #expect(try await stored().layers.map(\.values) == ["size: large\n", "replicas: 3\n"])
    }

    @Test func addsMovesAndRemovesLayers() async throws {
        let catalogue = await console.get(Self.path + "/edit?open=catalogue")
        #expect(catalogue.main.contains("use-pack addon till - 2.0.0"))
        let added = await press("use-pack addon till - 2.0.0", on: catalogue)
        #expect(added.main.contains("lanes: 4"))
        let fields = ["name": "till", "type": "addon", "version": "2.0.0"]
        let moved = await press("raise-layer 1", on: added, fields)
        let opened = await press("remove-layer 0", on: moved, fields)
        let review = await press("", on: opened, ["type": "add-on"])
        #expect(await press("", on: review).location == Self.path)
        #expect(try await stored().layers.map(\.name) == ["till", "cache"])
    }

    @Test func createsTheNextVersion() async throws {
        let editor = await console.get(Self.path + "/new-version")
        #expect(editor.main.contains("value=\"1.1.0\""))
        var fields = ["project": "default", "name": "shop", "type": "add-on", "version": "1.0.0"]
        #expect(await press("", on: editor, fields).main.contains("shop 1.0.0 exists"))
        fields["version"] = "1.1.0"
        let review = await press("", on: editor, fields)
        #expect(await press("", on: review).location == "/profiles/default/shop-1.1.0")
    }

    @Test func listsAndComparesVersions() async throws {
        try await console.put(Self.profile("1.10.0", values: "replicas: 7\n"))
        #expect(await console.get("/profiles").main.contains("shop-1.10.0\">shop</a>"))
        let page = await console.get(Self.path + "/versions?from=shop-1.0.0&to=shop-1.10.0")
        #expect(page.main.contains("replicas: <ins>7</ins>"))
    }

    @Test func importsWhatItExportsButReplacesNothing() async throws {
        let text = await console.get(Self.path + "/export").text
        let same = await console.post("/profiles/import", ["project": "default", "text": text])
        #expect(same.main.contains("Created: 0."))
        let changed = text.replacing("replicas: 1", with: "replicas: 2")
        let refused = await console.post("/profiles/import", ["project": "default", "text": changed])
        #expect(refused.main.contains("exists with other content"))
        let file = Array(changed.replacing("1.0.0", with: "2.0.0").utf8)
        #expect(await console.upload("/profiles/import", ["project": "default"], file: file).status == 200)
        #expect(try await stored("shop-2.0.0").layers[0].values == "replicas: 2\n")
    }

    @Test("The button that only shows the YAML precedes the file, after which no field is read")
    func previewsAnImportedFile() async {
        let parts = await console.get("/profiles/import").main.split(separator: "type=\"file\"")
        #expect(parts.map { $0.contains(FormState.previewButton) } == [true, false])
    }

    @Test func importsAnExportOfPaletteAndNoOtherKinds() throws {
        let export = """
            {"metadata": {"name": "Kiosk"}, "spec": {"version": "1.0.0", "template": {"type": "add-on",
             "packs": [{"name": "screen", "layer": "addon", "version": "3.1.0"}]}}}
            """
        let converted = try ProfileImport(export)
        #expect(converted.objects.map(\.name) == ["kiosk-1.0.0"])
        #expect(converted.notes.contains { $0.hasPrefix("needs the pack screen 3.1.0") })
        #expect(throws: FormError.self) { try ProfileImport("{apiVersion: v1, kind: Secret, metadata: {name: a}}") }
    }

    @Test func offersAViewerNoChanges() async {
        let page = await console.get(Self.path, as: TestConsole.viewer).main
        #expect(page.contains("/export"))
        #expect(["/edit", "/clone", "/delete"].allSatisfy { !page.contains($0) })
    }
}
