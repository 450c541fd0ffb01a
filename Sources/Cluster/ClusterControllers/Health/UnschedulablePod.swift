import ControlLoop
import CorbelAPI

/// A pod for which the scheduler finds no node, although no host is down or cordoned.
struct UnschedulablePod {
    /// The time for which a pod may wait for its volume, or for a new host.
    private static let gracePeriod = Duration.seconds(900)

    private let pod: Pod
    private let cause: String
    /// The time from which the pod is reported.
    let deadline: Timestamp

    static func all(in scope: ClusterScope) -> [UnschedulablePod] {
        guard scope.hasWorkloadAPI, scope.snapshot.list(Node.self).allSatisfy({ $0.isReady && !$0.isUnschedulable })
        else { return [] }
        return scope.snapshot.list(Pod.self).filter(\.needsNode).compactMap { pod in
            guard let condition = pod.condition(ConditionType("PodScheduled")), let since = condition.lastTransitionTime
            else { return nil }
            return UnschedulablePod(pod: pod, cause: condition.message, deadline: since + gracePeriod)
        }
    }

    var finding: HealthStatus.Finding {
        let message = "the pod \(pod.namespace)/\(pod.name) cannot be scheduled: \(cause.prefix(300))"
        return HealthStatus.Finding(level: .yellow, reason: .podUnschedulable, message: message).about(pod.key)
    }
}
