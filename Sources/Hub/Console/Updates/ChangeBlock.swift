import CorbelAPI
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

    /// Returns the blocks of a layer, the most disruptive first.
    static func all(of layer: PlanRecord.Layer) -> [ChangeBlock] {
        blocks(of: layer.changes.sorted { $0.impact > $1.impact }.flatMap(differences(of:)))
    }

    static func all(of variables: [PlanRecord.Variable]) -> [ChangeBlock] {
        blocks(of: variables.map { Difference(heading: Heading(), path: $0.name, from: $0.from, to: $0.to) })
    }

    /// The change of an object has the fields that differ, by path, on both sides.
    private static func differences(of change: PlanRecord.Change) -> [Difference] {
        var heading = Heading(impact: change.impact, reason: change.ruleText)
        let isObject = change.path.hasPrefix("manifests/")
        let path = isObject ? String(change.path.dropFirst("manifests/".count)) : change.path
        guard isObject, let from = change.from?.objectValue, let to = change.to?.objectValue else {
            return [Difference(heading: heading, path: path, from: change.from, to: change.to)]
        }
        heading.subject = path
        let fields = Set(from.keys + to.keys).sorted()
        return fields.map { Difference(heading: heading, path: $0, from: from[$0], to: to[$0]) }
    }

    private static func blocks(of differences: [Difference]) -> [ChangeBlock] {
        var order: [Heading] = []
        var lines: [Heading: [(current: String?, pending: String?, path: String?)]] = [:]
        for difference in differences {
            let (current, pending) = (difference.from.map(text(of:)), difference.to.map(text(of:)))
            let isLong = [current, pending].contains { $0?.contains(where: \.isNewline) == true }
            var heading = difference.heading
            if isLong { heading.subject += (heading.subject.isEmpty ? "" : ", ") + difference.path }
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
        return text.hasSuffix("\n") ? String(text.dropLast()) : text
    }
}
