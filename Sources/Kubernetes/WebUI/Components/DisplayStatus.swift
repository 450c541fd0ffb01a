public import CorbelAPI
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

extension HealthStatus.Level {
    /// The word that pages use for the level. The colour is that of the badge.
    public var label: String {
        switch self {
        case .green: "Healthy"
        case .yellow: "Degraded"
        case .red: "Unhealthy"
        case .unknown: "Unknown"
        }
    }
}
