import APIMachinery
import CorbelAPI
import HTML
import Operations
import Packs
import Planning
import ResourceClient
import WebUI

/// Profiles and packs from a text: Corbel's manifests, or a profile that Palette has exported.
///
/// An import only creates. It never changes a version that exists, because clusters may use that.
struct ProfileImport: Sendable {
    private static let objectLimit = 100

    /// The packs and then the profiles, without a namespace.
    let objects: [Unstructured]
    /// What a conversion has changed, and what the profile needs.
    let notes: [String]

    /// - Throws: ``FormError``, or `UserFacingError` with the line of a syntax error.
    init(_ text: String) throws {
        if let json = try? JSONValue(parsing: text), json["spec", "template"] != nil {
            let converted = try PaletteProfile(export: json)
            objects = [Unstructured(converted.profile)]
            notes = converted.warnings + converted.prerequisites.map { "needs \($0)" }
            return
        }
        let manifests = try Manifest.parse(text, file: "YAML")
        let kinds = [Pack.groupKind, ClusterProfile.groupKind]
        if let other = manifests.first(where: { !kinds.contains($0.object.groupKind) }) {
            throw FormError("\(other.location): only ClusterProfiles and Packs can be imported here.", field: "text")
        }
        guard (1...Self.objectLimit).contains(manifests.count) else {
            throw FormError("Paste or choose a text with 1 to \(Self.objectLimit) objects.", field: "text")
        }
        let portable = manifests.map { Unstructured(json: $0.object.json.portable) }
        objects = kinds.flatMap { kind in portable.filter { $0.hasKind(kind) } }
        notes = []
    }

    static func page(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let projects = Choice.projects(await context.projects(allowing: "create", ClusterProfile.self))
        let hint = "ClusterProfiles and Packs as YAML, or the JSON that Palette's \"Export profile\" saves."
        let fields = HTML([
            form.select("project", "Project", projects, value: context.project ?? ""),
            form.textArea("text", "Paste a profile", rows: 14, hint: hint),
            // The hub reads no field after the file, so it would miss this button there, and import.
            HTML.row { form.button("Show YAML", value: FormState.previewButton, icon: .code) },
            form.file("file", "Or choose a file", accept: ".yaml,.yml,.json"),
        ])
        return BasicPage("Import a profile", section: .profiles) {
            form.render(submit: "Import", cancel: ConsolePath.profiles, showsYAML: false, isUpload: true) {
                HTML.card { fields }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let project = try context.form.required("project")
        var text = context.form.verbatim("text")
        if let upload = context.upload {
            guard context.form["text"].isEmpty else {
                throw FormError("Paste a text or choose a file, not both.", field: "text")
            }
            text = String(repairing: try await upload.bytes(limit: Manifest.fileLimit))
        }
        let parsed = try ProfileImport(text)
        let profiles = try await context.profiles(in: project)
        var new: [Unstructured] = []
        for var object in parsed.objects {
            object.namespace = project
            if try await isNew(object, among: profiles, context) { new.append(object) }
        }
        return Submission(new.map { Write.create($0) }) { created in .page(parsed.resultPage(created: created)) }
    }

    /// Has the API check an object, so that an import stops before its first write.
    ///
    /// - Returns: `false` if the project has the same object.
    private static func isNew(
        _ object: Unstructured, among profiles: [ClusterProfile], _ context: PageContext
    ) async throws -> Bool {
        let sameVersion = object.hasKind(Pack.groupKind) ? nil : profiles.sameVersion(as: ClusterProfile(object))
        let stored = try await context.client.find(sameVersion?.key ?? object.key)
        var options = WriteOptions(fieldManager: PageContext.fieldManager)
        options.isDryRun = true
        options.validation = .strict
        guard var changed = stored else {
            _ = try await context.client.create(object, options)
            return true
        }
        // The dry run adds the defaults that the stored object has.
        changed.spec = object.spec
        guard try await context.client.update(changed, subresource: nil, options).spec == stored?.spec else {
            let problem = "The \(object.kind) \(changed.name) exists with other content. Give yours a new version."
            throw FormError(problem, field: "text")
        }
        return false
    }

    private func resultPage(created: [Unstructured]) -> BasicPage {
        let rows = created.map { [HTML(text: $0.kind), HTML.link(ConsolePath.packOrProfile($0), $0.name)] }
        let known = objects.count - created.count
        let summary = "Created: \(created.count). Already in the project: \(known)."
        return BasicPage("Import finished", section: .profiles, subtitle: summary) {
            if !notes.isEmpty { HTML.notice("", .warning, title: "Before you use the profile") { HTML.bullets(notes) } }
            HTML.table(["Kind", "Name"], rows)
            HTML.row { HTML.button("Show all profiles", link: ConsolePath.profiles) }
        }
    }
}
