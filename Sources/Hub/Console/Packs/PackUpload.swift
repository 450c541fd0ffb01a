import APIMachinery
import CorbelAPI
import HTML
import Operations
import Packs
import Planning
import WebUI

/// The form that makes a pack of an archive, as `corbel pack push` does.
enum PackUpload {
    static func page(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let projects = Choice.projects(await context.projects(allowing: "create", Pack.self))
        let layers = [LayerType.addon, .cni, .csi].map { Choice($0.rawValue, $0.title) }
        let fields = HTML([
            form.select("project", "Project", projects, value: context.project ?? ""),
            form.select("layer", "Type of layer", [Choice("", "From the archive, or else add-on")] + layers),
            form.text("name", "Name", hint: "Leave it empty to use the archive's.", path: "spec.name"),
            form.text("version", "Version", hint: "Leave it empty to use the archive's.", path: "spec.version"),
            form.checkbox(
                "replace", "Replace a version that exists with other content",
                hint: "All clusters that use it get an update."),
            form.file(
                "file", "Archive", accept: ".tgz,.gz",
                hint: "A chart from `helm package`, or a Palette pack as `.tar.gz`; at most 32 MiB."),
        ])
        return BasicPage("Upload a pack", section: .packs) {
            form.render(submit: "Upload", cancel: ConsolePath.packs, showsYAML: false, isUpload: true) {
                HTML.card { fields }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let form = context.form
        let (project, upload, area) = try await context.acceptUpload()
        return Submission([]) { _ in
            var draft = try await area.pack(from: upload, for: project)
            let layer = LayerType(rawValue: form["layer"])
            draft.override(name: form.nonEmpty("name"), version: form.nonEmpty("version"), layer: layer)
            let errors = Pack.definition.schema.validate(draft.pack.json, old: nil, at: "")
            guard errors.isEmpty else {
                throw FormError(errors.map { FormError.Problem(field: $0.field, message: $0.detail) })
            }
            let (action, _) = try await FormError.offeringOverride {
                try await draft.publish(
                    in: project, client: context.client, registry: context.registry, replaces: form.isChecked("replace")
                )
            }
            return outcome(of: draft, in: project, action: action)
        }
    }

    private static func outcome(of draft: PackDraft, in project: String, action: AppliedObject.Action) -> Outcome {
        let pack = draft.pack
        let path = ConsolePath.pack(project, pack.packName, version: pack.version, registry: nil)
        let state = action == .configured ? "replaced" : action.rawValue
        let notice = "The pack \(pack.packName) \(pack.version) is \(state)."
        guard !draft.warnings.isEmpty else { return .redirect(path, notice: notice) }
        return .page(
            BasicPage("Upload finished", section: .packs, subtitle: notice) {
                HTML.notice("", .warning, title: "The pack differs from its source") { HTML.bullets(draft.warnings) }
                HTML.row { HTML.button("Show the pack", link: path, style: .primary) }
            })
    }
}
