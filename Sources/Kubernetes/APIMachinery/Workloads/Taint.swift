public import CorbelAPI

/// A mark on a node that repels pods (core/v1 Taint).
public struct Taint: Sendable, Hashable {
    public enum Effect: String, Sendable {
        case noSchedule = "NoSchedule"
        case preferNoSchedule = "PreferNoSchedule"
        case noExecute = "NoExecute"
    }

    /// The keys for nodes that are not ready, and for unreachable ones.
    public static let notReady = "node.kubernetes.io/not-ready"
    public static let unreachable = "node.kubernetes.io/unreachable"
    /// The key of the taint of a node whose pod network does not work.
    public static let networkUnavailable = "node.kubernetes.io/network-unavailable"
    /// The key for cordoned nodes.
    public static let unschedulable = "node.kubernetes.io/unschedulable"

    public var key: String
    public var value = ""
    public var effect: Effect
    public var timeAdded: Timestamp?

    public init(_ key: String, _ effect: Effect, timeAdded: Timestamp? = nil) {
        self.key = key
        self.effect = effect
        self.timeAdded = timeAdded
    }

    /// Returns `nil` if the key is missing or Kubernetes does not know the effect.
    public init?(json: JSONValue) {
        guard let key = json["key"]?.stringValue, let effect = json["effect"]?.stringValue.flatMap(Effect.init) else {
            return nil
        }
        self.init(key, effect, timeAdded: json["timeAdded"]?.stringValue.flatMap(Timestamp.init(rfc3339:)))
        value = json["value"]?.stringValue ?? ""
    }

    public var json: JSONValue {
        var json: JSONValue = ["key": .string(key), "effect": .string(effect.rawValue)]
        if !value.isEmpty { json["value"] = .string(value) }
        json["timeAdded"] = timeAdded.map { .string($0.rfc3339) }
        return json
    }
}

/// A permission for a pod to run on a tainted node, or to stay there for a while (core/v1 Toleration).
public struct Toleration: Sendable, Hashable {
    /// The key that is tolerated; empty for every key.
    private var key: String
    private var value: String?
    private var effect: String?
    /// How long a pod stays on a node after a NoExecute taint; `nil` for no limit.
    public var seconds: Int?

    public init(json: JSONValue) {
        key = json["key"]?.stringValue ?? ""
        let comparesValue = json["operator"]?.stringValue != "Exists"
        value = comparesValue ? json["value"]?.stringValue ?? "" : nil
        effect = json["effect"]?.stringValue
        seconds = json["tolerationSeconds"]?.intValue
    }

    public func tolerates(_ taint: Taint) -> Bool {
        (key.isEmpty || key == taint.key) && (value == nil || value == taint.value)
            && (effect == nil || effect == taint.effect.rawValue)
    }
}

extension Node {
    /// The node's taints, without those whose effect Kubernetes does not know.
    public var taints: [Taint] {
        get { (spec["taints"]?.arrayValue ?? []).compactMap(Taint.init(json:)) }
        set { json["spec", "taints"] = newValue.isEmpty ? .none : .some(.array(newValue.map(\.json))) }
    }
}

extension Pod {
    public var tolerations: [Toleration] { (spec["tolerations"]?.arrayValue ?? []).map(Toleration.init(json:)) }

    /// Whether the pod may be scheduled to a cordoned node.
    public var toleratesCordon: Bool {
        let cordon = Taint(Taint.unschedulable, .noSchedule)
        return tolerations.contains { $0.tolerates(cordon) }
    }
}

extension HostPool {
    /// The taints with the effect `NoExecute`.
    public var evictingTaints: [Taint] {
        (self.taints ?? []).compactMap(Taint.init(json:)).filter { $0.effect == .noExecute }
    }
}
