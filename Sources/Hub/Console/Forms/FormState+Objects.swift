import CorbelAPI
import HTML
import WebUI

/// Forms that write objects of the API.
///
///     Route.form("/settings/teams/:name") { context in
///         let (form, team) = (context.form, try await readTeam(context))
///         return BasicPage("Edit team", section: .settings) {
///             form.render(submit: "Save", cancel: "/settings/teams", editing: team) {
///                 form.text("title", "Display name", value: team.displayName, path: "spec.displayName")
///             }
///         }
///     } submit: { context in
///         let write = try context.form.edit(try await readTeam(context)) { $0.displayName = context.form["title"] }
///         return Submission([write], then: .redirect("/settings/teams", notice: "The team is saved."))
///     }
extension FormState {
    static let baseField = "_base"
    static let previewButton = "show-yaml"

    /// Whether the user has pressed "Show YAML". `submit` must then change nothing by itself.
    var wantsPreview: Bool { pressed == Self.previewButton }

    /// Creates the form around its fields, like `html(submit:style:cancel:action:isUpload:buttons:content:)`.
    ///
    /// - Parameters:
    ///   - editing: The object that the form edits, so that ``edit(_:_:)`` can detect a conflict.
    ///   - showsYAML: Whether there is a button "Show YAML". Only a ``Route/form(_:page:submit:)`` answers it.
    func render(
        submit: String, style: ButtonStyle = .primary, cancel: String? = nil, action: String? = nil,
        editing: (any Resource)? = nil, showsYAML: Bool = true, isUpload: Bool = false, buttons: HTML = HTML(),
        @HTMLBuilder content: () -> HTML
    ) -> HTML {
        let all = showsYAML ? HTML([buttons, button("Show YAML", value: Self.previewButton, icon: .code)]) : buttons
        return html(submit: submit, style: style, cancel: cancel, action: action, isUpload: isUpload, buttons: all) {
            if let editing { HTML.hidden(Self.baseField, base(of: editing)) }
            content()
        }
    }

    /// Returns the state of the object that the user has seen. After a conflict, that includes the other change.
    private func base(of object: any Resource) -> String {
        (conflict == nil ? fields?[Self.baseField] : nil) ?? EditConflict.base(of: object)
    }

    /// Returns the write that changes an object as `change` does.
    ///
    /// - Parameter current: The object, just read.
    /// - Throws: ``EditConflict`` if the form was rendered `editing:` the object, and somebody has changed more than
    ///   its status since.
    func edit<Kind: Resource>(_ current: Kind, _ change: (inout Kind) throws -> Void) throws -> Write {
        if let base = fields?[Self.baseField], let conflict = EditConflict(base: base, current: current) {
            throw conflict
        }
        var changed = current
        try change(&changed)
        return .change(from: Unstructured(current), to: Unstructured(changed))
    }
}
