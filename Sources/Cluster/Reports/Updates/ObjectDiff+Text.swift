import CorbelAPI
public import Revisions
import YAML

extension ObjectDiff {
    /// The unchanged lines that are shown on each side of a change.
    private static let contextLines = 3
    /// The most lines of one object that are shown when long parts are folded.
    private static let lineLimit = 120

    /// The two sides as YAML. A side without an object is empty.
    private var texts: (old: String, new: String) { (old?.json.yamlText ?? "", new?.json.yamlText ?? "") }

    /// Returns a heading and a unified diff, indented as in a plan.
    ///
    /// - Parameter isFolded: Whether to leave out unchanged lines far from a change, and the end of a long diff.
    public func lines(titled heading: String, isFolded: Bool) -> [String] {
        ["    \(heading):"] + lines(isFolded: isFolded).map { "      \($0)" }
    }

    private func lines(isFolded: Bool) -> [String] {
        let (before, after) = texts
        let diff = SequenceDiff(from: before.split(separator: "\n"), to: after.split(separator: "\n"))
        let lines = diff.runs.flatMap { run -> [String] in
            if run.isChanged { return diff.old[run.old].map { "- \($0)" } + diff.new[run.new].map { "+ \($0)" } }
            let same = diff.old[run.old].map { "  \($0)" }
            let head = run == diff.runs.first ? 0 : Self.contextLines
            let tail = run == diff.runs.last ? 0 : Self.contextLines
            guard isFolded, same.count > head + tail + 2 else { return same }
            let fold = "  (\(same.count - head - tail) unchanged lines)"
            return Array(same.prefix(head)) + [fold] + Array(same.suffix(tail))
        }
        guard isFolded, lines.count > Self.lineLimit else { return lines }
        let rest = "  (\(lines.count - Self.lineLimit) more lines; `corbel plan --full` shows them)"
        return Array(lines.prefix(Self.lineLimit)) + [rest]
    }
}
