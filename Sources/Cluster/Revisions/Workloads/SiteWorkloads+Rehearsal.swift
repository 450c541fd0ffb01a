import APIMachinery
import CorbelAPI

extension SiteWorkloads {
    /// The most pods that a rehearsal runs: its work grows with the square of their number.
    private static let rehearsedPodLimit = 300

    /// The part of the report that the simulator runs: the pods of Deployments, StatefulSets and DaemonSets, those
    /// without a controller, and their budgets. Other pods stay where they are, and only take room.
    ///
    /// Generated names and statuses are left out, so that equal sites have equal results.
    public var rehearsed: SiteWorkloads {
        let (simulated, fixed) = (pods.filter(\.isSimulated), pods.filter { !$0.isSimulated })
        guard simulated.count <= Self.rehearsedPodLimit else {
            var report = SiteWorkloads(omittedBecause: "it has more than \(Self.rehearsedPodLimit) pods")
            report.objects = nodes.map(\.json)
            return report
        }
        let nodes = self.nodes.map { node -> JSONValue in
            var node = node
            let used = fixed.filter { $0.nodeName == node.name }.reduce(ResourceAmounts()) { $0 + $1.requests }
            node.allocatable = node.allocatable?.subtracting(used)
            return node.json
        }
        let pods = simulated.map { pod -> Pod in
            var pod = pod
            pod.json["status"] = nil
            if let owner = pod.controllerReference, owner.kind != "StatefulSet" { pod.name = owner.name }
            return pod
        }.sorted { $0.position < $1.position }
        let budgets = self.budgets.filter { $0.ownerReferences.isEmpty && !fixed.contains(where: $0.covers) }
        var report = SiteWorkloads()
        report.omission = self.omission
        report.objects =
            nodes + pods.map(\.json)
            + budgets.map { budget -> JSONValue in
                var json = budget.json
                json["status"] = nil
                return json
            }
        return report
    }

    /// Returns the report with other names for its hosts, and without what else tells equal machines apart.
    ///
    /// - Parameter manifests: The objects of the layers, whose workloads may require labels of nodes too.
    func renamed(_ alias: (String) -> String?, for manifests: [Unstructured]) -> SiteWorkloads {
        let templates = manifests.compactMap { $0.spec["template"] }.map { Pod(json: $0) }
        let required = Set((pods + templates).flatMap { PodPlacement(of: $0).requiredLabels })
        let nodes = self.nodes.compactMap { node -> Node? in
            guard let name = alias(node.name) else { return nil }
            var renamed = node
            renamed.name = name
            renamed.labels = node.labels.filter { required.contains($0.key) }
            // The memory of equal machines differs by some kilobytes.
            if let memory = node.allocatable?.thousandths["memory"] {
                let step = 0x1p24 * 1000
                renamed.allocatable?.thousandths["memory"] = (memory / step).rounded(.up) * step
            }
            return renamed
        }.sorted { $0.name < $1.name }
        let pods = self.pods.compactMap { pod -> Pod? in
            var renamed = pod
            renamed.nodeName = pod.nodeName.flatMap(alias)
            return renamed.nodeName == nil ? nil : renamed
        }.sorted { $0.position < $1.position }
        var report = self
        report.objects = nodes.map(\.json) + pods.map(\.json) + budgets.map(\.json)
        return report
    }
}

extension Pod {
    fileprivate var isSimulated: Bool {
        !isMirror && (controllerReference?.groupKind.group ?? APIGroup.apps) == APIGroup.apps
    }

    /// A sort key that keeps the pods of a StatefulSet in the order of their numbers.
    fileprivate var position: (String, Int, String, String) { (namespace, name.count, name, nodeName ?? "") }
}
