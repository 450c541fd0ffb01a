import APIMachinery
import CorbelAPI

// Fragments that pages share.

/// The state of something at a glance: a colour and a mark, never the colour alone.
enum Tone: String, Sendable, Comparable {
    /// Broken: an operator has to look at it.
    case bad
    /// Waiting for an operator's decision.
    case asks
    /// Serving, but impaired.
    case warns
    /// Unknown.
    case silent
    /// In progress.
    case busy
    case good

    private var urgency: Int {
        switch self {
        case .bad: 0
        case .asks: 1
        case .warns: 2
        case .silent: 3
        case .busy: 4
        case .good: 5
        }
    }

    /// Sorts the most urgent first.
    static func < (left: Tone, right: Tone) -> Bool { left.urgency < right.urgency }
}

extension HTML {
    static func badge(_ tone: Tone, _ word: String) -> HTML {
        HTML("span", .class("badge \(tone.rawValue)")) { word }
    }

    /// Shows how long ago something happened, with the exact time as a tooltip.
    static func ago(_ moment: Timestamp, now: Timestamp) -> HTML {
        HTML("time", Attribute("datetime", moment.rfc3339), Attribute("title", moment.rfc3339)) {
            HumanDuration.text(max(now - moment, .zero)) + " ago"
        }
    }

    /// Creates a row in a list of facts: a name and its value.
    static func fact(_ name: String, @HTMLBuilder _ value: () -> HTML) -> HTML {
        HTML([HTML("dt") { name }, HTML("dd", content: value)])
    }

    /// Creates a hidden form field with a preset value.
    static func hidden(_ name: String, _ value: String) -> HTML {
        HTML("input", Attribute("type", "hidden"), Attribute("name", name), Attribute("value", value))
    }

    /// Creates text whose commands, between backticks as on a terminal, are marked as code.
    static func prose(_ text: String) -> HTML {
        let parts = text.split(separator: "`", omittingEmptySubsequences: false).map { HTML(text: String($0)) }
        guard !parts.count.isMultiple(of: 2) else { return HTML(text: text) }
        return HTML(parts.enumerated().map { index, part in index.isMultiple(of: 2) ? part : HTML("code") { part } })
    }

    static func link(_ address: String, _ text: String) -> HTML { HTML("a", .href(address)) { text } }

    static func table(_ headings: [String], _ rows: [[HTML]]) -> HTML {
        HTML("div", .class("scroll")) {
            HTML("table") {
                HTML("thead") { HTML("tr") { for heading in headings { HTML("th") { heading } } } }
                HTML("tbody") {
                    for row in rows {
                        HTML("tr") {
                            // On a phone, each value has its heading beside it.
                            for (heading, cell) in zip(headings, row) {
                                HTML("td", Attribute("data-label", heading)) { cell }
                            }
                        }
                    }
                }
            }
        }
    }

    /// Creates a form that consists of a single button, which posts to the address.
    static func button(_ word: String, _ address: String, _ fields: [(name: String, value: String)] = []) -> HTML {
        HTML("form", Attribute("method", "post"), Attribute("action", address)) {
            for (name, value) in fields {
                HTML.hidden(name, value)
            }
            HTML("button") { word }
        }
    }

    /// Creates a search field for names within the current project.
    static func search(_ query: PageQuery, _ label: String) -> HTML {
        HTML("form", .class("search"), Attribute("role", "search")) {
            if let project = query.project { HTML.hidden("project", project) }
            HTML(
                "input", Attribute("type", "search"), Attribute("name", "search"), Attribute("value", query.search),
                Attribute("placeholder", label), Attribute("aria-label", label))
            if let project = query.project {
                HTML("p", .class("facts")) {
                    "Project \(project) · "
                    HTML.link(ConsolePath.anotherProject, "switch")
                }
            }
        }
    }
}
