import CorbelAPI
import HTML

extension FormState {
    /// Creates the form around its fields: problems and conflicts above them, buttons and YAML below.
    ///
    /// - Parameters:
    ///   - submit: The label of the main button, which the Enter key presses.
    ///   - cancel: Where "Cancel" leads.
    ///   - action: Where the form posts to; by default, the address of its page.
    ///   - editing: The object that the form edits, so that ``edit(_:_:)`` can detect a conflict.
    ///   - showsYAML: Whether there is a button "Show YAML". Only a ``Route/form(_:page:submit:)`` answers it.
    ///   - isUpload: Whether the form ends with a ``file(_:_:accept:hint:)``. The script shows the progress.
    ///   - buttons: Further buttons beside the main one, such as "Back".
    ///   - content: Fields, and anything else. ``HTML/card(_:subtitle:tone:actions:content:)`` groups them.
    func render(
        submit: String, style: ButtonStyle = .primary, cancel: String? = nil, action: String? = nil,
        editing: (any Resource)? = nil, showsYAML: Bool = true, isUpload: Bool = false, buttons: HTML = HTML(),
        @HTMLBuilder content: () -> HTML
    ) -> HTML {
        let footer = HTML("div", .class("row form-actions")) {
            HTML("button", .class(style.rawValue)) { submit }
            buttons
            if showsYAML { button("Show YAML", value: Self.previewButton, icon: .code) }
            if let cancel { HTML("a", .class("button quiet"), .href(cancel)) { "Cancel" } }
        }
        let attributes: [Attribute?] = [
            .class("form"), Attribute("method", "post"), action.map { Attribute("action", $0) },
            isUpload ? Attribute("enctype", "multipart/form-data") : nil,
        ]
        return HTML("form", attributes: attributes) {
            // The Enter key presses the first button of a form, which could otherwise be one among the fields.
            HTML("button", .class("default-button"), Attribute("tabindex", "-1"), Attribute("aria-hidden", "true"))
            if let editing { HTML.hidden(Self.baseField, base(of: editing)) }
            summary
            content()
            footer
            if let preview { Self.result { HTML.card("YAML", subtitle: Self.previewNote) { HTML.codeBlock(preview) } } }
        }
    }

    private static let previewNote = "Nothing has been applied yet."

    /// The problems and the conflict of the last submission. ``render`` includes it.
    @HTMLBuilder var summary: HTML {
        if let conflict { Self.result { conflict.notice } }
        if !problems.isEmpty {
            Self.result { HTML.notice("", .danger, title: "That did not work") { HTML.bullets(problemLines) } }
        }
    }

    private var problemLines: [String] {
        problems.map { $0.isNamedInSummary && !$0.field.isEmpty ? "`\($0.field)`: \($0.message)" : $0.message }
    }

    /// Returns the state of the object that the user has seen. After a conflict, that includes the other change.
    private func base(of object: any Resource) -> String {
        (conflict == nil ? fields?[Self.baseField] : nil) ?? EditConflict.base(of: object)
    }

    /// Moves the focus, and with it the view and screen readers, to the result of a submission.
    private static func result(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("div", .class("form-result"), Attribute("tabindex", "-1"), Attribute("autofocus"), content: content)
    }
}
