public import HTML

// The fields of a form. Each takes its name, its label and its initial value. `path` is the field of the API whose
// errors it shows, such as `spec.displayName`; errors about its name appear there too. `hint` is prose.
extension FormState {
    /// The kind of a text field. The raw value is its `type`.
    public enum InputKind: String, Sendable {
        case text, number, email, url, date
        /// Its value is never sent back to the browser.
        case password
    }

    public func text(
        _ name: String, _ label: String, value: String = "", kind: InputKind = .text, hint: String = "",
        placeholder: String = "", path: String = "", isRequired: Bool = false, autocomplete: String = "off"
    ) -> HTML {
        let own: [Attribute?] = [
            Attribute("type", kind.rawValue), kind == .password ? nil : Attribute("value", shown(name, value)),
            placeholder.isEmpty ? nil : Attribute("placeholder", placeholder), isRequired ? Attribute("required") : nil,
            Attribute("autocomplete", autocomplete), Attribute("autocapitalize", "none"),
            Attribute("spellcheck", "false"),
        ]
        return field(name, label, hint, path, isRequired: isRequired) { HTML("input", attributes: $0 + own) }
    }

    /// Creates a field for several lines, in a monospaced font.
    public func textArea(
        _ name: String, _ label: String, value: String = "", rows: Int = 5, hint: String = "", placeholder: String = "",
        path: String = "", isRequired: Bool = false
    ) -> HTML {
        let own: [Attribute?] = [
            Attribute("rows", "\(rows)"), placeholder.isEmpty ? nil : Attribute("placeholder", placeholder),
            isRequired ? Attribute("required") : nil, Attribute("spellcheck", "false"),
        ]
        // Browsers drop a line break that follows the start tag.
        let text = "\n" + shown(name, value)
        return field(name, label, hint, path, isRequired: isRequired) { common in
            HTML("textarea", attributes: common + own) { text }
        }
    }

    public func select(
        _ name: String, _ label: String, _ choices: [Choice], value: String = "", hint: String = "", path: String = ""
    ) -> HTML {
        field(name, label, hint, path) { common in
            HTML("select", attributes: common) { HTML.options(choices, selected: shown(name, value)) }
        }
    }

    /// Creates a single checkbox, which ``isChecked(_:)`` reads.
    public func checkbox(
        _ name: String, _ label: String, isOn: Bool = false, hint: String = "", path: String = "",
        isRequired: Bool = false
    ) -> HTML {
        let isOn = isSubmitted ? isChecked(name) : isOn
        return HTML("div", .class("field")) {
            option("checkbox", name, Choice("yes", label, detail: hint), isOn: isOn, isRequired: isRequired)
            messages(name, path)
        }
    }

    /// Creates a group of checkboxes, which ``all(_:)`` reads.
    public func checkboxes(
        _ name: String, _ label: String, _ choices: [Choice], values: [String] = [], hint: String = "",
        path: String = ""
    ) -> HTML {
        let checked = Set(isSubmitted ? all(name) : values)
        let options = choices.map { option("checkbox", name, $0, isOn: checked.contains($0.value)) }
        return group(name, label, hint, path, options)
    }

    public func radios(
        _ name: String, _ label: String, _ choices: [Choice], value: String = "", hint: String = "", path: String = ""
    ) -> HTML {
        let checked = shown(name, value)
        return group(name, label, hint, path, choices.map { option("radio", name, $0, isOn: $0.value == checked) })
    }

    /// Creates the field for ``PageContext/upload``. It must be the last field of a form with `isUpload`.
    ///
    /// - Parameter accept: File extensions, such as `.yaml,.json`.
    public func file(_ name: String, _ label: String, accept: String = "", hint: String = "") -> HTML {
        let own: [Attribute?] = [Attribute("type", "file"), accept.isEmpty ? nil : Attribute("accept", accept)]
        return field(name, label, hint, "") { HTML("input", attributes: $0 + own) }
    }

    /// Asks the user to type the name of what will be destroyed. ``requireConfirmation(of:)`` checks it.
    public func confirmation(of name: String) -> HTML {
        text("confirmation", "Type \(name) to confirm", isRequired: true)
    }

    /// Creates a further button that submits the form, without the browser's validation. See ``pressed``.
    public func button(_ label: String, value: String, style: ButtonStyle = .normal, icon: Icon? = nil) -> HTML {
        HTML(
            "button", .class(style.rawValue), Attribute("name", Self.buttonField), Attribute("value", value),
            Attribute("formnovalidate")
        ) { HTML.caption(label, icon) }
    }

    /// Returns what a field shows: what was typed, or else its initial value.
    public func shown(_ name: String, _ initial: String) -> String { fields?[name] ?? initial }

    /// Returns the problems of a field.
    public func problems(of name: String, path: String = "") -> [FormError.Problem] {
        problems.filter { $0.concerns(name) || $0.concerns(path) }
    }

    /// Puts a label, a hint and problems around a control, which must take the attributes that it is given.
    public func field(
        _ name: String, _ label: String, _ hint: String, _ path: String, isRequired: Bool = false,
        control: ([Attribute?]) -> HTML
    ) -> HTML {
        let id = "field-\(name)"
        let isInvalid = !problems(of: name, path: path).isEmpty
        let control = control([
            Attribute("id", id), Attribute("name", name), Attribute("aria-describedby", "\(id)-notes"),
            isInvalid ? Attribute("aria-invalid", "true") : nil,
        ])
        return HTML("div", .class(isRequired ? "field required" : "field")) {
            HTML("label", Attribute("for", id)) { label }
            control
            HTML("div", Attribute("id", "\(id)-notes")) { HTML([messages(name, path), .detail(hint)]) }
        }
    }

    private func group(_ name: String, _ label: String, _ hint: String, _ path: String, _ options: [HTML]) -> HTML {
        HTML("fieldset", .class("field"), Attribute("id", "field-\(name)")) {
            HTML("legend") { label }
            HTML("div", .class("options")) { HTML(options) }
            HTML([messages(name, path), .detail(hint)])
        }
    }

    private func option(
        _ type: String, _ name: String, _ choice: Choice, isOn: Bool, isRequired: Bool = false
    ) -> HTML {
        HTML("label", .class("option")) {
            HTML(
                "input", Attribute("type", type), Attribute("name", name), Attribute("value", choice.value),
                isOn ? Attribute("checked") : nil, isRequired ? Attribute("required") : nil)
            HTML("span") { HTML([HTML(text: choice.label), .detail(choice.detail)]) }
        }
    }

    private func messages(_ name: String, _ path: String) -> HTML {
        HTML(
            problems(of: name, path: path).map { problem in
                HTML("p", .class("problem")) { HTML([.icon(.failure), HTML("span") { HTML.prose(problem.message) }]) }
            })
    }
}
