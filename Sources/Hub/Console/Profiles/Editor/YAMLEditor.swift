import CorbelAPI
import HTML
import WebUI

/// A text area for YAML with its findings below. The script adds line numbers, and marks the lines of the findings.
struct YAMLEditor {
    let name: String
    let label: String
    let text: String
    let findings: [Finding]

    var html: HTML {
        let id = "field-\(name)"
        let rows = min(max(text.utf8.count { $0 == UInt8(ascii: "\n") } + 3, 8), 28)
        let attributes: [Attribute?] = [
            Attribute("id", id), Attribute("name", name), Attribute("rows", "\(rows)"), Attribute("wrap", "off"),
            Attribute("spellcheck", "false"), Attribute("autocapitalize", "none"),
            Attribute("aria-describedby", "\(id)-notes"),
            findings.contains(where: \.isError) ? Attribute("aria-invalid", "true") : nil,
        ]
        // Browsers drop a line break that follows the start tag.
        let area = HTML("textarea", attributes: attributes) { "\n" + text }
        return HTML("div", .class("field")) {
            HTML("label", Attribute("for", id)) { label }
            HTML("div", .class("yaml-editor")) { area }
            HTML("div", Attribute("id", "\(id)-notes")) { HTML(findings.map { note($0) }) }
        }
    }

    private func note(_ finding: Finding) -> HTML {
        let kind = finding.isError ? "Error" : "Warning"
        var place = HTML("strong") { kind }
        if let line = finding.line {
            let attributes: [Attribute?] = [
                .class("profile-link"), Attribute("type", "button"), Attribute("data-line", "\(line)"),
                Attribute("data-tone", finding.tone.rawValue),
            ]
            place = HTML("button", attributes: attributes) { "\(kind) at line \(line)" }
        }
        return HTML("p", .class("yaml-note \(finding.tone.rawValue)")) {
            HTML.icon(finding.tone.icon)
            HTML("span") { HTML([place, HTML(text: ": "), HTML.prose(finding.message)]) }
        }
    }
}
