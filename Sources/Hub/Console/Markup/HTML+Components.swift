import APIMachinery
import CorbelAPI
import HTML

// Components that pages share.
extension HTML {
    /// Shows how long ago something happened, with the exact time as a tooltip.
    static func ago(_ instant: Timestamp, now: Timestamp) -> HTML {
        HTML("time", Attribute("datetime", instant.rfc3339), Attribute("title", instant.rfc3339)) {
            HumanDuration.text(max(now - instant, .zero)) + " ago"
        }
    }

    /// Creates a row of a description list.
    static func definition(_ name: String, @HTMLBuilder _ value: () -> HTML) -> HTML {
        HTML([HTML("dt") { name }, HTML("dd", content: value)])
    }

    /// Creates a hidden form field with a preset value.
    static func hidden(_ name: String, _ value: String) -> HTML {
        HTML("input", Attribute("type", "hidden"), Attribute("name", name), Attribute("value", value))
    }

    /// Creates text in which the parts between backticks are marked as code.
    static func prose(_ text: String) -> HTML {
        let parts = text.split(separator: "`", omittingEmptySubsequences: false).map { HTML(text: String($0)) }
        guard !parts.count.isMultiple(of: 2) else { return HTML(text: text) }
        return HTML(parts.enumerated().map { index, part in index.isMultiple(of: 2) ? part : HTML("code") { part } })
    }

    static func link(_ url: String, _ text: String) -> HTML { HTML("a", .href(url)) { text } }

    static func table(_ headings: [String], _ rows: [[HTML]]) -> HTML {
        HTML("div", .class("scroll")) {
            HTML("table") {
                HTML("thead") { HTML("tr") { for heading in headings { HTML("th") { heading } } } }
                HTML("tbody") {
                    for row in rows {
                        HTML("tr") {
                            // On a phone, the style sheet shows `data-label` before each value.
                            for (heading, cell) in zip(headings, row) {
                                HTML("td", Attribute("data-label", heading)) { cell }
                            }
                        }
                    }
                }
            }
        }
    }

    /// Creates a form that consists of a single button, which posts to `url`.
    static func button(_ label: String, _ url: String, _ fields: [(name: String, value: String)] = []) -> HTML {
        HTML("form", Attribute("method", "post"), Attribute("action", url)) {
            for (name, value) in fields {
                HTML.hidden(name, value)
            }
            HTML("button") { label }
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
                HTML("p", .class("meta")) {
                    "Project \(project) · "
                    HTML.link(ConsolePath.anotherProject, "switch")
                }
            }
        }
    }
}
