public import CorbelAPI

/// The local copies of the current and the previous settings, for restarts and rollbacks while the cluster's owner is
/// unreachable.
///
///     {"revision": "edge-7", …, "before": {"revision": "edge-6", …}}
public struct SettingsHistory: Sendable, Hashable {
    public private(set) var last: HostSettings?
    private var before: HostSettings?

    public init() {}

    public init(json: JSONValue) {
        last = HostSettings(json: json)
        last?.json["before"] = nil
        before = json["before"].map(HostSettings.init(json:))
    }

    public var json: JSONValue {
        var json = last?.json ?? [:]
        json["before"] = before?.json
        return json
    }

    public subscript(revision: String) -> HostSettings? {
        [last, before].compactMap(\.self).first { $0.revision == revision }
    }

    /// Records that the host now has these settings, whichever revision they were written for.
    public mutating func record(_ settings: HostSettings, of revision: String) {
        if last?.revision != revision { before = last }
        last = settings
        last?.revision = revision
        limit(to: settings.access)
    }

    /// Limits the access in both copies, so that no rollback brings back a removed key.
    public mutating func limit(to access: HostSettings.Access?) {
        last?.access = access
        before?.access = access
    }
}
