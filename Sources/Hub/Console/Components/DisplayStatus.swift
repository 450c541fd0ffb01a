import HTML

/// The status of a cluster, a host or an update, as pages show it.
struct DisplayStatus: Sendable, Hashable {
    var tone: Tone
    var label: String
    /// What is wrong, or what the object waits for; empty if there is nothing to report.
    var detail: String

    init(_ tone: Tone, _ label: String, detail: String = "") {
        self.tone = tone
        self.label = label
        self.detail = detail
    }

    var badge: HTML { .badge(label, tone) }
}
