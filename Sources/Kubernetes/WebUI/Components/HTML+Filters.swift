public import HTML

extension HTML {
    /// Creates the search field and the filters above a list. They set parameters of the page's address, which the
    /// route reads as `query.search` and `query["health"]`; it does the filtering.
    ///
    ///     HTML.filterBar(query, search: "Search clusters") {
    ///         HTML.filter(query, "health", "Health", [Choice("red", "Unavailable")])
    ///     }
    public static func filterBar(
        _ query: PageQuery, search label: String, @HTMLBuilder _ filters: () -> HTML = { HTML() }
    ) -> HTML {
        let input = HTML(
            "input", Attribute("type", "search"), Attribute("name", "search"), Attribute("value", query.search),
            Attribute("placeholder", label), Attribute("aria-label", label), Attribute("aria-keyshortcuts", "/"))
        return HTML("form", .class("filters"), Attribute("role", "search")) {
            for name in ["project", "sort"] { if let value = query[name] { HTML.hidden(name, value) } }
            HTML("div", .class("search")) { HTML([.icon(.search), input]) }
            filters()
            HTML("button", .class("button without-script")) { "Filter" }
        }
    }

    /// Creates a filter for ``filterBar(_:search:_:)``. Its first option is "all".
    public static func filter(_ query: PageQuery, _ name: String, _ label: String, _ choices: [Choice]) -> HTML {
        HTML("select", Attribute("name", name), Attribute("aria-label", label)) {
            HTML.options([Choice("", "\(label): all")] + choices, selected: query[name] ?? "")
        }
    }

    /// Creates the options of a `select`. A selected value that is not among the choices is added, not lost.
    public static func options(_ choices: [Choice], selected: String) -> HTML {
        let isListed = selected.isEmpty || choices.contains { $0.value == selected }
        return HTML(
            (isListed ? choices : choices + [Choice(selected)]).map { choice in
                HTML("option", Attribute("value", choice.value), choice.value == selected ? Attribute("selected") : nil)
                { choice.label }
            })
    }
}

extension HTML {
    /// Creates a list for ``filterBar(_:search:_:)`` that has no option "all". The first choice is the default.
    public static func choice(_ query: PageQuery, _ name: String, _ label: String, _ choices: [Choice]) -> HTML {
        HTML("select", Attribute("name", name), Attribute("aria-label", label)) {
            options(choices, selected: query[name] ?? choices.first?.value ?? "")
        }
    }
}
