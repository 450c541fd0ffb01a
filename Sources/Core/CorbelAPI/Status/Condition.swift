/// One observation about an object (`metav1.Condition`).
public struct Condition: Sendable, Hashable {
    public enum Status: String, CaseIterable, FieldValue {
        case isTrue = "True"
        case isFalse = "False"
        case unknown = "Unknown"

        public init(_ value: Bool) { self = value ? .isTrue : .isFalse }
    }

    public var type: ConditionType
    public var status: Status
    public var reason: ConditionReason
    /// A human-readable sentence.
    public var message: String
    public var lastTransitionTime: Timestamp?
    public var observedGeneration: Int?

    public init(
        _ type: ConditionType, _ status: Status, reason: ConditionReason, message: String = "",
        observedGeneration: Int? = nil
    ) {
        self.type = type
        self.status = status
        self.reason = reason
        self.message = message
        self.observedGeneration = observedGeneration
    }

    init?(json: JSONValue) {
        guard let type = json["type"]?.stringValue else { return nil }
        self.type = ConditionType(type)
        status = json["status"]?.stringValue.flatMap(Status.init) ?? .unknown
        reason = ConditionReason(json["reason"]?.stringValue ?? "")
        message = json["message"]?.stringValue ?? ""
        lastTransitionTime = json["lastTransitionTime"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        observedGeneration = json["observedGeneration"]?.intValue
    }

    /// Returns `previous` with the fields of this condition written over it. `previous` may have fields of a newer
    /// version.
    func json(over previous: JSONValue?) -> JSONValue {
        var json = previous ?? [:]
        json["type"] = .string(type.rawValue)
        json["status"] = .string(status.rawValue)
        json["reason"] = .string(reason.rawValue)
        json["message"] = .string(message)
        json["lastTransitionTime"] = lastTransitionTime.map { .string($0.rfc3339) }
        json["observedGeneration"] = observedGeneration.map { JSONValue($0) }
        return json
    }
}

extension Resource {
    public var conditions: [Condition] {
        (json["status", "conditions"]?.arrayValue ?? []).compactMap(Condition.init(json:))
    }

    @inlinable public func condition(_ type: ConditionType) -> Condition? { json.condition(type) }

    /// Whether the condition exists and is true.
    @inlinable public func isTrue(_ type: ConditionType) -> Bool { json.isTrue(type) }

    /// Sets a condition in `status.conditions`. The time of the last transition changes only with the status.
    @inlinable public mutating func set(_ condition: Condition, now: Timestamp) { json.set(condition, now: now) }

    public mutating func removeCondition(_ type: ConditionType) {
        guard let list = json["status", "conditions"]?.arrayValue else { return }
        json["status", "conditions"] = .array(list.filter { $0["type"]?.stringValue != type.rawValue })
    }
}

// The same operations on an object's JSON tree.
extension JSONValue {
    @usableFromInline func condition(_ type: ConditionType) -> Condition? {
        // Decode only the requested condition: reconcilers read single conditions all the time.
        conditionTree(type).flatMap(Condition.init(json:))
    }

    @usableFromInline func isTrue(_ type: ConditionType) -> Bool {
        conditionTree(type)?["status"] == .string(Condition.Status.isTrue.rawValue)
    }

    private func conditionTree(_ type: ConditionType) -> JSONValue? {
        guard case .array(let list) = self["status", "conditions"] else { return nil }
        return Self.index(ofCondition: type, in: list).map { list[$0] }
    }

    private static func index(ofCondition type: ConditionType, in list: [JSONValue]) -> Int? {
        list.indices.first { list[$0]["type"] == .string(type.rawValue) }
    }

    @usableFromInline mutating func set(_ condition: Condition, now: Timestamp) {
        var list = self["status", "conditions"]?.arrayValue ?? []
        let index = Self.index(ofCondition: condition.type, in: list)
        let previous = index.map { list[$0] }
        var updated = condition
        let before = previous.flatMap(Condition.init(json:))
        updated.lastTransitionTime = before?.status == condition.status ? before?.lastTransitionTime ?? now : now
        // Reconcilers set every condition on each pass, and most are unchanged.
        if updated == before { return }
        if let index {
            list[index] = updated.json(over: previous)
        } else {
            list.append(updated.json(over: nil))
        }
        self["status", "conditions"] = .array(list)
    }
}
