import APIMachinery
public import CorbelAPI

/// One thing that an object waits for, as recorded in `status.waits`.
public struct WaitReason: Sendable, Hashable {
    /// A machine-readable word, such as `PendingApproval`.
    public var reason: String
    public var message: String
    /// The object that is waited for; empty if there is none.
    public var on: String
    public var since: Timestamp?
    /// What would end the wait; empty if that was not reported.
    public var unblockedBy: String
}

extension WaitReason {
    /// Creates a wait reason from an element of `status.waits`.
    public init(json: JSONValue) {
        reason = json["reason"]?.stringValue ?? ""
        message = json["message"]?.stringValue ?? ""
        on = json["on"]?.stringValue ?? ""
        since = json["since"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        unblockedBy = json["unblockedBy"]?.stringValue ?? ""
    }

    /// Returns the waits in the object's status.
    public static func all(of object: some Resource) -> [WaitReason] {
        (object.json["status", "waits"]?.arrayValue ?? []).map(WaitReason.init(json:))
    }

    /// Returns `{reason, message, on?, since?, ageSeconds?, unblockedBy}`, with the age at `now`.
    public func json(now: Timestamp) -> JSONValue {
        var json: JSONValue = [
            "reason": .string(reason), "message": .string(message), "unblockedBy": .string(unblockedBy),
        ]
        if !on.isEmpty { json["on"] = .string(on) }
        json["since"] = since.map { .string($0.rfc3339) }
        json["ageSeconds"] = since.map { .integer(max(0, (now - $0).components.seconds)) }
        return json
    }

    /// Returns the wait as human-readable lines: the message, the object, since when, and what would end it.
    public func lines(now: Timestamp) -> [String] {
        var lines = [message]
        if !on.isEmpty { lines.append("    on:         \(on)") }
        if let since { lines.append("    since:      \(HumanDuration.text(max(now - since, .zero))) ago (\(since))") }
        if !unblockedBy.isEmpty { lines.append("    ends when:  \(unblockedBy)") }
        return lines
    }
}
