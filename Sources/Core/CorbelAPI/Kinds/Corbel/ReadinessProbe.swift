/// A check that must pass before a rollout continues with the next host, such as whether storage has resynced.
///
/// It checks one object at the site: a condition, a field, or, with neither, only that the object exists.
public struct ReadinessProbe: Sendable, Hashable {
    public struct ConditionExpectation: Sendable, Hashable {
        public var type: String
        public var status: String
    }

    public var name: String
    public var apiVersion: String
    public var kind: String
    /// Empty for cluster-scoped objects.
    public var namespace: String
    public var objectName: String
    public var condition: ConditionExpectation?
    /// Field names and list indices separated by dots, such as `status.replicas` or `status.pools.0.state`.
    public var path: String?
    /// The expected value at `path`; `nil` for any value except null.
    public var equals: JSONValue?
    public var json: JSONValue

    public init(json: JSONValue) {
        self.json = json
        name = json["name"]?.stringValue ?? ""
        apiVersion = json["object", "apiVersion"]?.stringValue ?? ""
        kind = json["object", "kind"]?.stringValue ?? ""
        namespace = json["object", "namespace"]?.stringValue ?? ""
        objectName = json["object", "name"]?.stringValue ?? ""
        path = json["path"]?.stringValue
        equals = json["equals"]
        condition = json["condition"].map {
            ConditionExpectation(type: $0["type"]?.stringValue ?? "", status: $0["status"]?.stringValue ?? "True")
        }
    }

    /// The object that the probe checks.
    public var key: ObjectKey {
        ObjectKey(
            GroupKind(GroupVersion(apiVersion: apiVersion)?.group ?? "", kind), namespace: namespace, name: objectName)
    }

    /// The expected state in words, such as `Deployment vm-system/virt-controller is Available`.
    public var question: String {
        let object = kind + " " + (namespace.isEmpty ? "" : namespace + "/") + objectName
        let state = condition.map {
            $0.status == "True" ? "is \($0.type)" : "has the condition \($0.type) \($0.status)"
        }
        let field = path.map { path in equals.map { "has \($0.encodedText) at \(path)" } ?? "has \(path)" }
        let demands = [state, field].compactMap(\.self)
        return object + " " + (demands.isEmpty ? "exists" : demands.joined(separator: " and "))
    }

    /// Whether the object currently passes the check. An object that does not exist never does.
    public func agrees(_ object: Unstructured?) -> Bool {
        guard let object else { return false }
        if let condition, object.condition(condition.type)?.status.rawValue != condition.status { return false }
        guard let path else { return true }
        let found = Self.value(at: path, in: object.json)
        return equals.map { found == $0 } ?? (found.map { !$0.isNull } ?? false)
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

extension Schema {
    static let readinessProbes = Schema.array(
        "Probes that must succeed before an update disrupts the next host.",
        of: .object(
            "A probe.", required: ["name", "object"],
            [
                "name": .name("The probe's name."),
                "object": .object(
                    "The object to check.", required: ["apiVersion", "kind", "name"],
                    [
                        "apiVersion": .string("Its API version.").length(1...253),
                        "kind": .string("Its kind.").length(1...63),
                        "namespace": .string("Its namespace; empty for cluster-scoped kinds."),
                        "name": .string("Its name.").length(1...253),
                    ]),
                "condition": .object(
                    "A condition that the object must have.", required: ["type"],
                    [
                        "type": .string("The condition's type.").length(1...316),
                        "status": .string("The condition's status.", oneOf: ["True", "False", "Unknown"])
                            .defaulting(to: "True"),
                    ]),
                "path": .string("A field that the object must have, such as `status.phase`.").length(1...512),
                "equals": .any("The value that the field must have. If unset, any value but null will do.").nullable,
            ]), .map(keys: ["name"])
    ).items(0...32)
}
