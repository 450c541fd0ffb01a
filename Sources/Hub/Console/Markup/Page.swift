import HTML

/// The content of a page, which ``PageLayout`` wraps.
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
