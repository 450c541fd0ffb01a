public import HTML

extension HTML {
    public static let rowsPerPage = 50

    /// Creates a short table from its cells.
    public static func table(_ headings: [String], _ rows: [[HTML]]) -> HTML {
        table(
            rows,
            columns: headings.enumerated().map { index, heading in
                TableColumn<[HTML]>(heading, isTrailing: heading.isEmpty) { cells in
                    if index < cells.count { cells[index] }
                }
            })
    }

    /// Creates a table. With a query, it is sorted by `?sort=` and shows the 50 rows of `?page=`; only those are
    /// rendered, so it takes thousands of rows.
    ///
    ///     let columns: [TableColumn<HostRow>] = [
    ///         TableColumn("Name", sortedBy: \.name) { HTML.link($0.path, $0.name) },
    ///         TableColumn("Cores", isTrailing: true) { "\($0.cores)" },
    ///     ]
    ///     HTML.table(rows, query: context.query, id: \.path, empty: .emptyState(…), columns: columns)
    ///
    /// - Parameters:
    ///   - rows: In the order that applies until the user chooses one.
    ///   - id: Identifies a row across live updates.
    ///   - empty: What to show if there are no rows.
    public static func table<Row>(
        _ rows: [Row], query: PageQuery? = nil, id: ((Row) -> String)? = nil, empty: HTML = HTML(),
        columns: [TableColumn<Row>]
    ) -> HTML {
        guard !rows.isEmpty else { return empty }
        guard let query else { return HTML("div", .class("table")) { grid(rows, nil, id, columns) } }
        let order = query["sort"] ?? ""
        let column = columns.first { order == $0.key || order == "-" + $0.key }
        let sorted = column?.sort?(rows, order.hasPrefix("-")) ?? rows
        let pages = (rows.count + rowsPerPage - 1) / rowsPerPage
        let page = min(max(query["page"].flatMap { Int($0) } ?? 1, 1), pages)
        let shown = (page - 1) * rowsPerPage..<min(page * rowsPerPage, rows.count)
        let footer = pagination(
            "\(shown.lowerBound + 1)–\(shown.upperBound) of \(rows.count)",
            previous: page > 1 ? query.setting("page", to: "\(page - 1)").url : nil,
            next: page < pages ? query.setting("page", to: "\(page + 1)").url : nil)
        return HTML("div", .class("table")) {
            grid(Array(sorted[shown]), query, id, columns)
            if pages > 1 { footer }
        }
    }

    /// Creates the links between the pages of a list.
    public static func pagination(_ text: String, previous: String?, next: String?) -> HTML {
        HTML("nav", .class("pagination"), Attribute("aria-label", "Pages")) {
            HTML.muted(text)
            if let previous { HTML.button("Previous", link: previous, style: .small) }
            if let next { HTML.button("Next", link: next, style: .small) }
        }
    }

    private static func grid<Row>(
        _ rows: [Row], _ query: PageQuery?, _ id: ((Row) -> String)?, _ columns: [TableColumn<Row>]
    ) -> HTML {
        let lines = rows.map { row in
            HTML("tr", id.map { Attribute("data-key", $0(row)) }) {
                for column in columns { cell(of: row, in: column) }
            }
        }
        return HTML("div", .class("scroll")) {
            HTML("table") {
                HTML("thead") { HTML("tr") { for column in columns { heading(column, query) } } }
                HTML("tbody") { HTML(lines) }
            }
        }
    }

    /// On a phone, a row wraps, and each cell shows its `data-label` in place of the heading.
    private static func cell<Row>(of row: Row, in column: TableColumn<Row>) -> HTML {
        let label = column.title.isEmpty ? nil : Attribute("data-label", column.title)
        return HTML("td", column.isTrailing ? .class("trailing") : nil, label) { column.cell(row) }
    }

    private static func heading<Row>(_ column: TableColumn<Row>, _ query: PageQuery?) -> HTML {
        let (scope, alignment) = (Attribute("scope", "col"), column.isTrailing ? Attribute.class("trailing") : nil)
        guard let query, column.sort != nil else {
            let title = column.title.isEmpty ? spoken("Actions") : HTML(text: column.title)
            return HTML("th", scope, alignment) { title }
        }
        let direction = [column.key: "ascending", "-" + column.key: "descending"][query["sort"] ?? ""]
        let next = query.setting("sort", to: direction == "ascending" ? "-" + column.key : column.key)
        return HTML("th", scope, alignment, direction.map { Attribute("aria-sort", $0) }) {
            HTML("a", .href(next.url)) { HTML([HTML(text: column.title), .icon(.chevronDown)]) }
        }
    }
}
