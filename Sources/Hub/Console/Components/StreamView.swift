import CorbelAPI
import HTML
import WebUI

/// The elements that `streams.js` connects to a path of the site gateway.
enum StreamView {
    /// Shows the lines of a log, and hides those that lack the text in the page's search field.
    static func log(_ path: String, _ parameters: [(name: String, value: String)]) -> HTML {
        view("log", path, parameters) { HTML("pre", Attribute("tabindex", "0"), Attribute("aria-label", "Log")) }
    }

    /// A terminal. It connects when the user asks, so that no link can open a shell.
    static func terminal(_ path: String, _ parameters: [(name: String, value: String)] = []) -> HTML {
        view("terminal", path, parameters, button: "Open shell") { HTML("div", .class("stream-display")) }
    }

    static func screen(_ path: String) -> HTML {
        view("screen", path, [], button: "Connect") { HTML("div", .class("stream-display")) }
    }

    private static func view(
        _ kind: String, _ path: String, _ parameters: [(name: String, value: String)], button: String? = nil,
        content: () -> HTML
    ) -> HTML {
        let url = "\(ConsolePath.streams)\(path)?\(FormEncoding.encode(parameters))"
        // A page that is rendered again keeps the element for as long as its address stays the same.
        return HTML(
            "div", .class("stream"), Attribute("data-stream", kind), Attribute("data-key", url), Attribute("data-keep")
        ) {
            HTML.row {
                if let button { HTML("button", .class("button primary"), Attribute("type", "button")) { button } }
                HTML("span", .class("muted"), Attribute("role", "status")) { "This needs JavaScript." }
            }
            content()
        }
    }
}
