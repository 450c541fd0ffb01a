public import CorbelAPI

/// The conditions that an object must meet for a write to proceed (`metav1.Preconditions`).
public struct Preconditions: Sendable, Hashable {
    public var uid: String?
    public var resourceVersion: String?

    public init(uid: String? = nil, resourceVersion: String? = nil) {
        self.uid = uid
        self.resourceVersion = resourceVersion
    }

    /// Creates the preconditions in a replacement: the UID and the resourceVersion of the object that it is based on.
    /// Missing ones are no condition.
    init(replacing object: Unstructured) {
        uid = object.uid.isEmpty ? nil : object.uid
        resourceVersion = object.resourceVersion.isEmpty ? nil : object.resourceVersion
    }
}

/// The options of a delete request (`metav1.DeleteOptions`).
public struct DeleteOptions: Sendable, Hashable {
    public var gracePeriodSeconds: Int?
    /// The policy for dependents. `nil` leaves the choice to the server: the policy in the object's finalizers,
    /// or else background.
    public var propagationPolicy: PropagationPolicy?
    public var preconditions = Preconditions()
    public var isDryRun = false

    public init() {}

    /// Creates options from the body of a delete request.
    ///
    /// - Throws: ``StatusError`` of reason `Invalid`.
    public init(json: JSONValue) throws {
        var problems: [FieldError] = []
        gracePeriodSeconds = json["gracePeriodSeconds"]?.intValue
        preconditions = Preconditions(
            uid: json["preconditions", "uid"]?.stringValue,
            resourceVersion: json["preconditions", "resourceVersion"]?.stringValue)
        propagationPolicy = Self.policy(json, &problems)
        if let dryRun = json["dryRun"], !dryRun.isNull, dryRun != [] {
            isDryRun = true
            if dryRun != ["All"] { problems.append(.notSupported("dryRun", dryRun, supported: ["All"])) }
        }
        if let seconds = gracePeriodSeconds, seconds < 0 {
            problems.append(.invalid("gracePeriodSeconds", JSONValue(seconds), "must be at least 0"))
        }
        guard problems.isEmpty else {
            throw StatusError.invalid(GroupKind("meta.k8s.io", "DeleteOptions"), "", problems)
        }
    }

    private static func policy(_ json: JSONValue, _ problems: inout [FieldError]) -> PropagationPolicy? {
        let orphans = json["orphanDependents"]?.boolValue
        guard let value = json["propagationPolicy"], !value.isNull else {
            return orphans.map { $0 ? .orphan : .background }
        }
        if orphans != nil {
            problems.append(.invalid("propagationPolicy", value, "cannot be set together with orphanDependents"))
        }
        guard let policy = value.stringValue.flatMap(PropagationPolicy.init) else {
            let known = PropagationPolicy.allCases.map(\.rawValue)
            problems.append(.notSupported("propagationPolicy", value, supported: known))
            return nil
        }
        return policy
    }
}
