import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Turns the failing components that a host reports into the condition `AgentHealthy` of its EdgeHost. A host may not
/// write conditions there itself.
public struct AgentHealthReconciler: Reconciler {
    public let name = "agent-health"
    public var primary: GroupKind { EdgeHost.groupKind }
    public var watches: [WatchedKind] { [] }
    public var predicate: ChangePredicate { .spec { [$0.json[path: EdgeHost.fields.failingComponents.path]] } }

    public init() {}

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let stored = snapshot.get(EdgeHost.self, namespace: key.namespace, name: key.name) else { return .done }
        var (host, decision) = (stored, Decision())
        host.reportAgentHealth(stored.failingComponents, now: now)
        decision.updateStatus(host, from: stored)
        return decision.outcome
    }
}

extension Resource {
    /// Sets the condition `AgentHealthy`. A host whose components have never failed does not get it.
    public mutating func reportAgentHealth(_ failures: [ComponentFailure], now: Timestamp) {
        if !failures.isEmpty {
            set(Condition(.agentHealthy, .isFalse, reason: .componentFailing, message: failures.summary), now: now)
        } else if condition(.agentHealthy) != nil {
            set(Condition(.agentHealthy, .isTrue, reason: .healthy), now: now)
        }
    }
}
