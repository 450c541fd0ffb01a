public import HTML

// Components that take up the width of their container.
extension HTML {
    /// Creates a box with a heading. A table in it extends to its edges.
    ///
    /// - Parameters:
    ///   - tone: Marks a card that asks for attention.
    ///   - actions: Buttons or a note at the end of the heading's line.
    public static func card(
        _ title: String = "", subtitle: String = "", tone: Tone? = nil, actions: HTML = HTML(),
        @HTMLBuilder content: () -> HTML
    ) -> HTML {
        let header = HTML("header") {
            HTML("div") {
                HTML("h2") { title }
                HTML.detail(subtitle)
            }
            if !actions.isEmpty { HTML.row { actions } }
        }
        return HTML("section", .class(tone.map { "card toned \($0.rawValue)" } ?? "card")) {
            if !title.isEmpty { header }
            content()
        }
    }

    /// Puts blocks side by side in columns of equal width, or below each other if there is no room.
    public static func columns(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("div", .class("columns"), content: content)
    }

    /// Puts blocks below each other, with space between them.
    public static func stack(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("div", .class("stack"), content: content)
    }

    /// Puts buttons or badges in a line that wraps.
    public static func row(@HTMLBuilder _ content: () -> HTML) -> HTML { HTML("div", .class("row"), content: content) }

    /// Puts short fields side by side. A button among them is in line with their inputs.
    public static func fieldRow(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("div", .class("field-row"), content: content)
    }

    /// Creates the card of a confirmation page: what an action will do, and any fields that confirm it.
    public static func consequences(_ texts: [String], @HTMLBuilder fields: () -> HTML = { HTML() }) -> HTML {
        card("What will happen") { HTML([bullets(texts), fields()]) }
    }

    /// Creates a line of ``stat(_:_:detail:tone:link:isSelected:)``.
    public static func stats(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("div", .class("stats"), content: content)
    }

    /// Shows a number with its label. With a link, it can serve as a filter.
    public static func stat(
        _ label: String, _ value: String, detail: String = "", tone: Tone? = nil, link: String? = nil,
        isSelected: Bool = false
    ) -> HTML {
        let classes = Attribute.class(tone.map { "stat \($0.rawValue)" } ?? "stat")
        let content = HTML([
            HTML("span", .class("stat-label")) {
                if let tone { HTML.icon(tone.icon) }
                label
            },
            HTML("span", .class("stat-value")) { value }, .detail(detail),
        ])
        guard let link else { return HTML("div", classes) { content } }
        return HTML("a", classes, .href(link), isSelected ? Attribute("aria-current", "true") : nil) { content }
    }

    /// Creates a list of names and values: `HTML.facts { HTML.fact("Version", version) }`.
    public static func facts(@HTMLBuilder _ content: () -> HTML) -> HTML {
        HTML("dl", .class("facts"), content: content)
    }

    public static func fact(_ name: String, @HTMLBuilder _ value: () -> HTML) -> HTML {
        HTML([HTML("dt") { name }, HTML("dd", content: value)])
    }

    public static func fact(_ name: String, _ value: String) -> HTML { fact(name) { HTML.value(value) } }

    /// Creates a message that stands out, from ``prose(_:)`` and any further content.
    public static func notice(
        _ text: String, _ tone: Tone = .neutral, title: String = "", @HTMLBuilder content: () -> HTML = { HTML() }
    ) -> HTML {
        HTML("div", .class("notice \(tone.rawValue)")) {
            HTML.icon(tone == .neutral ? .info : tone.icon)
            HTML("div") {
                if !title.isEmpty { HTML("strong") { title } }
                if !text.isEmpty { HTML.paragraph(text) }
                content()
            }
        }
    }

    /// Says why there is nothing to show, and what to do next.
    public static func emptyState(
        _ title: String, _ text: String, icon: Icon = .search, @HTMLBuilder actions: () -> HTML = { HTML() }
    ) -> HTML {
        let actions = actions()
        return HTML("div", .class("empty")) {
            HTML.icon(icon)
            HTML("h2") { title }
            HTML.paragraph(text)
            if !actions.isEmpty { HTML.row { actions } }
        }
    }

    /// Shows how much of something is in use. The bar changes its colour at 80 % and at 90 %.
    ///
    /// - Parameter text: The same in words, such as "3.1 of 8 GiB".
    public static func meter(_ label: String, value: Double, of total: Double, text: String) -> HTML {
        let share = total > 0 && value.isFinite ? min(max(value / total, 0), 1) : 0
        return HTML("label", .class("meter")) {
            HTML("span") { label }
            HTML.muted(text)
            HTML(
                "meter", Attribute("value", "\(Int(share * 100))"), Attribute("max", "100"), Attribute("low", "80"),
                Attribute("high", "90"), Attribute("optimum", "0"))
        }
    }

    /// Shows how much of some work is done.
    public static func progress(_ label: String, done: Int, of total: Int, text: String) -> HTML {
        HTML("label", .class("meter")) {
            HTML("span") { label }
            HTML.muted(text)
            HTML("progress", Attribute("value", "\(done)"), Attribute("max", "\(max(total, 1))"))
        }
    }

    /// Shows a command, YAML or a log, with a button that copies it.
    public static func codeBlock(_ text: String) -> HTML {
        HTML("div", .class("code-block")) {
            HTML("pre", Attribute("tabindex", "0")) { HTML.code(text) }
            HTML("button", .class("button small needs-script"), Attribute("type", "button"), Attribute("data-copy")) {
                "Copy"
            }
        }
    }

    /// Hides content until the user opens it.
    public static func disclosure(_ summary: String, isOpen: Bool = false, @HTMLBuilder content: () -> HTML) -> HTML {
        HTML("details", .class("disclosure"), isOpen ? Attribute("open") : nil) {
            HTML("summary") { summary }
            HTML.stack(content)
        }
    }

    /// Creates a bulleted list of ``prose(_:)``.
    public static func bullets(_ texts: [String]) -> HTML {
        HTML("ul", .class("bullets")) { for text in texts { HTML("li") { HTML.prose(text) } } }
    }

    /// Creates tabs within the content. Those of a page's header come from ``Page/tabs``.
    ///
    /// - Parameter current: The path of the current tab.
    public static func tabs(_ links: [PageLink], current: String, label: String = "Views") -> HTML {
        HTML("nav", .class("tabs"), Attribute("aria-label", label)) {
            for link in links {
                HTML("a", .href(link.path), link.path == current ? Attribute("aria-current", "page") : nil) {
                    link.title
                    if let count = link.count { HTML("span", .class("count")) { "\(count)" } }
                }
            }
        }
    }
}
