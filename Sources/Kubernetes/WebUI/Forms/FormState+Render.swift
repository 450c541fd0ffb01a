public import HTML

extension FormState {
    /// Creates the form around its fields: problems and conflicts above them, buttons and YAML below.
    ///
    /// - Parameters:
    ///   - submit: The label of the main button, which the Enter key presses.
    ///   - cancel: Where "Cancel" leads.
    ///   - action: Where the form posts to; by default, the address of its page.
    ///   - isUpload: Whether the form ends with a ``file(_:_:accept:hint:)``. The script shows the progress.
    ///   - buttons: Further buttons beside the main one, such as "Back".
    ///   - content: Fields, and anything else. ``HTML/card(_:subtitle:tone:actions:content:)`` groups them.
    public func html(
        submit: String, style: ButtonStyle = .primary, cancel: String? = nil, action: String? = nil,
        isUpload: Bool = false, buttons: HTML = HTML(),
        @HTMLBuilder content: () -> HTML
    ) -> HTML {
        let footer = HTML("div", .class("row form-actions")) {
            HTML("button", .class(style.rawValue)) { submit }
            buttons
            if let cancel { HTML("a", .class("button quiet"), .href(cancel)) { "Cancel" } }
        }
        let attributes: [Attribute?] = [
            .class("form"), Attribute("method", "post"), action.map { Attribute("action", $0) },
            isUpload ? Attribute("enctype", "multipart/form-data") : nil,
        ]
        return HTML("form", attributes: attributes) {
            // The Enter key presses the first button of a form, which could otherwise be one among the fields.
            HTML("button", .class("default-button"), Attribute("tabindex", "-1"), Attribute("aria-hidden", "true"))
            summary
            content()
            footer
            if let preview { Self.result { HTML.card("YAML", subtitle: Self.previewNote) { HTML.codeBlock(preview) } } }
        }
    }

    private static let previewNote = "Nothing has been applied yet."

    /// The problems and the conflict of the last submission. The form includes it.
    @HTMLBuilder public var summary: HTML {
        if let conflict { Self.result { conflict } }
        if !problems.isEmpty {
            Self.result { HTML.notice("", .danger, title: "That did not work") { HTML.bullets(problemLines) } }
        }
    }

    private var problemLines: [String] {
        problems.map { $0.isNamedInSummary && !$0.field.isEmpty ? "`\($0.field)`: \($0.message)" : $0.message }
    }

    /// Moves the focus, and with it the view and screen readers, to the result of a submission.
    private static func result(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("div", .class("form-result"), Attribute("tabindex", "-1"), Attribute("autofocus"), content: content)
    }
}
