/// Rows by name, kept in that order so that no page has to sort thousands of them.
struct SortedRows<Row: Sendable>: Sendable {
    private(set) var names: [String] = []
    private(set) var rows: [Row] = []

    var isEmpty: Bool { names.isEmpty }

    subscript(name: String) -> Row? {
        get {
            let (index, exists) = position(of: name)
            return exists ? rows[index] : nil
        }
        set {
            switch (position(of: name), newValue) {
            case ((let index, true), let row?): rows[index] = row
            case ((let index, true), nil):
                names.remove(at: index)
                rows.remove(at: index)
            case ((let index, false), let row?):
                names.insert(name, at: index)
                rows.insert(row, at: index)
            case ((_, false), nil): break
            }
        }
    }

    /// Returns where a name is, or would be inserted.
    private func position(of name: String) -> (index: Int, exists: Bool) {
        var (low, high) = (0, names.count)
        while low < high {
            let middle = (low + high) / 2
            if names[middle] < name { low = middle + 1 } else { high = middle }
        }
        return (low, low < names.count && names[low] == name)
    }
}
