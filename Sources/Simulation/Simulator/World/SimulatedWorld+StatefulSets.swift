import ControlLoop
import CorbelAPI

/// A model of the StatefulSet controller. Volumes are local: they stay on the node where their pod first ran.
extension SimulatedWorld {
    mutating func step(statefulSet set: Unstructured, at site: Int) {
        let template = Self.hash(ofTemplate: set)
        let names = (0..<max(0, set.replicas)).map { "\(set.name)-\($0)" }
        // A StatefulSet that replaces another one adopts its pods.
        for name in names {
            let found = sites[site].apiServer.snapshot.get(Pod.self, namespace: set.namespace, name: name)
            guard var pod = found, pod.controllerReference == nil else { continue }
            pod.setController(set)
            sites[site].apiServer.put(pod, now: now)
        }
        let own = pods(of: set, at: site)
        let surplus = own.last { !names.contains($0.name) && !$0.isDeleting }
        if set.spec["volumeClaimTemplates"]?.arrayValue?.isEmpty == false {
            for pod in own { sites[site].volumeNodes[pod.key] = pod.nodeName ?? sites[site].volumeNodes[pod.key] }
        }
        if let name = missingPod(of: set, names, own) {
            create(name, template, of: set, at: site)
        } else if let outdated = surplus ?? outdatedPod(of: set, names, own, template) {
            sites[site].apiServer.delete(outdated.key, now: now)
        }
        var reported = set
        reported.observedGeneration = set.generation
        let active = own.filter { !$0.isDeleting }
        let counts = [
            "replicas": active.count, "readyReplicas": active.count(where: \.isReady),
            "updatedReplicas": active.count { $0.labels[Self.templateLabel] == template },
        ]
        for (field, count) in counts { reported.json["status", field] = JSONValue(count) }
        if reported != set { sites[site].apiServer.put(reported, now: now) }
    }

    /// Returns the next pod to create. Unless the policy is `Parallel`, those before it have to be ready.
    private func missingPod(of set: Unstructured, _ names: [String], _ own: [Pod]) -> String? {
        let isParallel = set.spec["podManagementPolicy"]?.stringValue == "Parallel"
        for name in names {
            guard let pod = own.first(where: { $0.name == name }) else { return name }
            if !isParallel, pod.isDeleting || !pod.isReady { return nil }
        }
        return nil
    }

    /// Returns the next pod to replace. The last comes first, and each waits for those after it.
    private func outdatedPod(
        of set: Unstructured, _ names: [String], _ own: [Pod], _ template: String
    ) -> Pod? {
        guard set.spec["updateStrategy", "type"]?.stringValue != "OnDelete" else { return nil }
        let partition = set.spec["updateStrategy", "rollingUpdate", "partition"]?.intValue ?? 0
        for name in names.dropFirst(max(0, partition)).reversed() {
            guard let pod = own.first(where: { $0.name == name }), !pod.isDeleting else { return nil }
            if pod.labels[Self.templateLabel] != template { return pod }
            if !pod.isReady { return nil }
        }
        return nil
    }
}
