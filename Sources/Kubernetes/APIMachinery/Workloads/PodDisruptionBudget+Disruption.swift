public import CorbelAPI

extension PodDisruptionBudget {
    /// Whether the budget applies to the pod. An invalid selector matches nothing.
    public func covers(_ pod: Pod) -> Bool { pod.namespace == namespace && selects(pod.labels) }

    /// Whether the budget applies to pods of its namespace with these labels.
    public func selects(_ labels: [String: String]) -> Bool {
        guard let selector = spec["selector"] else { return false }
        do {
            return try LabelSelector(object: selector, at: "spec.selector").matches(labels)
        } catch {
            return false
        }
    }

    /// Returns how many of the expected pods have to stay healthy. Percentages are rounded up, as in Kubernetes.
    public func desiredHealthy(of expected: Int) -> Int {
        if let least = IntOrPercent(spec["minAvailable"]) { return least.value(of: expected, rounding: .up) }
        let most = IntOrPercent(spec["maxUnavailable"]) ?? .count(0)
        return max(0, expected - most.value(of: expected, rounding: .up))
    }
}
