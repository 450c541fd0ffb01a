/// A check that must pass before a rollout continues with the next host, such as whether storage has resynced.
///
/// It checks one object at the site: a condition, a field, or, with neither, only that the object exists.
public struct ReadinessProbe: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The probe's name.", .dnsLabel, .required)
        private let object = FieldSchema("object", "The object to check.", .required)
        public let apiVersion = Field<String>(
            "object.apiVersion", "The object's API version.", .length(1...253), .required)
        public let kind = Field<String>("object.kind", "The object's kind.", .length(1...63), .required)
        public let namespace = Field<String>(
            "object.namespace", "The object's namespace; empty for cluster-scoped kinds.")
        public let objectName = Field<String>("object.name", "The object's name.", .length(1...253), .required)
        public let condition = Field<ConditionExpectation?>("condition", "A condition that the object must have.")
        public let path = Field<String?>(
            "path", "A field that the object must have, such as `status.phase` or `status.pools.0.state`.",
            .length(1...512))
        public let equals = Field<JSONValue?>(
            "equals", "The value that the field must have. If unset, any value but null will do.", .nullable)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// A condition that the probed object must have.
    public struct ConditionExpectation: NestedObject {
        public final class Fields: Sendable {
            public let type = Field<String>("type", "The condition's type.", .length(1...316), .required)
            public let status = Field<Condition.Status>("status", "The condition's status.", default: .isTrue)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The object that the probe checks.
    public var key: ObjectKey {
        let group = GroupVersion.group(ofAPIVersion: self.apiVersion)
        return ObjectKey(GroupKind(group, self.kind), namespace: self.namespace, name: self.objectName)
    }

    /// The expected state in words, such as `Deployment vm-system/virt-controller is Available`.
    public var expectation: String {
        let namespace = self.namespace.isEmpty ? "" : "\(self.namespace)/"
        var demands: [String] = []
        if let condition = self.condition {
            let (type, status) = (condition.type, condition.status)
            demands.append(status == .isTrue ? "is \(type)" : "has the condition \(type) \(status.rawValue)")
        }
        if let path = self.path {
            demands.append(self.equals.map { "has \($0.encodedText) at \(path)" } ?? "has \(path)")
        }
        let state = demands.isEmpty ? "exists" : demands.joined(separator: " and ")
        return "\(self.kind) \(namespace)\(self.objectName) \(state)"
    }

    /// Whether `object` passes the probe. A missing object never does.
    public func isSatisfied(by object: Unstructured?) -> Bool {
        guard let object else { return false }
        if let expected = self.condition, object.condition(ConditionType(expected.type))?.status != expected.status {
            return false
        }
        guard let path = self.path else { return true }
        let found = Self.value(at: path, in: object.json)
        if let expected = self.equals { return found == expected }
        return found?.isNull == false
    }

    private static func value(at path: String, in root: JSONValue) -> JSONValue? {
        var current = root
        for component in path.split(separator: ".") {
            if let elements = current.arrayValue {
                guard let index = Int(component), elements.indices.contains(index) else { return nil }
                current = elements[index]
            } else {
                guard let next = current[String(component)] else { return nil }
                current = next
            }
        }
        return current
    }
}
