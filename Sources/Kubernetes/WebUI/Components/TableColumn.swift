public import HTML

/// A column of ``HTML/table(_:query:id:empty:columns:)``.
public struct TableColumn<Row> {
    public let title: String
    /// Whether the cells are aligned at their end, as for numbers and buttons.
    public let isTrailing: Bool
    public let cell: (Row) -> HTML
    /// Sorts rows, and keeps the order of equal ones; `nil` if the column cannot be sorted.
    public private(set) var sort: ((_ rows: [Row], _ isDescending: Bool) -> [Row])?

    /// - Parameter title: Empty for a column of buttons.
    public init(_ title: String, isTrailing: Bool = false, @HTMLBuilder cell: @escaping (Row) -> HTML) {
        self.title = title
        self.isTrailing = isTrailing
        self.cell = cell
    }

    /// Creates a column whose heading sorts the table.
    public init<Key: Comparable>(
        _ title: String, sortedBy key: @escaping (Row) -> Key, isTrailing: Bool = false,
        @HTMLBuilder cell: @escaping (Row) -> HTML
    ) {
        self.init(title, isTrailing: isTrailing, cell: cell)
        sort = { rows, isDescending in
            let keys = rows.map(key)
            return rows.indices.sorted { isDescending ? keys[$1] < keys[$0] : keys[$0] < keys[$1] }.map { rows[$0] }
        }
    }

    /// The value of `?sort=` for this column. With a leading `-`, the order is descending.
    public var key: String { title.lowercased().split(separator: " ").joined(separator: "-") }
}
