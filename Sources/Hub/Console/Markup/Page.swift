import CorbelAPI

/// The content of a page, within the frame that all pages share.
protocol Page: Sendable {
    var title: String { get }
    /// The menu entry that leads to the page.
    var section: Section? { get }
    /// Whether the page changes by itself, so that the script keeps it up to date.
    var isLive: Bool { get }
    @HTMLBuilder var content: HTML { get }
}

extension Page {
    var isLive: Bool { true }
}

/// The entries of the menu.
enum Section: String, Sendable, CaseIterable {
    case clusters = "Clusters"
    case hosts = "Hosts"

    var path: String {
        switch self {
        case .clusters: ConsolePath.root
        case .hosts: ConsolePath.hosts
        }
    }
}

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
            HTML("a", .class("mark"), .href(ConsolePath.root)) { "Corbel" }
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
                    HTML("button", .class("quiet")) { "Sign out" }
                }
            }
        }
    }
}
