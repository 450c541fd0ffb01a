import CorbelAPI
import Revisions
import WebUI

/// A profile that is being edited. It travels in a hidden field of the editor's form, so the hub keeps no state and
/// each tab of a browser has its own.
struct ProfileDraft: Sendable {
    /// The part that the editor shows.
    enum Pane: Sendable, Hashable {
        case general
        case layer(Int)
        case variable(Int)
        /// The catalogue, to choose the pack of a layer; `nil` for a new layer.
        case catalogue(for: Int?)
        case review
    }

    static let field = "draft"

    var profile: ClusterProfile
    /// The stored spec from which the edits start; `nil` for a new profile.
    var base: JSONValue?
    var pane = Pane.general
    /// The results of the last check, without those about parts that have changed since.
    var findings: [Finding] = []

    var isNew: Bool { base == nil }

    /// Moves the edits onto the spec that another user has stored. Where both changed a field, the draft's value stays.
    mutating func rebase(onto stored: JSONValue) {
        profile.spec = JSONValue.merging(from: base, to: stored, into: profile.spec) ?? profile.spec
        base = stored
        // The positions of layers and variables may have changed.
        (pane, findings) = (.review, [])
    }
}

extension ProfileDraft {
    /// Reads the hidden field.
    ///
    /// - Throws: `badRequest` if the editor has not written it.
    init(encoded text: String) throws {
        guard let json = try? JSONValue(parsing: text), let object = json["profile"],
            let pane = Pane(json["pane"]?.stringValue ?? "")
        else { throw StatusError(.badRequest, "the form has no valid draft: open the editor again") }
        let profile = ClusterProfile(json: object).editableCopy
        let findings = (json["findings"]?.arrayValue ?? []).prefix(Finding.limit).map(Finding.init(json:))
        self.init(profile: profile, base: json["base"], pane: pane, findings: findings)
    }

    var encoded: String {
        var json: JSONValue = [
            "profile": profile.json, "pane": .string(pane.name), "findings": .array(findings.map(\.json)),
        ]
        json["base"] = base
        return json.encodedText
    }
}

extension ProfileDraft.Pane {
    init?(_ name: String) {
        let words = name.split(separator: "-").map(String.init)
        switch (words.first ?? "", words.last.flatMap { Int($0) }) {
        case ("general", nil): self = .general
        case ("review", nil): self = .review
        case ("layer", let index?): self = .layer(index)
        case ("variable", let index?): self = .variable(index)
        case ("catalogue", let index): self = .catalogue(for: index)
        default: return nil
        }
    }

    /// Creates the pane that has a field, such as `spec.layers[1].values`.
    init(showing field: String) {
        if let index = field.prefixMatch(of: /spec\.layers\[(\d+)\]/).flatMap({ Int($0.output.1) }) {
            self = .layer(index)
        } else if let index = field.prefixMatch(of: /spec\.variables\[(\d+)\]/).flatMap({ Int($0.output.1) }) {
            self = .variable(index)
        } else {
            self = .general
        }
    }

    /// The pane in the values of buttons and in addresses.
    var name: String {
        switch self {
        case .general: "general"
        case .review: "review"
        case .layer(let index): "layer-\(index)"
        case .variable(let index): "variable-\(index)"
        case .catalogue(let index): index.map { "catalogue-\($0)" } ?? "catalogue"
        }
    }
}
