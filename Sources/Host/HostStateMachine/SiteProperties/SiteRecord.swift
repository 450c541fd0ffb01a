public import CorbelAPI

/// What a host stores about the site properties from its hub, its cluster's revisions and its local UI.
public struct SiteRecord: Sendable, Hashable {
    /// The last assignment with which the host has reached the hub. Every boot starts with it.
    public var confirmed = SiteAssignment()
    /// The assignment that a revision has replaced, to which its task rolls back.
    public var previous: SiteAssignment?
    /// The assignment that the host had when it last joined a cluster.
    public var joinedWith = SiteAssignment()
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
    /// The address that the host had with ``previous``, if that was another one.
    public var previousAddress: String?
    /// The `network` that an agent of 0.1.0 has confirmed; empty for that of the host's own user data.
    private var legacyNetwork: SiteNetwork?

    public init() {}

    public init(json: JSONValue) {
        confirmed = SiteAssignment(json: json["confirmed"] ?? [:])
        previous = json["previous"].map { SiteAssignment(json: $0) }
        joinedWith = SiteAssignment(json: json["joinedWith"] ?? [:])
        trial = json["trial"].map { SiteAssignment(json: $0) }
        outcome = SiteOutcome(json: json["outcome"] ?? [:])
        isLocal = json["isLocal"]?.boolValue ?? false
        localOutcome = SiteOutcome(json: json["localOutcome"] ?? [:])
        address = json["address"]?.stringValue
        previousAddress = json["previousAddress"]?.stringValue
        legacyNetwork = json["legacyNetwork"].map { SiteNetwork(json: $0) }
        if json["confirmed"] != nil, json["version"] == nil {
            legacyNetwork = confirmed.laid(over: SiteProperties()).network
        }
    }

    /// Returns the network that keeps the defaults of Corbel 0.1.0. Those of netplan may cut the host off, so they
    /// apply only to another network, which gets a trial.
    ///
    /// - Parameter own: The properties in the host's own user data.
    public func legacyNetwork(over own: SiteProperties) -> SiteNetwork? {
        legacyNetwork.map { $0.links.isEmpty ? own.network : $0 }
    }

    /// Returns what the hub has to know.
    public func report(isMember: Bool) -> SiteReport {
        let assignment = isMember ? joinedWith : confirmed
        var report = SiteReport()
        report.id = assignment.properties.isEmpty && assignment.overlay == nil ? "" : assignment.id
        report.isMember = isMember
        report.local = (confirmed.local.json.objectValue ?? [:]).map { $0.key }.sorted()
        return report
    }

    public var json: JSONValue {
        var json: JSONValue = ["confirmed": confirmed.json, "outcome": outcome.json, "localOutcome": localOutcome.json]
        json["isLocal"] = .bool(isLocal)
        json["previous"] = previous?.json
        json["joinedWith"] = joinedWith.json
        json["trial"] = trial?.json
        json["address"] = address.map { .string($0) }
        json["previousAddress"] = previousAddress.map { .string($0) }
        json["legacyNetwork"] = legacyNetwork?.json
        json["version"] = 2
        return json
    }
}
