import HTML
import WebUI

/// A page that needs no type of its own, such as a short form or a confirmation.
struct BasicPage: Page {
    let title: String
    let section: Section?
    let breadcrumbs: [PageLink]
    let subtitle: String
    let tabs: [PageLink]
    let content: HTML
    var status: DisplayStatus?
    var actions = HTML()
    var isLive = false
    var isInteractive = false

    init(
        _ title: String, section: Section?, breadcrumbs: [PageLink] = [], subtitle: String = "", tabs: [PageLink] = [],
        @HTMLBuilder content: () -> HTML
    ) {
        self.title = title
        self.section = section
        self.breadcrumbs = breadcrumbs
        self.subtitle = subtitle
        self.tabs = tabs
        self.content = content()
    }
}
