public import HTML

/// What the user has typed into a form, and what became of it. It renders the form's fields, which show their initial
/// value until the form is submitted, and from then on what was typed, with its problems.
public struct FormState: Sendable {
    public static let buttonField = "_button"

    /// What was posted; `nil` before the form is submitted.
    public var fields: FormFields?
    public var problems: [FormError.Problem]
    /// The YAML that the user has asked to see.
    public var preview: String?
    /// The notice of a change that somebody else has made meanwhile.
    public var conflict: HTML?

    public init(fields: FormFields? = nil, problems: [FormError.Problem] = [], preview: String? = nil) {
        self.fields = fields
        self.problems = problems
        self.preview = preview
    }

    public var isSubmitted: Bool { fields != nil }
    /// The value of the ``button(_:value:style:icon:)`` that was pressed; empty for the main button.
    public var pressed: String { self[Self.buttonField] }

    /// The value of a field without surrounding white space; empty if it is absent.
    public subscript(name: String) -> String {
        let text = verbatim(name).drop(while: \.isWhitespace)
        return text.lastIndex { !$0.isWhitespace }.map { String(text[...$0]) } ?? ""
    }

    /// Returns the value of a field as it was typed, as for passwords and YAML.
    public func verbatim(_ name: String) -> String { fields?[name] ?? "" }

    /// Returns the value of a field; `nil` if it is empty.
    public func nonEmpty(_ name: String) -> String? { self[name].isEmpty ? nil : self[name] }

    /// Returns all values of a field, such as the checked ones of a group.
    public func all(_ name: String) -> [String] { fields?.pairs.filter { $0.name == name }.map(\.value) ?? [] }

    /// Returns the parts of a value that commas or white space separate.
    public func words(_ name: String) -> [String] {
        verbatim(name).split { $0 == "," || $0.isWhitespace }.map(String.init)
    }

    public func isChecked(_ name: String) -> Bool { fields?[name] != nil }

    /// - Throws: ``FormError`` if the field is empty.
    public func required(_ name: String) throws -> String {
        guard !self[name].isEmpty else { throw FormError("A value is required.", field: name) }
        return self[name]
    }

    /// Returns a whole number; `nil` if the field is empty.
    ///
    /// - Throws: ``FormError`` if it is something else.
    public func integer(_ name: String) throws -> Int? {
        guard !self[name].isEmpty else { return nil }
        guard let number = Int(self[name]) else {
            throw FormError("\"\(self[name])\" is not a whole number.", field: name)
        }
        return number
    }

    /// Checks the field ``confirmation(of:)``.
    ///
    /// - Throws: ``FormError`` unless the user has typed `name`.
    public func requireConfirmation(of name: String) throws {
        guard self["confirmation"] == name else { throw FormError("Type `\(name)` to confirm.", field: "confirmation") }
    }
}
