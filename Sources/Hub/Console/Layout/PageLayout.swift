import APIServer
import HTML
import WebUI

/// A complete document around the content of a page.
struct PageLayout {
    let page: any Page
    let navigation: Navigation

    private var isStandalone: Bool { page.isStandalone || navigation.request.user.isAnonymous }

    /// - Parameter notice: The result of the action that has led here; empty if there is none.
    func document(notice: String) -> [UInt8] {
        let sidebar = isStandalone ? nil : Sidebar(current: page.section, navigation: navigation).html
        return PageFrame(style: .style, script: .script).document(
            page.title, theme: navigation.theme.rawValue, sidebar: sidebar, notice: notice, main: main)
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

    private var header: HTML {
        let tabs = page.tabs
        return PageFrame.header(
            page.title, subtitle: page.subtitle, status: page.status, actions: page.actions, breadcrumbs: breadcrumbs,
            tabs: tabs.isEmpty ? HTML() : HTML.tabs(tabs, current: currentTab(of: tabs), label: page.title))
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
