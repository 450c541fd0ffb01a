import CorbelAPI

/// A value with its label, on the machine's screen.
public struct ScreenFact: Sendable, Hashable {
    let label: String
    let value: String

    public init(_ label: String, _ value: String) {
        self.label = label
        self.value = value
    }

    /// Returns a title, and below it the facts in two columns.
    public static func lines(_ title: String, _ facts: [ScreenFact], width: Int) -> [String] {
        let indent = max(9, (facts.map(\.label.count).max() ?? 0) + 1)
        var lines = ["Corbel: \(title)", ""]
        for fact in facts {
            for (row, text) in wrap(fact.value, to: width - indent).enumerated() {
                let label = row == 0 ? fact.label : ""
                lines.append(label + String(repeating: " ", count: indent - label.count) + text)
            }
        }
        return lines
    }

    /// Breaks a text into lines, between words where possible. The text may come from the network, so it loses
    /// everything that a terminal or agetty would interpret.
    static func wrap(_ text: String, to width: Int) -> [String] {
        let words = text.utf8.split { !(0x21...0x7E).contains($0) || $0 == UInt8(ascii: "\\") }
        var lines: [String] = []
        for word in words.map({ String(repairing: $0) }) {
            if let last = lines.last, last.count + 1 + word.count <= width {
                lines[lines.count - 1] += " " + word
            } else {
                lines += stride(from: 0, to: word.count, by: width).map { String(word.dropFirst($0).prefix(width)) }
            }
        }
        return lines
    }
}
