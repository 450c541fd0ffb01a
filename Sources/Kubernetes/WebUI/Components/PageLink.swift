/// A breadcrumb or a tab.
public struct PageLink: Sendable, Hashable {
    public var title: String
    public var path: String
    /// A number beside a tab's title.
    public var count: Int?

    public init(_ title: String, _ path: String, count: Int? = nil) {
        self.title = title
        self.path = path
        self.count = count
    }
}
