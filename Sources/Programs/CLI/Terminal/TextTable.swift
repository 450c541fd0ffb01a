/// A table in kubectl's format: left-aligned columns, three spaces apart.
struct TextTable: Sendable, Hashable {
    var header: [String]
    var rows: [[String]]

    init(_ header: [String], _ rows: [[String]] = []) {
        self.header = header
        self.rows = rows
    }

    /// The header in capitals, and the rows.
    var text: String { Self.text(of: [header.map { $0.uppercased() }] + lines, widths) }

    /// The rows alone, in the columns of a table that was printed before.
    func rows(below other: TextTable) -> String { Self.text(of: lines, other.widths) }

    /// The rows, each as a single line whatever its cells contain, so that no cell can forge a row.
    private var lines: [[String]] { rows.map { $0.map(TerminalText.line) } }

    private var widths: [Int] {
        let all = [header] + lines
        return header.indices.map { column in
            all.map { $0.indices.contains(column) ? $0[column].count : 0 }.max() ?? 0
        }
    }

    private static func text(of lines: [[String]], _ widths: [Int]) -> String {
        lines.map { cells in
            let padded = zip(cells, widths).map { cell, width in
                cell + String(repeating: " ", count: max(0, width - cell.count))
            }
            let line = padded.joined(separator: "   ")
            return String(line.reversed().drop { $0 == " " }.reversed()) + "\n"
        }.joined()
    }
}
