/// The text of progress: permanent events, and on a terminal one status line that is replaced by the next.
struct ProgressText: Sendable {
    private static let clearLine = "\r\u{1B}[2K"

    let isLive: Bool
    let columns: Int
    private var hasStatus = false
    private var lastEvent = ""

    init(isLive: Bool, columns: Int) {
        self.isLive = isLive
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
        guard isLive else { return "" }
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
