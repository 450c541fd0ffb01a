public import CorbelAPI

/// What a host stores about the site properties from its hub and its local UI.
public struct SiteRecord: Sendable, Hashable {
    /// The last assignment with which the host has reached the hub. Every boot starts with it.
    public var confirmed = SiteAssignment()
    /// The assignment that may be in effect instead, until it is confirmed or undone.
    public var trial: SiteAssignment?
    /// The outcome of the last assignment. During a trial, it is the one that an interruption would have.
    public var outcome = SiteOutcome()
    /// Whether the last trial was of a change in the local UI.
    public var isLocal = false
    /// Like ``outcome``, for the last change in the local UI.
    public var localOutcome = SiteOutcome()
    /// The host's address, if site properties have changed it from the configured one.
    public var address: String?

    public init() {}

    public init(json: JSONValue) {
        confirmed = SiteAssignment(json: json["confirmed"] ?? [:])
        trial = json["trial"].map { SiteAssignment(json: $0) }
        outcome = SiteOutcome(json: json["outcome"] ?? [:])
        isLocal = json["isLocal"]?.boolValue ?? false
        localOutcome = SiteOutcome(json: json["localOutcome"] ?? [:])
        address = json["address"]?.stringValue
    }

    /// The outcome for the hub, which names the properties that the local UI has replaced.
    public var report: SiteOutcome {
        let replaced = (confirmed.local.json.objectValue ?? [:]).map { $0.key }.sorted().joined(separator: ", ")
        guard outcome.result == .applied, !replaced.isEmpty else { return outcome }
        var report = outcome
        report.message = "the local UI has set \(replaced); each applies until it gets a new value at the hub"
        return report
    }

    public var json: JSONValue {
        var json: JSONValue = ["confirmed": confirmed.json, "outcome": outcome.json, "localOutcome": localOutcome.json]
        json["isLocal"] = .bool(isLocal)
        json["trial"] = trial?.json
        json["address"] = address.map { .string($0) }
        return json
    }
}
