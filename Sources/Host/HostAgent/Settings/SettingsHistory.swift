import CorbelAPI

/// The local copies of the current and the previous settings, for restarts and rollbacks while the cluster's owner is
/// unreachable.
///
///     {"revision": "edge-7", …, "before": {"revision": "edge-6", …}}
struct SettingsHistory: Sendable, Hashable {
    private(set) var last: JSONValue?
    private var before: JSONValue?

    /// - Parameter json: An earlier value of ``json``; `nil` on a host that has had no settings.
    init(json: JSONValue?) {
        last = json
        last?["before"] = nil
        before = json?["before"]
    }

    var json: JSONValue? {
        var json = last
        json?["before"] = before
        return json
    }

    subscript(revision: String) -> JSONValue? {
        [last, before].compactMap(\.self).first { $0["revision"]?.stringValue == revision }
    }

    /// Records that the host now has these settings, whichever revision they were written for.
    mutating func record(_ settings: JSONValue, of revision: String) {
        if last?["revision"]?.stringValue != revision { before = last }
        last = settings
        last?["revision"] = .string(revision)
    }
}
