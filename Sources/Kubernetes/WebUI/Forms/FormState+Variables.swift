public import CorbelAPI
public import HTML

extension FormState {
    /// Creates the field of a variable that is not sensitive, with the value that a cluster has for it.
    public func variable(_ name: String, _ variable: ProfileVariable, of cluster: EdgeCluster, hint: String) -> HTML {
        let label: String = variable.displayName ?? variable.name
        let value = cluster.variables[variable.name]?.variableText ?? ""
        let fallback = variable.defaultValue?.variableText
        let choices = Self.choices(of: variable)
        guard choices.isEmpty else {
            let unset = fallback.map { "Default (\($0))" } ?? (variable.isRequired ? "Choose a value" : "Not set")
            return select(name, label, [Choice("", unset)] + choices, value: value, hint: hint)
        }
        let notes = hint + (fallback == nil ? "" : " Leave it empty for the default.")
        let (placeholder, isRequired) = (fallback ?? "", variable.needsValue)
        // A browser would drop the line breaks of a value in a field for one line, and so change it.
        return variable.inputType == .multiline || value.contains(where: \.isNewline)
            ? textArea(name, label, value: value, hint: notes, placeholder: placeholder, isRequired: isRequired)
            : text(name, label, value: value, hint: notes, placeholder: placeholder, isRequired: isRequired)
    }

    /// Creates the field of a sensitive variable, which never shows what was typed.
    public func sensitiveVariable(_ name: String, _ variable: ProfileVariable, hint: String) -> HTML {
        let label: String = variable.displayName ?? variable.name
        var blank = self
        blank.fields = nil
        return variable.inputType == .multiline
            ? blank.textArea(name, label, hint: hint)
            : blank.text(name, label, kind: .password, hint: hint, autocomplete: "new-password")
    }

    /// Returns the text of a variable's field. Only a string keeps surrounding white space.
    public func typed(_ name: String, for variable: ProfileVariable) -> String {
        variable.format == .string ? verbatim(name) : self[name]
    }

    /// Returns the values to choose from; empty if the value is typed.
    public static func choices(of variable: ProfileVariable) -> [Choice] {
        guard variable.inputType == .dropdown else {
            return variable.format == .boolean ? [Choice("true"), Choice("false")] : []
        }
        return variable.choices.map { choice in
            Choice(choice.value, (choice.label ?? choice.value) + (choice.summary.map { ": \($0)" } ?? ""))
        }
    }
}
