import CorbelAPI
import Effects

/// The address of a page. Lists keep their search, filters, order and page number in it.
public struct PageQuery: Sendable {
    public let path: String
    public let pairs: [(name: String, value: String)]

    public init(path: String, _ pairs: [(name: String, value: String)] = []) {
        self.path = path
        self.pairs = pairs
    }

    /// The first value of a parameter; `nil` if it is absent or empty.
    public subscript(name: String) -> String? { pairs.first { $0.name == name && !$0.value.isEmpty }?.value }

    /// The text in the search field of ``HTML/filterBar(_:search:_:)``.
    public var search: String { String((self["search"] ?? "").prefix(100)) }

    /// The path and the query, encoded.
    public var url: String {
        let encoded = "/" + path.split(separator: "/").map { PercentEncoding.encode(String($0)) }.joined(separator: "/")
        return pairs.isEmpty ? encoded : encoded + "?" + FormEncoding.encode(pairs)
    }

    /// Returns the address with one parameter changed, or removed by `nil`. It leads to the first page of a list.
    public func setting(_ name: String, to value: String?) -> PageQuery {
        let others = pairs.filter { $0.name != name && $0.name != "page" && !$0.value.isEmpty }
        return PageQuery(path: path, others + (value.map { [(name: name, value: $0)] } ?? []))
    }
}
