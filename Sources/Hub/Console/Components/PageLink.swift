/// A breadcrumb or a tab.
struct PageLink: Sendable, Hashable {
    var title: String
    var path: String
    /// A number beside a tab's title.
    var count: Int?

    init(_ title: String, _ path: String, count: Int? = nil) {
        self.title = title
        self.path = path
        self.count = count
    }
}
