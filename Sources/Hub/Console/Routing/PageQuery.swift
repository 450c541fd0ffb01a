import Effects

/// The address of a page. Lists keep their search, filters, order and page number in it.
struct PageQuery: Sendable {
    let path: String
    let pairs: [(name: String, value: String)]

    init(path: String, _ pairs: [(name: String, value: String)] = []) {
        self.path = path
        self.pairs = pairs
    }

    /// The first value of a parameter; `nil` if it is absent or empty.
    subscript(name: String) -> String? { pairs.first { $0.name == name && !$0.value.isEmpty }?.value }

    /// The text in the search field of ``HTML/filterBar(_:search:_:)``.
    var search: String { String((self["search"] ?? "").prefix(100)) }

    /// The path and the query, encoded.
    var url: String {
        let encoded = ConsolePath.of(path.split(separator: "/").map(String.init))
        return pairs.isEmpty ? encoded : encoded + "?" + FormEncoding.encode(pairs)
    }

    /// Returns the address with one parameter changed, or removed by `nil`. It leads to the first page of a list.
    func setting(_ name: String, to value: String?) -> PageQuery {
        let others = pairs.filter { $0.name != name && $0.name != "page" && !$0.value.isEmpty }
        return PageQuery(path: path, others + (value.map { [(name: name, value: $0)] } ?? []))
    }
}
