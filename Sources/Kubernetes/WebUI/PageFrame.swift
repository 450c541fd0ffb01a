public import HTML

/// The document, the sidebar and the header around the content of a page.
public struct PageFrame: Sendable {
    private static let sidebarID = "sidebar"

    public let style: Asset
    public let script: Asset

    public init(style: Asset, script: Asset) {
        self.style = style
        self.script = script
    }

    /// Returns a complete document.
    ///
    /// - Parameters:
    ///   - sidebar: `nil` for a page that stands alone, such as the sign-in.
    ///   - notice: The result of the action that has led here; empty if there is none.
    public func document(
        _ title: String, theme: String = "system", sidebar: HTML?, notice: String, main: HTML
    ) -> [UInt8] {
        let html = HTML("html", Attribute("lang", "en"), Attribute("data-theme", theme)) {
            head(title)
            HTML("body", .class(sidebar == nil ? "standalone" : "with-sidebar")) {
                if let sidebar { HTML([topBar, sidebar]) } else { Self.brand() }
                HTML("div", .class("sheet")) {
                    if !notice.isEmpty { flash(notice) }
                    main
                }
                HTML("div", Attribute("id", "connection"), Attribute("role", "status"))
            }
        }
        return Array(("<!doctype html>\n" + html.markup + "\n").utf8)
    }

    private func head(_ title: String) -> HTML {
        HTML("head") {
            HTML("meta", Attribute("charset", "utf-8"))
            HTML("meta", Attribute("name", "viewport"), Attribute("content", "width=device-width, initial-scale=1"))
            HTML("title") { "\(title) · Corbel" }
            HTML("link", Attribute("rel", "icon"), .href(Asset.icon.url))
            HTML("link", Attribute("rel", "stylesheet"), .href(style.url))
            HTML("script", Attribute("type", "module"), Attribute("src", script.url))
        }
    }

    @HTMLBuilder private var topBar: HTML {
        HTML("a", .class("button skip-link"), .href("#main")) { "Skip to content" }
        HTML("header", .class("top-bar")) {
            HTML("button", .class("button quiet"), Attribute("popovertarget", Self.sidebarID)) {
                HTML([.icon(.menu), .spoken("Menu")])
            }
            Self.brand()
        }
    }

    private func flash(_ notice: String) -> HTML {
        HTML("div", .class("flash"), Attribute("role", "status")) { HTML.notice(notice, .success) }
    }

    /// Creates the title of a page, with what belongs to it.
    public static func header(
        _ title: String, subtitle: String, status: DisplayStatus? = nil, actions: HTML, breadcrumbs: HTML = HTML(),
        tabs: HTML = HTML()
    ) -> HTML {
        let notes = [subtitle, status?.detail ?? ""].filter { !$0.isEmpty }
        return HTML("header", .class("page-header")) {
            breadcrumbs
            HTML("div", .class("page-title")) {
                HTML("h1") { title }
                if let status { status.badge }
                if !actions.isEmpty { HTML.row { actions } }
            }
            if !notes.isEmpty { HTML("p") { for note in notes { HTML("span") { HTML.prose(note) } } } }
            tabs
        }
    }

    /// Creates the sidebar, with `suffix` after the brand. On a phone it is a popover, which needs no script.
    public static func sidebar(suffix: String, @HTMLBuilder content: () -> HTML) -> HTML {
        HTML("aside", Attribute("id", sidebarID), .class("sidebar"), Attribute("popover")) {
            brand(suffix: suffix)
            content()
        }
    }

    private static func brand(suffix: String = "") -> HTML {
        HTML("a", .class("brand"), .href("/")) {
            HTML("img", Attribute("src", Asset.icon.url), Attribute("alt", ""))
            "Corbel"
            if !suffix.isEmpty { HTML("span", .class("tag")) { suffix } }
        }
    }

    /// Creates a link of the sidebar.
    public static func entry(_ label: String, _ url: String, _ icon: Icon?, _ isCurrent: Bool) -> HTML {
        HTML("a", .href(url), isCurrent ? Attribute("aria-current", "true") : nil) { HTML.caption(label, icon) }
    }

    /// Creates a menu of the sidebar, which shows its current value.
    public static func menu(
        _ icon: Icon, _ label: String, _ value: String, _ style: String, @HTMLBuilder items: () -> HTML
    ) -> HTML {
        HTML("details", .class("menu \(style)")) {
            HTML("summary") {
                HTML.icon(icon)
                HTML("span") { HTML([.detail(label), HTML("strong") { value }]) }
                HTML.icon(.chevronDown)
            }
            HTML("div", .class("menu-items"), content: items)
        }
    }
}
