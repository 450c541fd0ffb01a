/// A group of hosts with the same role.
public struct HostPool: Sendable, Hashable {
    public enum Role: String, Sendable, Hashable {
        case controlPlane = "control-plane"
        case worker
    }

    public var name: String
    public var role: Role
    /// The number of active hosts. If the pool does not set it, all of its hosts up to `maximum`.
    public var replicas: Int
    /// Whether the pool sets the number of active hosts, so that it cannot be scaled.
    public var setsReplicas: Bool
    public var minimum: Int?
    public var maximum: Int?
    /// The names of the EdgeHosts that may serve, in order of preference.
    public var hosts: [String]
    /// The EdgeHosts on standby to replace a failed one.
    public var spares: [String]
    public var replacesFailedHosts: Bool
    public var maxUnavailable: Int
    public var labels: [String: String]
    /// `nil` if the pool does not set them, which is not the same as an empty list.
    public var taints: [JSONValue]?

    public init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        role = json["role"]?.stringValue.flatMap(Role.init) ?? .worker
        hosts = json["hosts"]?.stringList ?? []
        minimum = json["minReplicas"]?.intValue
        maximum = json["maxReplicas"]?.intValue
        setsReplicas = json["replicas"]?.intValue != nil
        replicas = json["replicas"]?.intValue ?? min(hosts.count, maximum ?? hosts.count)
        spares = json["spares"]?.stringList ?? []
        replacesFailedHosts = json["replaceFailedHosts"]?.boolValue ?? false
        maxUnavailable = json["maxUnavailable"]?.intValue ?? 1
        labels = json["labels"]?.stringMap ?? [:]
        taints = json["taints"]?.arrayValue
    }

    /// The active hosts: the first `replicas` of `hosts`. `replicas` may have any value, since annotations and
    /// reports set it too.
    public var activeHosts: [String] { Array(hosts.prefix(max(0, replicas))) }
}
