import CorbelAPI
import HTML
import WebUI

/// The fields of one variable.
struct VariablePane {
    private static let flags = [
        Choice("required", "Required", detail: "Every cluster must have a value."),
        Choice("immutable", "Immutable", detail: "A cluster can never change its value."),
        Choice("sensitive", "Sensitive", detail: "The value comes from a Secret, and is never shown."),
        Choice("hidden", "Hidden", detail: "Forms leave the variable out."),
    ]

    let draft: ProfileDraft
    let index: Int

    private var variable: ProfileVariable { draft.profile.variables[index] }
    private var path: String { "spec.variables[\(index)]" }

    var html: HTML {
        let remove = draft.form.button("Remove variable", value: "remove-variable \(index)", style: .small)
        let usage = "Values and manifests use it as `{{ .corbel.var.\(variable.name) }}`."
        return HTML.card("Variable \(variable.name)", subtitle: usage, actions: remove) { HTML(naming + constraints) }
    }

    private var naming: [HTML] {
        let form = draft.form
        return [
            form.text("name", "Name", value: variable.name, path: "\(path).name", isRequired: true),
            form.text("display-name", "Display name", value: variable.displayName ?? ""),
            form.textArea("description", "Description", value: variable.summary ?? "", rows: 2),
            form.textArea(
                "default", "Default", value: variable.defaultValue?.plainText ?? "", rows: 2, path: "\(path).default"),
        ]
    }

    private var constraints: [HTML] {
        let form = draft.form
        let formats = ProfileVariable.Format.allCases.map { Choice($0.rawValue) }
        let inputs = ProfileVariable.InputType.allCases.map { Choice($0.rawValue) }
        return [
            form.select("format", "Format", formats, value: variable.format.rawValue, path: "\(path).format"),
            form.text(
                "regex", "Pattern", value: variable.regex ?? "", hint: "A regular expression in RE2 syntax.",
                path: "\(path).regex"),
            form.select("input", "Input", inputs, value: variable.inputType.rawValue, path: "\(path).inputType"),
            form.textArea(
                "options", "Options", value: variable.options.joined(separator: "\n"), rows: 3,
                hint: "For a dropdown, one value on each line.", path: "\(path).options"),
            form.checkboxes("flags", "Rules", Self.flags, values: variable.enabledFlags),
        ]
    }
}
