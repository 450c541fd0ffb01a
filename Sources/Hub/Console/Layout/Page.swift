import HTML
import WebUI

/// What a page shows. ``PageLayout`` adds the sidebar, and a header with everything but the content.
///
/// Only `title`, `section` and `content` are required. Declare the others with exactly the types below, optionals
/// included: a property of another type would leave the default in place.
protocol Page: Sendable {
    /// The heading, and the title of the window. The content has no `h1` of its own.
    var title: String { get }
    /// The entry of the sidebar that leads to the page.
    var section: Section? { get }
    /// The pages between the section and this one.
    var breadcrumbs: [PageLink] { get }
    /// A line below the heading, as ``HTML/prose(_:)``.
    var subtitle: String { get }
    /// The badge beside the heading. Its detail appears below.
    var status: DisplayStatus? { get }
    /// The buttons of the header.
    @HTMLBuilder var actions: HTML { get }
    /// The tabs below the header. The current one is that with the longest path that the request's path starts with.
    var tabs: [PageLink] { get }
    /// Whether the page is rendered again, and updated in the browser, when the fleet changes and as time passes. Give
    /// an `id` to elements that change their position.
    var isLive: Bool { get }
    /// Whether the page is a narrow card without the sidebar, as for signing in.
    var isStandalone: Bool { get }
    /// Whether the page has a terminal or a screen, whose libraries create styles and images.
    var isInteractive: Bool { get }
    /// The blocks of the page, such as cards and tables. The layout puts space between them.
    @HTMLBuilder var content: HTML { get }
}

extension Page {
    var breadcrumbs: [PageLink] { [] }
    var subtitle: String { "" }
    var status: DisplayStatus? { nil }
    var actions: HTML { HTML() }
    var tabs: [PageLink] { [] }
    var isLive: Bool { false }
    var isStandalone: Bool { false }
    var isInteractive: Bool { false }
}
