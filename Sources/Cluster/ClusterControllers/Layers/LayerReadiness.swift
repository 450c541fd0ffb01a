import ControlLoop
import CorbelAPI

/// Determines from its status whether an object of a layer is ready. A rollout is judged as by `kubectl rollout
/// status`, except that pods which cannot be scheduled, or whose host is off, hold nothing up.
enum LayerReadiness {
    /// Returns what is missing, as the end of a sentence, or `nil` if nothing is.
    static func obstacle(of object: Unstructured, in snapshot: Snapshot) -> String? {
        switch (object.groupKind.group, object.groupKind.kind) {
        case (APIGroup.apps, "Deployment"): stale(object) ?? deployment(object)
        case (APIGroup.apps, "StatefulSet"): stale(object) ?? statefulSet(object)
        case (APIGroup.apps, "DaemonSet"): stale(object) ?? daemonSet(object, in: snapshot)
        case ("apiextensions.k8s.io", "CustomResourceDefinition"):
            object.isTrue("Established") ? nil : "its kind is not served yet"
        case (APIGroup.core, "Namespace"):
            object.json["status", "phase"]?.stringValue == "Terminating" ? "it is being deleted" : nil
        default: nil
        }
    }

    /// Returns what keeps an object that is being deleted, as the end of a sentence, or `nil` if nothing is reported.
    static func hold(on object: Unstructured) -> String? {
        guard object.isDeleting else { return nil }
        // Conditions of Namespaces and CustomResourceDefinitions.
        let reports = object.conditions.filter { condition in
            condition.status == .isTrue
                && ["Remaining", "Failure", "Terminating"].contains(where: condition.type.hasSuffix)
        }
        if !reports.isEmpty { return reports.map(\.message).joined(separator: "; ") }
        let finalizers = object.finalizers.joined(separator: ", ")
        return finalizers.isEmpty ? nil : "held by its finalizers: \(finalizers)"
    }

    /// Returns an obstacle if the status is of an older generation: it then says nothing about this one.
    private static func stale(_ object: Unstructured) -> String? {
        object.observedGeneration < object.generation ? "its controller has not seen the change yet" : nil
    }

    private static func deployment(_ object: Unstructured) -> String? {
        let wanted = object.spec["replicas"]?.intValue ?? 1
        let updated = count(object, "updatedReplicas")
        if updated < wanted { return "\(updated) of \(wanted) pods run the new version" }
        // A new pod counts as soon as it is created. While an old pod exists, that is the one that serves.
        let old = count(object, "replicas") - updated
        if old > 0 { return "\(old) of its pods still run the old version" }
        let available = count(object, "availableReplicas")
        // The condition depends on `maxUnavailable`, which may allow all pods to be missing.
        let isEnough = available > 0 && object.isTrue("Available")
        return available >= wanted || isEnough ? nil : "\(available) of \(wanted) pods are available"
    }

    private static func statefulSet(_ object: Unstructured) -> String? {
        let wanted = object.spec["replicas"]?.intValue ?? 1
        let kept = object.spec["updateStrategy", "rollingUpdate", "partition"]?.intValue ?? 0
        let updated = count(object, "updatedReplicas")
        if !isUpdatedByHand(object), updated < wanted - kept {
            return "\(updated) of \(wanted - kept) pods run the new version"
        }
        let ready = count(object, "readyReplicas")
        return ready < wanted ? "\(ready) of \(wanted) pods are ready" : nil
    }

    private static func daemonSet(_ object: Unstructured, in snapshot: Snapshot) -> String? {
        let wanted = count(object, "desiredNumberScheduled")
        let updated = isUpdatedByHand(object) ? wanted : count(object, "updatedNumberScheduled")
        let ready = count(object, "numberReady")
        if updated >= wanted, ready >= wanted { return nil }
        let lost = lostPods(of: object, in: snapshot)
        // An old pod is replaced after its kubelet has reported its end.
        let ending = lost.count(where: \.isDeleting)
        if updated < wanted - ending { return "\(updated) of \(wanted) pods run the new version" }
        return ready < wanted - lost.count ? "\(ready) of \(wanted) pods are ready" : nil
    }

    /// Returns the pods that are not ready because their host is off. A host that still reports does not count as
    /// off, even if its node is not Ready: the node may lack this very DaemonSet, as all nodes do before they have a
    /// network.
    private static func lostPods(of daemonSet: Unstructured, in snapshot: Snapshot) -> [Pod] {
        snapshot.list(Pod.self, namespace: daemonSet.namespace).filter { pod in
            guard pod.controllerReference?.uid == daemonSet.uid, !pod.isReady, let name = pod.nodeName else {
                return false
            }
            return snapshot.get(Node.self, name: name)?.condition("Ready")?.status == .unknown
        }
    }

    /// Whether pods get the new version only when a user deletes the old ones.
    private static func isUpdatedByHand(_ object: Unstructured) -> Bool {
        object.spec["updateStrategy", "type"]?.stringValue == "OnDelete"
    }

    private static func count(_ object: Unstructured, _ field: String) -> Int { object.status[field]?.intValue ?? 0 }
}
