public import CorbelAPI

/// What a host stores about the site properties from its hub.
public struct SiteRecord: Sendable, Hashable {
    /// The last assignment with which the host has reached the hub. Every boot starts with it.
    public var confirmed = SiteAssignment()
    /// The assignment that may be in effect instead, until it is confirmed or undone.
    public var trial: SiteAssignment?
    /// The outcome of the last assignment. During a trial, it is the one that an interruption would have.
    public var outcome = SiteOutcome()
    /// The host's address, if site properties have changed it from the configured one.
    public var address: String?

    public init() {}

    public init(json: JSONValue) {
        confirmed = SiteAssignment(json: json["confirmed"] ?? [:])
        trial = json["trial"].map { SiteAssignment(json: $0) }
        outcome = SiteOutcome(json: json["outcome"] ?? [:])
        address = json["address"]?.stringValue
    }

    public var json: JSONValue {
        var json: JSONValue = ["confirmed": confirmed.json, "outcome": outcome.json]
        json["trial"] = trial?.json
        json["address"] = address.map { .string($0) }
        return json
    }
}
