public import CorbelAPI

/// The next step of a Deployment's rollout: creates new pods within `maxSurge` and removes old ones within
/// `maxUnavailable`. With the strategy `Recreate`, no new pod starts before all old ones are gone.
///
/// `minReadySeconds` and the progress deadline are not considered.
public struct DeploymentRollout: Sendable {
    private let deployment: Deployment
    private let current: [Pod]
    private let old: [Pod]
    private let hasTerminatingOldPods: Bool
    private var isPaused: Bool { deployment.spec["paused"]?.boolValue == true }

    /// - Parameters:
    ///   - pods: All unfinished pods that the Deployment controls, including terminating ones, sorted by name.
    ///   - isCurrent: Whether a pod has the current template.
    public init(of deployment: Deployment, pods: [Pod], isCurrent: (Pod) -> Bool) {
        self.deployment = deployment
        let active = pods.filter { !$0.isDeleting }
        current = active.filter(isCurrent)
        old = active.filter { !isCurrent($0) }
        hasTerminatingOldPods = pods.contains { $0.isDeleting && !isCurrent($0) }
    }

    /// Returns how many of the desired pods may be unavailable. One if both limits are 0, since a rollout must be
    /// able to make progress.
    public static func maxUnavailable(_ deployment: Deployment) -> Int {
        if recreates(deployment) { return deployment.replicas }
        let count = rolling(deployment, "maxUnavailable").value(of: deployment.replicas, rounding: .down)
        return min(deployment.replicas, count == 0 && maxSurge(deployment) == 0 ? 1 : count)
    }

    private static func maxSurge(_ deployment: Deployment) -> Int {
        rolling(deployment, "maxSurge").value(of: deployment.replicas, rounding: .up)
    }

    private static func rolling(_ deployment: Deployment, _ field: String) -> IntOrPercent {
        IntOrPercent(deployment.spec["strategy", "rollingUpdate", field]) ?? .percent(25)
    }

    private static func recreates(_ deployment: Deployment) -> Bool {
        deployment.spec["strategy", "type"]?.stringValue == "Recreate"
    }

    /// The number of pods that the current template should have now, or `nil` while the rollout is paused or waits for
    /// old pods to terminate.
    private var target: Int? {
        if isPaused || Self.recreates(deployment) && (!old.isEmpty || hasTerminatingOldPods) { return nil }
        if old.isEmpty { return deployment.replicas }
        let headroom = max(0, deployment.replicas + Self.maxSurge(deployment) - current.count - old.count)
        return min(deployment.replicas, current.count + headroom)
    }

    /// The number of pods of the current template to create now.
    public var missing: Int { target.map { max(0, $0 - current.count) } ?? 0 }

    /// The pods to remove now.
    public var surplus: [Pod] {
        if isPaused { return [] }
        if Self.recreates(deployment), !old.isEmpty { return old }
        return excess + removals
    }

    /// The surplus pods of the current template: first those that are not ready, then the last by name.
    private var excess: [Pod] {
        guard let target, current.count > target else { return [] }
        let order = current.filter { !$0.isReady } + current.filter(\.isReady).reversed()
        return Array(order.prefix(current.count - target))
    }

    /// The old pods that may be removed. One that is not ready serves no traffic.
    private var removals: [Pod] {
        let kept = min(current.count, deployment.replicas)
        let available = current.filter(\.isReady).prefix(kept).count + old.filter(\.isReady).count
        let spare = max(0, available - (deployment.replicas - Self.maxUnavailable(deployment)))
        return old.filter { !$0.isReady } + old.filter(\.isReady).prefix(spare)
    }
}
