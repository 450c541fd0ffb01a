/// A check that must pass before the next host is updated or removed, such as whether storage has resynced.
///
/// It checks one object at the site, or all objects of a kind: a condition, a field, or, with neither, only that the
/// object exists.
public struct ReadinessProbe: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The probe's name.", .dnsLabel, .required)
        private let object = FieldSchema("object", "The objects to check.", .required)
        public let apiVersion = Field<String>(
            "object.apiVersion", "The objects' API version.", .length(1...253), .required)
        public let kind = Field<String>("object.kind", "The objects' kind.", .length(1...63), .required)
        public let namespace = Field<String>(
            "object.namespace", "The namespace; empty for cluster-scoped kinds or, without a name, for all namespaces.")
        public let objectName = Field<String?>(
            "object.name", "The object's name. Without it, all objects of the kind must pass, if there are any.",
            .length(1...253))
        public let selector = Field<String>(
            "object.selector", "In place of a name: a label selector, as for `kubectl get -l`.", .length(0...1024),
            .omitEmpty)
        public let condition = Field<ConditionExpectation?>("condition", "A condition that each object must have.")
        public let path = Field<String?>(
            "path", "A field of each object, such as `status.phase` or `status.pools.0.state`.", .length(1...512))
        public let equals = Field<JSONValue?>(
            "equals", "The value that the field must have. Without this and `notIn`, any value but null will do.",
            .nullable)
        public let notIn = Field<[String]>(
            "notIn", "In place of `equals`: the strings that the field must not be. It may be missing.", .count(1...32),
            .omitEmpty)
        public let initialDelay = Field<Duration?>(
            "initialDelay",
            "How long the probe fails after a node has become ready, because the objects' status lags behind.")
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

    /// The object that the probe checks. The name is empty if it checks a list.
    public var key: ObjectKey {
        let group = GroupVersion.group(ofAPIVersion: self.apiVersion)
        return ObjectKey(GroupKind(group, self.kind), namespace: self.namespace, name: self.objectName ?? "")
    }

    /// The expected state in words, such as `Deployment vm-system/virt-controller is Available`.
    public var expectation: String {
        var demands: [String] = []
        if let condition = self.condition {
            let (type, status) = (condition.type, condition.status)
            demands.append(status == .isTrue ? "is \(type)" : "has the condition \(type) \(status.rawValue)")
        }
        if let path = self.path, !self.notIn.isEmpty {
            demands.append("does not have \(self.notIn.joined(separator: " or ")) at \(path)")
        } else if let path = self.path {
            demands.append(self.equals.map { "has \($0.encodedText) at \(path)" } ?? "has \(path)")
        }
        return "\(subject) \(demands.isEmpty ? "exists" : demands.joined(separator: " and "))"
    }

    private var subject: String {
        let (kind, namespace) = (self.kind, self.namespace)
        if let name = self.objectName { return namespace.isEmpty ? "\(kind) \(name)" : "\(kind) \(namespace)/\(name)" }
        let place = namespace.isEmpty ? "" : " in \(namespace)"
        return "each \(kind)\(place)" + (self.selector.isEmpty ? "" : " with \(self.selector)")
    }

    /// Whether `object` passes the probe. A missing object never does.
    public func isSatisfied(by object: Unstructured?) -> Bool {
        guard let object else { return false }
        if let expected = self.condition, object.condition(ConditionType(expected.type))?.status != expected.status {
            return false
        }
        guard self.path != nil else { return true }
        let found = probedValue(in: object)
        if !self.notIn.isEmpty { return !self.notIn.contains { found == .string($0) } }
        if let expected = self.equals { return found == expected }
        return found?.isNull == false
    }

    /// Returns the value of `object` at the probe's path; `nil` if either is missing.
    public func probedValue(in object: Unstructured) -> JSONValue? {
        guard let path = self.path else { return nil }
        var current = object.json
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
