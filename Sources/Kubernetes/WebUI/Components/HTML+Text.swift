import APIMachinery
public import CorbelAPI
public import HTML

// Components within a line of text.
extension HTML {
    /// Shows a status with a colour, a symbol and a word.
    public static func badge(_ label: String, _ tone: Tone) -> HTML {
        HTML("span", .class("badge \(tone.rawValue)")) {
            HTML.icon(tone.icon)
            label
        }
    }

    /// Shows values without a status, such as labels, roles or versions.
    public static func tags(_ texts: [String]) -> HTML {
        HTML("span", .class("tags")) { for text in texts { HTML("span", .class("tag")) { text } } }
    }

    /// Shows how long ago something happened, with the exact time as a tooltip; a dash for `nil`.
    public static func ago(_ instant: Timestamp?, now: Timestamp) -> HTML {
        guard let instant else { return dash }
        return HTML("time", Attribute("datetime", instant.rfc3339), Attribute("title", instant.dateAndTime)) {
            HumanDuration.text(max(now - instant, .zero)) + " ago"
        }
    }

    /// Creates text in which the parts between backticks are marked as code.
    public static func prose(_ text: String) -> HTML {
        let parts = text.split(separator: "`", omittingEmptySubsequences: false).map { HTML(text: String($0)) }
        guard !parts.count.isMultiple(of: 2) else { return HTML(text: text) }
        return HTML(parts.enumerated().map { index, part in index.isMultiple(of: 2) ? part : HTML("code") { part } })
    }

    /// Creates a paragraph of ``prose(_:)``.
    public static func paragraph(_ text: String) -> HTML { HTML("p") { HTML.prose(text) } }

    public static func link(_ url: String, _ text: String) -> HTML { HTML("a", .href(url)) { text } }

    public static func code(_ text: String) -> HTML { HTML("code") { text } }

    /// Creates secondary text.
    public static func muted(_ text: String) -> HTML { HTML("span", .class("muted")) { text } }

    /// Creates a second, smaller line, as below the name in a table's cell. An empty one is left out.
    public static func detail(_ text: String) -> HTML {
        text.isEmpty ? HTML() : HTML("span", .class("detail")) { HTML.prose(text) }
    }

    /// Creates text that only screen readers present.
    public static func spoken(_ text: String) -> HTML { HTML("span", .class("visually-hidden")) { text } }

    /// Shows a text, or a dash if it is absent or empty.
    public static func value(_ text: String?) -> HTML { text.flatMap { $0.isEmpty ? nil : HTML(text: $0) } ?? dash }

    /// Stands for a value that is absent.
    public static var dash: HTML { HTML("span", .class("absent")) { "–" } }
}
