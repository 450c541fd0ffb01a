import APIServer
import HTML

/// A complete document around the content of a page.
struct PageLayout {
    let page: any Page
    let navigation: Navigation

    private var isStandalone: Bool { page.isStandalone || navigation.request.user.isAnonymous }

    /// - Parameter notice: The result of the action that has led here; empty if there is none.
    func document(notice: String) -> [UInt8] {
        let html = HTML("html", Attribute("lang", "en"), Attribute("data-theme", navigation.theme.rawValue)) {
            head
            HTML("body", .class(isStandalone ? "standalone" : "with-sidebar")) {
                if isStandalone { Sidebar.brand() } else { frame }
                HTML("div", .class("sheet")) {
                    if !notice.isEmpty { flash(notice) }
                    main
                }
                HTML("div", Attribute("id", "connection"), Attribute("role", "status"))
            }
        }
        return Array(("<!doctype html>\n" + html.markup + "\n").utf8)
    }

    /// The part that live updates replace. The answer to a POST is never live, since its address may show other things.
    var main: HTML {
        let isLive = page.isLive && navigation.request.isRead
        return HTML("main", Attribute("id", "main"), Attribute("tabindex", "-1"), isLive ? Attribute("data-live") : nil)
        {
            header
            HTML.stack { page.content }
        }
    }

    private var head: HTML {
        HTML("head") {
            HTML("meta", Attribute("charset", "utf-8"))
            HTML("meta", Attribute("name", "viewport"), Attribute("content", "width=device-width, initial-scale=1"))
            HTML("title") { "\(page.title) · Corbel" }
            HTML("link", Attribute("rel", "icon"), .href(Asset.icon.url))
            HTML("link", Attribute("rel", "stylesheet"), .href(Asset.style.url))
            HTML("script", Attribute("type", "module"), Attribute("src", Asset.script.url))
        }
    }

    @HTMLBuilder private var frame: HTML {
        HTML("a", .class("button skip-link"), .href("#main")) { "Skip to content" }
        HTML("header", .class("top-bar")) {
            HTML("button", .class("button quiet"), Attribute("popovertarget", Sidebar.id)) {
                HTML([.icon(.menu), .spoken("Menu")])
            }
            Sidebar.brand()
        }
        Sidebar(current: page.section, navigation: navigation).html
    }

    private func flash(_ notice: String) -> HTML {
        HTML("div", .class("flash"), Attribute("role", "status")) { HTML.notice(notice, .success) }
    }

    private var header: HTML {
        let (status, actions, tabs) = (page.status, page.actions, page.tabs)
        let notes = [page.subtitle, status?.detail ?? ""].filter { !$0.isEmpty }
        return HTML("header", .class("page-header")) {
            breadcrumbs
            HTML("div", .class("page-title")) {
                HTML("h1") { page.title }
                if let status { status.badge }
                if !actions.isEmpty { HTML.row { actions } }
            }
            if !notes.isEmpty { HTML("p") { for note in notes { HTML("span") { HTML.prose(note) } } } }
            if !tabs.isEmpty { HTML.tabs(tabs, current: currentTab(of: tabs), label: page.title) }
        }
    }

    /// The section and the pages above this one. A section's own page has none.
    private var breadcrumbs: HTML {
        var links = page.breadcrumbs
        if let section = page.section, section.rawValue != page.title, section.path != navigation.request.path,
            links.first?.path != section.path
        {
            links.insert(PageLink(section == .system ? "System" : section.rawValue, section.path), at: 0)
        }
        guard !links.isEmpty else { return HTML() }
        return HTML("nav", .class("breadcrumbs"), Attribute("aria-label", "Breadcrumbs")) {
            for link in links { HTML.link(link.path, link.title) }
        }
    }

    private func currentTab(of tabs: [PageLink]) -> String {
        let address = navigation.address
        if tabs.contains(where: { $0.path == address.url }) { return address.url }
        let path = PageQuery(path: address.path).url + "/"
        let above = tabs.map(\.path).filter { path.hasPrefix($0.prefix { $0 != "?" } + "/") }
        return above.max { $0.prefix { $0 != "?" }.count < $1.prefix { $0 != "?" }.count } ?? ""
    }
}
