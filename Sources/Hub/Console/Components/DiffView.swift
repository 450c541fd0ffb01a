import HTML
import Reports
import Revisions
import WebUI

/// Two texts side by side, with the changed words marked. Long runs of unchanged lines are folded, and a narrow
/// screen shows one column.
struct DiffView {
    /// The unchanged lines that stay visible on each side of a change.
    private static let contextLines = 3
    /// The most lines that a fold can show when it is opened.
    private static let foldLimit = 200
    /// The most rows that are sent. A note says how many changed lines follow them.
    private static let rowLimit = 2000
    /// The longest line whose words are compared, in bytes.
    private static let markLimit = 1000

    private let lines: SequenceDiff<Substring>
    private let titles: (old: String, new: String)

    /// Compares two texts. The titles are the headings of the columns.
    init(from old: String, to new: String, oldTitle: String = "Current", newTitle: String = "New") {
        lines = SequenceDiff(from: Self.lines(of: old), to: Self.lines(of: new))
        titles = (oldTitle, newTitle)
    }

    /// Whether the texts have the same lines.
    var isEmpty: Bool { !lines.runs.contains(where: \.isChanged) }

    var html: HTML {
        var (rows, budget, omitted) = ([heading], Self.rowLimit, 0)
        for run in lines.runs {
            let count = max(run.old.count, run.new.count)
            if run.isChanged {
                let shown = max(0, min(count, budget))
                rows += (0..<shown).map { changedRow($0, of: run) }
                omitted += count - shown
                budget -= shown
            } else if budget > 0 {
                // Folds must leave room for the changes after them.
                let opens = count <= Self.foldLimit && budget > Self.rowLimit / 2
                rows.append(unchangedRows(of: run, opens: opens))
                budget -= opens ? count : min(count, 2 * Self.contextLines)
            }
        }
        if omitted > 0 { rows.append(HTML("p", .class("diff-fold")) { "\(omitted) more changed lines are not shown" }) }
        return HTML("div", .class("diff")) { HTML(rows) }
    }

    /// Returns two versions of a short value, with the words that differ in `del` and `ins` elements.
    static func markingWords(from old: String, to new: String) -> (old: HTML, new: HTML) {
        guard max(old.utf8.count, new.utf8.count) <= markLimit else { return (HTML(text: old), HTML(text: new)) }
        let diff = SequenceDiff(from: words(of: old), to: words(of: new))
        var (left, right) = ([HTML](), [HTML]())
        for run in diff.runs {
            let (removed, added) = (diff.old[run.old].joined(), diff.new[run.new].joined())
            if !removed.isEmpty { left.append(run.isChanged ? HTML("del") { removed } : HTML(text: removed)) }
            if !added.isEmpty { right.append(run.isChanged ? HTML("ins") { added } : HTML(text: added)) }
        }
        return (HTML(left), HTML(right))
    }

    private var heading: HTML {
        HTML("div", .class("diff-row diff-head")) {
            HTML("div") { "− \(titles.old)" }
            HTML("div") { "+ \(titles.new)" }
        }
    }

    private func changedRow(_ offset: Int, of run: SequenceDiff<Substring>.Run) -> HTML {
        let (left, right) = (run.old.lowerBound + offset, run.new.lowerBound + offset)
        let old = run.old.contains(left) ? String(lines.old[left]) : nil
        let new = run.new.contains(right) ? String(lines.new[right]) : nil
        var texts = (old: HTML(text: old ?? ""), new: HTML(text: new ?? ""))
        if let old, let new { texts = Self.markingWords(from: old, to: new) }
        let blank = HTML("div", .class("diff-blank"))
        let removed = old == nil ? blank : Self.cell(texts.old, line: left, sign: "−", style: "diff-removed")
        let added = new == nil ? blank : Self.cell(texts.new, line: right, sign: "+", style: "diff-added")
        return HTML("div", .class("diff-row")) { HTML([removed, added]) }
    }

    private func unchangedRows(of run: SequenceDiff<Substring>.Run, opens: Bool) -> HTML {
        func rows(_ offsets: Range<Int>) -> HTML { HTML(offsets.map { unchangedRow($0, of: run) }) }
        let count = run.old.count
        let head = run == lines.runs.first ? 0 : Self.contextLines
        let tail = run == lines.runs.last ? 0 : Self.contextLines
        guard count > head + tail + 2 else { return rows(0..<count) }
        let label = "\(count - head - tail) unchanged lines"
        var fold = HTML("p", .class("diff-fold")) { label }
        if opens {
            fold = HTML("details") {
                HTML("summary", .class("diff-fold")) { label }
                rows(head..<count - tail)
            }
        }
        return HTML([rows(0..<head), fold, rows(count - tail..<count)])
    }

    private func unchangedRow(_ offset: Int, of run: SequenceDiff<Substring>.Run) -> HTML {
        let (left, right) = (run.old.lowerBound + offset, run.new.lowerBound + offset)
        let text = HTML(text: String(lines.old[left]))
        return HTML("div", .class("diff-row")) {
            Self.cell(text, line: left, sign: "", style: "diff-copy")
            Self.cell(text, line: right, sign: "", style: "diff-same")
        }
    }

    private static func cell(_ text: HTML, line: Int, sign: String, style: String) -> HTML {
        let hidden = style == "diff-copy" ? Attribute("aria-hidden", "true") : nil
        return HTML("div", .class("diff-cell \(style)"), hidden) {
            HTML("span", .class("diff-number")) { String(line + 1) }
            HTML("span", .class("diff-sign")) { sign }
            HTML("code") { text }
        }
    }

    private static func lines(of text: String) -> [Substring] {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return lines.last?.isEmpty == true ? Array(lines.dropLast()) : lines
    }

    /// Splits a line into runs of letters and digits, and single other characters.
    private static func words(of line: String) -> [String] {
        var (words, isInWord) = ([String](), false)
        for character in line {
            let isWordCharacter = character.isLetter || character.isNumber
            if isInWord, isWordCharacter {
                words[words.count - 1].append(character)
            } else {
                words.append("\(character)")
            }
            isInWord = isWordCharacter
        }
        return words
    }
}
