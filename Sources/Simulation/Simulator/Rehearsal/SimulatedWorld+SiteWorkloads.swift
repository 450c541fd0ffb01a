import APIMachinery
import ControlLoop
import CorbelAPI
import Revisions

/// Makes the simulated cluster of a rehearsal like the real one.
extension SimulatedWorld {
    /// Gives the nodes their real labels, taints and capacity, adds the workloads and budgets that no layer has, and
    /// moves all pods to where they really run.
    mutating func adopt(_ site: SiteWorkloads) {
        guard !site.nodes.isEmpty else { return }
        for real in site.nodes {
            sites[0].apiServer.change(Node.self, name: real.name, now: now) { node in
                node.labels.merge(real.labels) { $1 }
                node.taints = real.taints
                node.isUnschedulable = real.isUnschedulable
                node.allocatable = real.allocatable
            }
        }
        let pods = site.pods.filter { index(of: $0.nodeName ?? "") != nil }
        for (key, own) in Dictionary(grouping: pods, by: \.workloadKey).sorted(by: { $0.key < $1.key }) {
            if key.kind == Pod.groupKind {
                for pod in own { add(pod) }
            } else {
                adopt(own, of: key)
            }
        }
        for budget in site.budgets { add(budget) }
        // Long enough for all pods to start, in order if they have to.
        run(for: .seconds(120) + (pods.compactMap(\.startTime).max() ?? .zero))
    }

    /// Stores an object, unless a layer has it.
    private mutating func add(_ object: some Resource) {
        if sites[0].apiServer.snapshot[object.key] == nil { sites[0].apiServer.put(object, now: now) }
    }

    private mutating func adopt(_ real: [Pod], of key: ObjectKey) {
        add(Self.workload(key, running: real))
        // The pods of a DaemonSet follow from the nodes.
        guard key.kind != DaemonSet.groupKind, let workload = sites[0].apiServer.snapshot[key] else { return }
        for pod in pods(of: workload, at: 0) { sites[0].apiServer.forceDelete(pod.key, now: now) }
        let isStateful = key.kind == Self.statefulSet
        for (number, pod) in real.prefix(max(0, workload.replicas)).enumerated() {
            let name = isStateful ? "\(key.name)-\(number)" : "\(key.name)-real-\(number)"
            create(name, Self.hash(ofTemplate: workload), of: workload, on: pod.nodeName, at: 0)
            guard pod.hasLocalVolume else { continue }
            sites[0].volumeNodes[isStateful ? Pod.key(namespace: key.namespace, name: name) : key] = pod.nodeName
        }
    }

    /// Returns a workload that would create these pods.
    private static func workload(_ key: ObjectKey, running pods: [Pod]) -> Unstructured {
        var workload = Unstructured(json: ["apiVersion": "apps/v1", "kind": .string(key.kind.kind)])
        (workload.namespace, workload.name) = (key.namespace, key.name)
        let labels = (pods.first?.labels ?? [:]).filter { key, value in pods.allSatisfy { $0.label(key) == value } }
        let template: JSONValue = [
            "metadata": ["labels": JSONValue(labels)], "spec": pods.first?.schedulingSpec ?? [:],
        ]
        workload.spec = ["selector": ["matchLabels": JSONValue(labels)], "template": template]
        if key.kind == DaemonSet.groupKind {
            workload.spec["nodeNames"] = JSONValue(pods.compactMap(\.nodeName))
        } else {
            workload.spec["replicas"] = JSONValue(pods.count)
        }
        return workload
    }
}
