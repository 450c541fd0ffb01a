import ControlLoop
import CorbelAPI

/// Determines from its status whether an object of a layer is ready, as `kubectl rollout status` does. Unlike there,
/// unschedulable pods and pods on unreachable nodes do not block.
enum LayerReadiness {
    /// Returns why `object` is not ready, as the end of a sentence; `nil` if it is ready.
    static func blocker(of object: Unstructured, in snapshot: Snapshot) -> String? {
        switch (object.groupKind.group, object.groupKind.kind) {
        case (APIGroup.apps, "Deployment"): stale(object) ?? deployment(object)
        case (APIGroup.apps, "StatefulSet"): stale(object) ?? statefulSet(object)
        case (APIGroup.apps, "DaemonSet"): stale(object) ?? daemonSet(object, in: snapshot)
        case ("apiextensions.k8s.io", "CustomResourceDefinition"):
            object.isTrue(.established) ? nil : "its kind is not served yet"
        case (APIGroup.core, "Namespace"):
            object.json["status", "phase"]?.stringValue == "Terminating" ? "it is being deleted" : nil
        default: nil
        }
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
        object.observedGeneration < object.generation ? "its controller has not seen the change yet" : nil
    }

    private static func deployment(_ object: Unstructured) -> String? {
        let wanted = object.spec["replicas"]?.intValue ?? 1
        let updated = count(object, "updatedReplicas")
        if updated < wanted { return "\(updated) of \(wanted) pods run the new version" }
        // `updatedReplicas` counts a pod as soon as it is created, and `availableReplicas` may count old pods.
        let old = count(object, "replicas") - updated
        if old > 0 { return "\(old) of its pods still run the old version" }
        let available = count(object, "availableReplicas")
        // The condition depends on `maxUnavailable`, which may allow all pods to be missing.
        let isEnough = available > 0 && object.isTrue(.available)
        return available >= wanted || isEnough ? nil : "\(available) of \(wanted) pods are available"
    }

    private static func statefulSet(_ object: Unstructured) -> String? {
        let wanted = object.spec["replicas"]?.intValue ?? 1
        let kept = object.spec["updateStrategy", "rollingUpdate", "partition"]?.intValue ?? 0
        let updated = count(object, "updatedReplicas")
        if !usesOnDelete(object), updated < wanted - kept {
            return "\(updated) of \(wanted - kept) pods run the new version"
        }
        let ready = count(object, "readyReplicas")
        return ready < wanted ? "\(ready) of \(wanted) pods are ready" : nil
    }

    private static func daemonSet(_ object: Unstructured, in snapshot: Snapshot) -> String? {
        let wanted = count(object, "desiredNumberScheduled")
        let updated = usesOnDelete(object) ? wanted : count(object, "updatedNumberScheduled")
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

    /// Whether pods get the new version only when a user deletes the old ones.
    private static func usesOnDelete(_ object: Unstructured) -> Bool {
        object.spec["updateStrategy", "type"]?.stringValue == "OnDelete"
    }

    private static func count(_ object: Unstructured, _ field: String) -> Int { object.status[field]?.intValue ?? 0 }
}
