import CorbelAPI
import HTML
import WebUI

/// Edits the labels of a host.
enum HostLabelsForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let (frame, form) = (try await HostFrame(context), context.form)
        let field = form.textArea(
            "labels", "Labels", value: LabelLines.lines(of: frame.host.labels).joined(separator: "\n"), rows: 8,
            hint: LabelLines.hint + " They select hosts in lists and commands. Nodes get their pool's labels.",
            placeholder: "region=north", path: "metadata.labels")
        return frame.form("Edit labels") {
            form.render(submit: "Save", cancel: frame.path, editing: frame.host) { HTML.card { field } }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let host = try await context.read(EdgeHost.self)
        let labels = try LabelLines.labels(in: "labels", of: context.form)
        let write = try context.form.edit(host) { $0.labels = labels }
        return Submission([write], then: .redirect(ConsolePath.host(host), notice: "The labels are saved."))
    }
}
