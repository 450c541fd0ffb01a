import HTML

/// A complete document around the content of a page.
struct PageLayout {
    let page: any Page
    /// The signed-in user; `nil` before signing in.
    let user: String?

    var document: [UInt8] {
        let html = HTML("html", Attribute("lang", "en")) {
            head
            HTML("body") {
                header
                HTML("main", page.isLive ? Attribute("data-live") : nil) { page.content }
                HTML("footer", Attribute("hidden"), Attribute("role", "status"))
            }
        }
        return Array(("<!doctype html>\n" + html.markup + "\n").utf8)
    }

    private var head: HTML {
        HTML("head") {
            HTML("meta", Attribute("charset", "utf-8"))
            HTML(
                "meta", Attribute("name", "viewport"), Attribute("content", "width=device-width, initial-scale=1"))
            HTML("title") { "\(page.title) · Corbel" }
            HTML("link", Attribute("rel", "icon"), .href("data:,"))
            HTML("link", Attribute("rel", "stylesheet"), .href(ConsolePath.asset(Asset.style)))
            HTML("script", Attribute("type", "module"), Attribute("src", ConsolePath.asset(Asset.script)))
        }
    }

    private var header: HTML {
        HTML("header") {
            HTML("a", .class("brand"), .href(ConsolePath.root)) { "Corbel" }
            if let user {
                HTML("nav") {
                    for section in Section.allCases {
                        HTML(
                            "a", .href(section.path),
                            section == page.section ? Attribute("aria-current", "page") : nil
                        ) { section.rawValue }
                    }
                }
                HTML("form", Attribute("method", "post"), Attribute("action", ConsolePath.signOut)) {
                    HTML("span", .class("user")) { user }
                    HTML("button", .class("link")) { "Sign out" }
                }
            }
        }
    }
}
