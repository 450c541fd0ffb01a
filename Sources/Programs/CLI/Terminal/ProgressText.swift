/// Renders progress: one line for each event and, on a TTY, a status line that is overwritten.
struct ProgressText: Sendable {
    private static let clearLine = "\r\u{1B}[2K"

    let isTTY: Bool
    let columns: Int
    private var hasStatus = false
    private var lastEvent = ""

    init(isTTY: Bool, columns: Int) {
        self.isTTY = isTTY
        self.columns = columns
    }

    /// Returns the text to write for an event; empty if it repeats the last one.
    mutating func event(_ text: String) -> String {
        guard text != lastEvent else { return "" }
        lastEvent = text
        return end() + text + "\n"
    }

    /// Returns the text to write for a temporary status; empty without a terminal.
    mutating func status(_ text: String) -> String {
        guard isTTY else { return "" }
        let start = hasStatus ? Self.clearLine : ""
        hasStatus = true
        return start + (text.count < columns ? text : text.prefix(max(columns - 2, 0)) + "…")
    }

    /// Returns the text to write before any other output to the terminal.
    mutating func end() -> String {
        defer { hasStatus = false }
        return hasStatus ? Self.clearLine : ""
    }
}
