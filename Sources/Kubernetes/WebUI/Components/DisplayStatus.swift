public import HTML

/// The status of a cluster, a host or an update, as pages show it.
public struct DisplayStatus: Sendable, Hashable {
    public var tone: Tone
    public var label: String
    /// What is wrong, or what the object waits for; empty if there is nothing to report.
    public var detail: String

    public init(_ tone: Tone, _ label: String, detail: String = "") {
        self.tone = tone
        self.label = label
        self.detail = detail
    }

    public var badge: HTML { .badge(label, tone) }
}
