import CorbelAPI

/// The reason for a change's impact.
struct ImpactRule: Sendable, Hashable {
    /// The rule's name in resources and messages, such as `system-uri` or `os:stages.*`.
    var id: String
    var impact: Impact
    /// The rule as a sentence: what has changed, and what that does.
    var text: String

    init(_ id: String, _ impact: Impact, _ text: String) {
        self.id = id
        self.impact = impact
        self.text = text
    }
}
