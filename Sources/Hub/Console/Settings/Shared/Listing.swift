import CorbelAPI
import HTML
import ResourceClient
import WebUI

/// The objects of a kind of which there are usually few, such as users.
struct Listing<Item> {
    static var limit: Int { 2000 }

    var items: [Item]
    /// Whether there are more than ``limit``.
    var isTruncated = false

    /// Returns a search field and a table of the items that it finds.
    ///
    /// - Parameters:
    ///   - text: What the search looks at.
    ///   - empty: What to show if there are no items at all.
    func table(
        _ query: PageQuery, search label: String, text: (Item) -> String, empty: HTML, columns: [TableColumn<Item>]
    ) -> HTML {
        let search = query.search.lowercased()
        let found = items.filter { search.isEmpty || text($0).lowercased().contains(search) }
        let nothing = HTML.emptyState("Nothing matches", "Change the search, or clear it.")
        let warning = HTML.notice("Only the first \(Self.limit) are included. `corbel get` lists all.", .warning)
        let rows = HTML.table(found, query: query, empty: nothing, columns: columns)
        let table = HTML([.filterBar(query, search: label), rows])
        return HTML([isTruncated ? warning : HTML(), items.isEmpty ? empty : table])
    }
}

extension PageContext {
    /// - Parameter namespace: `nil` for a cluster-scoped kind, or for all namespaces.
    /// - Throws: `forbidden`, unlike ``list(_:in:labels:fields:limit:)``.
    func listing<Kind: TypedResource>(_: Kind.Type, in namespace: String?) async throws -> Listing<Kind> {
        var options = ListOptions(namespace: namespace)
        options.limit = Listing<Kind>.limit
        let list = try await client.list(Kind.groupKind, options)
        return Listing(items: list.items.map { Kind(json: $0.json) }, isTruncated: !list.continueToken.isEmpty)
    }
}
