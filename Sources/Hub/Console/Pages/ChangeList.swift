import CorbelAPI
import HTML

/// The changes of an update by layer, each with the rule that determined its impact.
struct ChangeList {
    /// The maximum length of a value that is shown; some values are entire documents.
    private static let limit = 400

    let plan: PlanRecord

    var section: HTML {
        let layers = plan.layers
        guard !layers.isEmpty else { return HTML() }
        return HTML("section") {
            HTML("h2") { "What changes" }
            for layer in layers {
                HTML("h3") {
                    HTML(text: layer.name)
                    HTML("small") { versions(layer) }
                }
                HTML.table(["Field", "From", "To", "Impact", "Reason"], layer.changes.map(row))
            }
        }
    }

    private func versions(_ layer: PlanRecord.Layer) -> String {
        let versions = [layer.from, layer.to].compactMap { $0 }
        return versions.count == 2 && versions[0] == versions[1] ? versions[0] : versions.joined(separator: " → ")
    }

    private func row(_ change: PlanRecord.Change) -> [HTML] {
        [
            HTML("code") { HTML(text: change.path) }, value(change.from), value(change.to),
            HTML(text: change.impact.rawValue), HTML(text: change.ruleText),
        ]
    }

    private func value(_ value: JSONValue?) -> HTML {
        guard let value else { return HTML(text: "–") }
        let text = value.stringValue ?? value.encodedText
        return HTML("code") { text.count > Self.limit ? text.prefix(Self.limit) + "…" : text }
    }
}
