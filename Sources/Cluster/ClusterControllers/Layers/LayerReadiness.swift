import ControlLoop
import CorbelAPI
import Revisions

/// Determines from its status whether an object of a layer is ready, as `kubectl rollout status` does. Unlike there,
/// unschedulable pods and pods on unreachable nodes do not block.
enum LayerReadiness {
    /// Whether a user has declared that nothing waits for the object.
    static func isExempt(_ object: Unstructured) -> Bool { object.annotation("corbel.dev/skip-readiness") == "true" }

    /// Returns why `object` is not ready, as the end of a sentence; `nil` if it is ready.
    static func blocker(of object: Unstructured, in snapshot: Snapshot) -> String? {
        if isExempt(object) { return nil }
        return switch (object.groupKind.group, object.groupKind.kind) {
        case (APIGroup.apps, "Deployment"): stale(object) ?? deployment(object)
        case (APIGroup.apps, "StatefulSet"): stale(object) ?? statefulSet(object)
        case (APIGroup.apps, "DaemonSet"): stale(object) ?? daemonSet(object, in: snapshot)
        case ("apiextensions.k8s.io", "CustomResourceDefinition"):
            object.isTrue(.established) ? nil : "the CustomResourceDefinition is not Established yet"
        case (APIGroup.core, "Namespace"):
            object.json["status", "phase"]?.stringValue == "Terminating" ? "it is being deleted" : nil
        default: nil
        }
    }

    /// Returns what an object reports about itself that holds up an update, but not the layers above it: one of those
    /// may have what the object lacks. `nil` if it reports nothing of the kind.
    static func complaint(of object: Unstructured) -> String? {
        if object.groupKind == LayerPlan.job {
            let ends = object.conditions.filter { $0.status == .isTrue }
            if let failure = ends.first(where: { $0.type.rawValue == "Failed" }) {
                return "it has failed: \(failure.message)"
            }
            let isRetrying = count(object, "failed") > 0 && !ends.contains { $0.type.rawValue == "Complete" }
            return isRetrying ? "a pod of it has failed" : nil
        }
        if object.groupKind == .volumeClaim { return object.awaitsExpansion ? "its volume is not expanded yet" : nil }
        if object.hasKind(Pod.groupKind) { return Pod(object).phase == "Failed" ? "it has failed" : nil }
        guard LayerPlan.place(of: object.groupKind) >= .customResource, !isStopped(object) else { return nil }
        return object.conditions.first { [.ready, .available].contains($0.type) && $0.status != .isTrue }.map {
            let cause = $0.message.isEmpty ? $0.reason.rawValue : $0.message
            return "its condition \($0.type.rawValue) is \($0.status.rawValue)" + (cause.isEmpty ? "" : ": \(cause)")
        }
    }

    /// Whether the object is not meant to be ready, such as a virtual machine that is turned off.
    private static func isStopped(_ object: Unstructured) -> Bool {
        let spec = object.spec
        return spec["running"] == false || spec["suspend"] == true
            || ["Halted", "Manual"].contains(spec["runStrategy"]?.stringValue ?? "")
    }

    /// Returns what blocks the deletion of `object`, as the end of a sentence; `nil` if nothing is reported.
    static func deletionBlocker(on object: Unstructured) -> String? {
        guard object.isDeleting else { return nil }
        // Conditions of Namespaces and CustomResourceDefinitions.
        let reports = object.conditions.filter { condition in
            condition.status == .isTrue
                && ["Remaining", "Failure", "Terminating"].contains(where: condition.type.rawValue.hasSuffix)
        }
        if !reports.isEmpty { return reports.map(\.message).joined(separator: "; ") }
        let finalizers = object.finalizers.joined(separator: ", ")
        return finalizers.isEmpty ? nil : "held by its finalizers: \(finalizers)"
    }

    /// Returns a blocker if the status describes an older generation.
    private static func stale(_ object: Unstructured) -> String? {
        object.observedGeneration < object.generation ? "waiting for the spec update to be observed" : nil
    }

    private static func deployment(_ object: Unstructured) -> String? {
        let wanted = object.spec["replicas"]?.intValue ?? 1
        let updated = count(object, "updatedReplicas")
        if updated < wanted { return "\(updated) of \(wanted) pods run the new version" }
        // `updatedReplicas` counts a pod as soon as it is created, and `availableReplicas` may count old pods.
        let old = count(object, "replicas") - updated
        if old > 0 { return "\(old) of its pods are old replicas" }
        let available = count(object, "availableReplicas")
        // The condition depends on `maxUnavailable`, which may allow all pods to be missing.
        let isEnough = available > 0 && object.isTrue(.available)
        return available >= wanted || isEnough ? nil : "\(available) of \(wanted) pods are available"
    }

    private static func statefulSet(_ object: Unstructured) -> String? {
        let wanted = object.spec["replicas"]?.intValue ?? 1
        let kept = object.spec["updateStrategy", "rollingUpdate", "partition"]?.intValue ?? 0
        let updated = count(object, "updatedReplicas")
        if !object.usesOnDelete, updated < wanted - kept {
            return "\(updated) of \(wanted - kept) pods run the new version"
        }
        let ready = count(object, "readyReplicas")
        return ready < wanted ? "\(ready) of \(wanted) pods are ready" : nil
    }

    private static func daemonSet(_ object: Unstructured, in snapshot: Snapshot) -> String? {
        let wanted = count(object, "desiredNumberScheduled")
        let updated = object.usesOnDelete ? wanted : count(object, "updatedNumberScheduled")
        let ready = count(object, "numberReady")
        if updated >= wanted, ready >= wanted { return nil }
        let unreachable = unreachablePods(of: object, in: snapshot)
        // An old pod is replaced only after its kubelet has confirmed its termination.
        let terminating = unreachable.count(where: \.isDeleting)
        if updated < wanted - terminating { return "\(updated) of \(wanted) pods run the new version" }
        return ready < wanted - unreachable.count ? "\(ready) of \(wanted) pods are ready" : nil
    }

    /// Returns the unready pods on unreachable nodes. A node that reports Ready=False does not count: it may be waiting
    /// for this very DaemonSet, such as the CNI's.
    private static func unreachablePods(of daemonSet: Unstructured, in snapshot: Snapshot) -> [Pod] {
        snapshot.list(Pod.self, namespace: daemonSet.namespace).filter { pod in
            guard pod.controllerReference?.uid == daemonSet.uid, !pod.isReady, let name = pod.nodeName else {
                return false
            }
            return snapshot.get(Node.self, name: name)?.isUnreachable == true
        }
    }

    private static func count(_ object: Unstructured, _ field: String) -> Int { object.status[field]?.intValue ?? 0 }
}
