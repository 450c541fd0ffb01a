import CorbelAPI

/// What the user has typed into a form, and what became of it. It renders the form's fields, which show their initial
/// value until the form is submitted, and from then on what was typed, with its problems.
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
struct FormState: Sendable {
    static let buttonField = "_button"
    static let baseField = "_base"
    static let previewButton = "show-yaml"

    /// What was posted; `nil` before the form is submitted.
    var fields: FormFields?
    var problems: [FormError.Problem] = []
    /// The YAML that the user has asked to see.
    var preview: String?
    var conflict: EditConflict?

    var isSubmitted: Bool { fields != nil }
    /// The value of the ``button(_:value:style:icon:)`` that was pressed; empty for the main button.
    var pressed: String { self[Self.buttonField] }
    /// Whether the user has pressed "Show YAML". `submit` must then change nothing by itself.
    var wantsPreview: Bool { pressed == Self.previewButton }

    /// The value of a field without surrounding white space; empty if it is absent.
    subscript(name: String) -> String {
        let text = verbatim(name).drop(while: \.isWhitespace)
        return text.lastIndex { !$0.isWhitespace }.map { String(text[...$0]) } ?? ""
    }

    /// Returns the value of a field as it was typed, as for passwords and YAML.
    func verbatim(_ name: String) -> String { fields?[name] ?? "" }

    /// Returns all values of a field, such as the checked ones of a group.
    func all(_ name: String) -> [String] { fields?.pairs.filter { $0.name == name }.map(\.value) ?? [] }

    /// Returns the parts of a value that commas or white space separate.
    func words(_ name: String) -> [String] {
        verbatim(name).split { $0 == "," || $0.isWhitespace }.map(String.init)
    }

    func isChecked(_ name: String) -> Bool { fields?[name] != nil }

    /// - Throws: ``FormError`` if the field is empty.
    func required(_ name: String) throws -> String {
        guard !self[name].isEmpty else { throw FormError("A value is required.", field: name) }
        return self[name]
    }

    /// Returns a whole number; `nil` if the field is empty.
    ///
    /// - Throws: ``FormError`` if it is something else.
    func integer(_ name: String) throws -> Int? {
        guard !self[name].isEmpty else { return nil }
        guard let number = Int(self[name]) else {
            throw FormError("\"\(self[name])\" is not a whole number.", field: name)
        }
        return number
    }

    /// Checks the field ``confirmation(of:)``.
    ///
    /// - Throws: ``FormError`` unless the user has typed `name`.
    func requireConfirmation(of name: String) throws {
        guard self["confirmation"] == name else { throw FormError("Type `\(name)` to confirm.", field: "confirmation") }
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
