/// A group of hosts with the same role.
public struct HostPool: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The pool's name.", .dnsLabel, .required)
        public let role = Field<Role>("role", "The role of the hosts.", ifAbsent: .worker, .required)
        public let requestedReplicas = Field<Int?>(
            "replicas",
            "The number of active hosts. If unset, the pool starts with all named hosts, or with `minReplicas` if it "
                + "has `machineTemplate` or `autoscaling`.",
            .range(0...1000))
        public let minimum = Field<Int?>(
            "minReplicas", "The minimum number of hosts. Scaling below it is refused.", .range(0...1000))
        public let maximum = Field<Int?>(
            "maxReplicas", "The maximum number of hosts. Scaling above it is refused.", .range(0...1000))
        public let hosts = Field<[String]>(
            "hosts", "The EdgeHosts that may be active, in order of preference.", .each(.dnsLabel), .set)
        public let spares = Field<[String]>(
            "spares", "The EdgeHosts that replace a failed one.", .each(.dnsLabel), .set, .omitEmpty)
        public let witness = Field<String?>(
            "witness",
            "One of the control plane's `hosts` that only votes in etcd: it runs no API server and no workloads. It "
                + "cannot be changed while that host is in the pool.", .dnsLabel)
        public let machineTemplate = Field<InstanceTemplate?>(
            "machineTemplate",
            "The machines that the provider of `spec.infrastructure` creates, instead of `hosts` and `spares`. A "
                + "change applies to machines that are created afterwards.")
        public let autoscaling = Field<Autoscaling?>(
            "autoscaling",
            "If set, the site scales the pool from `minReplicas` to `maxReplicas`: up while pods cannot be scheduled, "
                + "and down when its last host is not needed.")
        public let replacesFailedHosts = Field<Bool>(
            "replaceFailedHosts", "Whether a spare replaces a failed host automatically.", default: false)
        public let maxUnavailable = Field<Int>(
            "maxUnavailable", "The maximum number of hosts that an update may disrupt at the same time.", default: 1,
            .range(1...100))
        public let labels = Field<[String: String]>("labels", "The labels of the nodes.", .omitEmpty)
        public let taints = Field<[JSONValue]?>(
            "taints",
            "The taints of the nodes. If unset, control-plane hosts that join a cluster with workers run no workloads.",
            .each(.format { _ in .taint }))
        public let overrides = Field<[LayerOverride]>(
            "layers",
            "Values of the OS layer and the Kubernetes layer that differ in this pool: the OS image, stages, and "
                + "kubelet's settings.", .keyed(by: "name"), .count(0...2), .omitEmpty, .needs(.poolSettings))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The number that the pool was scaled to. It is not part of `json`.
    private var scaledReplicas: Int?

    public enum Role: String, CaseIterable, FieldValue {
        case controlPlane = "control-plane"
        case worker
    }

    /// How a pool of workers scales by itself.
    public struct Autoscaling: NestedObject {
        public final class Fields: Sendable {
            public let scaleDownAfter = Field<Duration>(
                "scaleDownAfter", "How long a host has to be unneeded before it is removed.", default: .seconds(600))
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The number of active hosts: the number that the pool was scaled to, else `requestedReplicas`, else all `hosts`
    /// up to `maximum`, or the `minimum` if it is elastic.
    ///
    /// Setting it scales this value without changing `json`.
    public var replicas: Int {
        get {
            if let count = scaledReplicas ?? self.requestedReplicas { return count }
            return isElastic ? self.minimum ?? 0 : min(self.hosts.count, self.maximum ?? Int.max)
        }
        set { scaledReplicas = newValue }
    }

    /// Whether the pool sets the number of active hosts, so that it cannot be scaled.
    public var setsReplicas: Bool { self.requestedReplicas != nil }

    /// The first `replicas` of `hosts`. `replicas` may be out of range, because annotations and reports set it too.
    public var activeHosts: [String] { Array(self.hosts.prefix(max(0, replicas))) }
}

extension Schema {
    static let taint = Schema.object(
        "A taint (core/v1 Taint).", required: ["key", "effect"],
        [
            "key": .string("The taint's key."),
            "value": .string("The taint's value."),
            "effect": .string(
                "The effect on pods that do not tolerate the taint.",
                oneOf: ["NoSchedule", "PreferNoSchedule", "NoExecute"]),
        ])
}
