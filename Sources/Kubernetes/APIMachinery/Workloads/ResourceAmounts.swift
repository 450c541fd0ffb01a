public import CorbelAPI

/// Amounts of CPU, memory and other resources by name (core/v1 ResourceList).
public struct ResourceAmounts: Sendable, Hashable {
    /// The factors of the suffixes of a Quantity (k8s.io/apimachinery).
    private static let suffixes: [String: Double] = [
        "n": 1e-9, "u": 1e-6, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
        "Ki": 0x1p10, "Mi": 0x1p20, "Gi": 0x1p30, "Ti": 0x1p40, "Pi": 0x1p50, "Ei": 0x1p60,
    ]

    /// In thousandths of a core, a byte or a device. They are whole numbers, so sums are exact, and cannot overflow.
    public var thousandths: [String: Double] = [:]

    public init() {}

    /// Reads quantities such as `250m` and `2Gi`, and leaves out those that are not valid.
    public init(json: JSONValue?) {
        for (name, quantity) in json?.objectValue ?? JSONObject() {
            let value = quantity.stringValue.map(Self.parse) ?? quantity.doubleValue
            if let value, (0...1e30).contains(value) { thousandths[name] = (value * 1000).rounded() }
        }
    }

    private static func parse(_ quantity: String) -> Double? {
        let length = quantity.hasSuffix("i") ? 2 : 1
        guard let factor = suffixes[String(quantity.suffix(length))] else { return Double(quantity) }
        return Double(quantity.dropLast(length)).map { $0 * factor }
    }

    public var json: JSONValue { JSONValue(thousandths.mapValues { "\($0)m" }) }

    public static func + (left: Self, right: Self) -> Self { left.merging(right, +) }

    /// Returns what is left of each resource, and no less than zero.
    public func subtracting(_ used: Self) -> Self {
        var left = self
        for (name, amount) in thousandths { left.thousandths[name] = max(0, amount - (used.thousandths[name] ?? 0)) }
        return left
    }

    /// Returns the first resource of which there is less in `free`.
    public func firstLacking(in free: Self) -> String? {
        thousandths.filter { $0.value > free.thousandths[$0.key] ?? 0 }.keys.min()
    }

    fileprivate func merging(_ other: Self, _ combine: (Double, Double) -> Double) -> Self {
        var merged = self
        merged.thousandths.merge(other.thousandths, uniquingKeysWith: combine)
        return merged
    }

    /// Reads the requests of a container or a pod. A limit without a request counts as one.
    fileprivate init(requestedBy owner: JSONValue) {
        self = Self(json: owner["resources", "limits"]).merging(Self(json: owner["resources", "requests"])) { $1 }
    }
}

extension Pod {
    /// What the scheduler reserves for the pod: the requests of its containers and sidecars, or those of an init
    /// container if they are higher, and its overhead. The pod itself counts as one of a node's `pods`.
    public var requests: ResourceAmounts {
        var (sidecars, initializing) = (ResourceAmounts(), ResourceAmounts())
        for container in spec["initContainers"]?.arrayValue ?? [] {
            let total = sidecars + ResourceAmounts(requestedBy: container)
            if container["restartPolicy"]?.stringValue == "Always" { sidecars = total }
            initializing = initializing.merging(total) { max($0, $1) }
        }
        let running = (spec["containers"]?.arrayValue ?? []).reduce(sidecars) { $0 + ResourceAmounts(requestedBy: $1) }
        let ofContainers = running.merging(initializing) { max($0, $1) }
        var requests = ofContainers.merging(ResourceAmounts(json: spec["resources", "requests"])) { $1 }
        requests.thousandths["pods"] = 1000
        return requests + ResourceAmounts(json: spec["overhead"])
    }
}

extension Node {
    /// What the node offers to pods; `nil` if that is not known.
    public var allocatable: ResourceAmounts? {
        get { json["status", "allocatable"].map { ResourceAmounts(json: $0) } }
        set { json["status", "allocatable"] = newValue?.json }
    }
}
