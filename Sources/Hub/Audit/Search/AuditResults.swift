public import CorbelAPI

/// A page of a search in the audit log.
public struct AuditResults: Sendable, Hashable {
    /// The records that match, newest first. There may be none although later pages have some.
    public var entries: [AuditEntry] = []
    /// Where the search continues; empty at its end.
    public var continueToken = ""
    /// How far back the search has read; `nil` at its end.
    public var searchedUntil: Timestamp?

    public init() {}

    public init(json: JSONValue) {
        entries = (json["items"]?.arrayValue ?? []).map(AuditEntry.init(json:))
        continueToken = json["continue"]?.stringValue ?? ""
        searchedUntil = json["searchedUntil"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    public var json: JSONValue {
        var json: JSONValue = ["items": .array(entries.map(\.json)), "continue": .string(continueToken)]
        json["searchedUntil"] = searchedUntil.map { .string($0.rfc3339) }
        return json
    }
}
