import CorbelAPI
import Revisions
import WebUI
import YAML

/// Changes of a plan that have the same impact for the same reason, as two texts to compare.
///
/// The texts come from the plan alone, in which sensitive values are masked, and never from revisions or Secrets.
struct ChangeBlock: Sendable, Hashable {
    /// What a block's changes have in common.
    struct Heading: Sendable, Hashable {
        /// The object or the value of several lines that changes; empty for a list of short values.
        var subject = ""
        /// `nil` for variables, whose impact is that of the values that use them.
        var impact: Impact?
        var reason = ""
    }

    private struct Difference {
        var heading: Heading
        var path: String
        var from: JSONValue?
        var to: JSONValue?
    }

    let heading: Heading
    let current: String
    let pending: String

    /// The number of lines of the longer side.
    var lineCount: Int { 1 + max(current.count(where: \.isNewline), pending.count(where: \.isNewline)) }

    /// Returns the blocks of a layer, the most disruptive first.
    static func all(of layer: PlanRecord.Layer) -> [ChangeBlock] {
        blocks(of: layer.changes.sorted { $0.impact > $1.impact }.map(difference(of:)))
    }

    static func all(of variables: [PlanRecord.Variable]) -> [ChangeBlock] {
        blocks(of: variables.map { Difference(heading: Heading(), path: $0.name, from: $0.from, to: $0.to) })
    }

    private static func difference(of change: PlanRecord.Change) -> Difference {
        let heading = Heading(impact: change.impact, reason: change.ruleText)
        let path = ObjectDiff(change)?.title ?? String(change.path.trimmingPrefix("manifests/"))
        return Difference(heading: heading, path: path, from: change.from, to: change.to)
    }

    private static func blocks(of differences: [Difference]) -> [ChangeBlock] {
        var order: [Heading] = []
        var lines: [Heading: [(current: String?, pending: String?, path: String?)]] = [:]
        for difference in differences {
            var (current, pending) = (difference.from.map(text(of:)), difference.to.map(text(of:)))
            // Both sides of a secret value are masked.
            if current == pending { pending? += " (changed)" }
            let isLong = [current, pending].contains { $0?.contains(where: \.isNewline) == true }
            var heading = difference.heading
            if isLong { heading.subject = difference.path }
            if lines[heading] == nil { order.append(heading) }
            lines[heading, default: []].append((current, pending, isLong ? nil : difference.path))
        }
        return order.map { heading in
            let all = lines[heading] ?? []
            return ChangeBlock(
                heading: heading, current: column(all.map { ($0.path, $0.current) }),
                pending: column(all.map { ($0.path, $0.pending) }))
        }
    }

    /// Returns one side. It has a line for each value unless it has no value at all, so that both sides line up.
    private static func column(_ values: [(path: String?, text: String?)]) -> String {
        guard values.contains(where: { $0.text != nil }) else { return "" }
        return values.map { ($0.path.map { "\($0): " } ?? "") + ($0.text ?? "(none)") }.joined(separator: "\n")
    }

    private static func text(of value: JSONValue) -> String {
        if let text = value.stringValue, text.contains(where: \.isNewline) { return text }
        // YAML quotes a string that looks like a number, so a change of the type alone is visible too.
        let text = value.yamlText
        let lines = text.hasSuffix("\n") ? String(text.dropLast()) : text
        // After its path, a single line of a list or a mapping would read as something else.
        let isCollection = value.arrayValue != nil || value.objectValue != nil
        return isCollection && !lines.contains(where: \.isNewline) ? value.encodedText : lines
    }
}
