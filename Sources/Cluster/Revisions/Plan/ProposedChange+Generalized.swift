import APIMachinery
import CorbelAPI

// Real sites never agree in their durations, or in where the scheduler has put their pods. These differences are
// removed where they cannot change how a rehearsal ends, and kept everywhere else.
extension ProposedChange {
    /// In a change of up to this number of clusters, each is rehearsed as it is.
    public static let fleetSize = 24

    /// The change without what tells similar sites apart, so that a fleet has few ``ChangeShape``s. The revisions must
    /// embed their layers.
    public var generalized: ProposedChange {
        guard origins.isEmpty else { return self }
        var change = self
        change.site = site.rehearsed
        if change.site.omission == nil, hasAmpleRoom(at: change.site) { change.arrangePods() }
        change.roundDurations()
        change.removeTemplateHashes()
        return change
    }

    /// These labels differ wherever a pod template has a value of the site. An affinity may select them.
    private mutating func removeTemplateHashes() {
        let affinities = site.pods.compactMap { $0.spec["affinity"]?.encodedText }.joined()
        let labels = ["pod-template-hash", "controller-revision-hash", "pod-template-generation"].filter {
            !affinities.contains($0)
        }
        site.objects = site.objects.map { original in
            var json = original
            for label in labels where json["metadata", "labels", label] != nil {
                json["metadata", "labels", label] = nil
            }
            return json
        }
    }

    // MARK: Placement

    /// A pod of each workload of the target revision, with the number of them on one node at most.
    private var templates: [(key: ObjectKey, pod: Pod, count: Int)] {
        to.layers.flatMap(\.manifests).compactMap { workload in
            guard let template = workload.spec["template"] else { return nil }
            var key = workload.key
            if key.namespace.isEmpty { key.namespace = "default" }
            var pod = Pod(json: template)
            pod.namespace = key.namespace
            return (key, pod, workload.spec["replicas"]?.intValue ?? 1)
        }
    }

    /// Whether each node could take all pods that can move, and all new ones besides.
    private func hasAmpleRoom(at site: SiteWorkloads) -> Bool {
        var new = ResourceAmounts()
        for template in templates {
            var requests = template.pod.requests
            requests.thousandths = requests.thousandths.mapValues { $0 * Double(template.count) }
            new = new + requests
        }
        let pods = site.pods
        return site.nodes.allSatisfy { node in
            let needed = pods.filter { !$0.isFromDaemonSet || $0.nodeName == node.name }.reduce(new) {
                $0 + $1.requests
            }
            return node.allocatable.map { needed.firstLacking(in: $0) == nil } ?? true
        }
    }

    /// Moves the pods of independent workloads to the first of equivalent hosts, where a rollout disrupts them most
    /// often. Pods that share a host still do so afterwards. The nodes' capacities no longer matter.
    private mutating func arrangePods() {
        let workloads = Dictionary(grouping: site.pods, by: \.workloadKey)
        let samples = workloads.map { (key: $0.key, pod: $0.value[0]) } + templates.map { (key: $0.key, pod: $0.pod) }
        var dependent: Set<ObjectKey> = []
        for (key, pod) in samples {
            let placement = PodPlacement(of: pod)
            for other in samples where other.key != key && placement.conflict(with: [other.pod]) != nil {
                dependent.formUnion([key, other.key])
            }
        }
        for budget in site.budgets {
            let covered = workloads.filter { $0.value.contains(where: budget.covers) }.keys
            if covered.count > 1 { dependent.formUnion(covered) }
        }
        let pods = workloads.flatMap { key, pods -> [Pod] in
            let isBound = pods.contains { $0.hasLocalVolume || $0.isFromDaemonSet || $0.controllerReference == nil }
            return isBound || dependent.contains(key) ? pods : arranged(pods)
        }
        let nodes = site.nodes.map { original -> JSONValue in
            var node = original
            node.allocatable = nil
            return node.json
        }
        site.objects = nodes + pods.map(\.json) + site.budgets.map(\.json)
    }

    /// Returns the pods of one workload. Hosts are equivalent for it if they suit it, and the update treats them alike.
    private func arranged(_ pods: [Pod]) -> [Pod] {
        let placement = PodPlacement(of: pods[0])
        let suitable = Set(site.nodes.filter { !$0.isUnschedulable && placement.suits($0) }.map(\.name))
        let groups = Dictionary(grouping: plan.hosts.filter { suitable.contains($0.name) }) {
            [$0.pool, $0.impact.rawValue]
        }
        let placed = Dictionary(grouping: pods) { $0.nodeName ?? "" }
        var moves: [String: String] = [:]
        for hosts in groups.values.map({ $0.map(\.name) }) {
            let fullestFirst = hosts.sorted { placed[$0]?.count ?? 0 > placed[$1]?.count ?? 0 }
            moves.merge(zip(fullestFirst, hosts)) { first, _ in first }
        }
        return pods.map { original in
            var pod = original
            pod.nodeName = original.nodeName.map { moves[$0] ?? $0 }
            return pod
        }
    }

    // MARK: Durations

    /// The steps whose durations the update depends on.
    private var steps: [StepDurations.Step] {
        let impacts = Set(plan.hosts.map(\.impact))
        let highest = impacts.max() ?? .noOp
        let ofKubernetes = plan.diff.layers.filter { $0.type == .k8s }.map(\.impact).max() ?? .noOp
        let upgrades = ofKubernetes >= .rollingUpgrade || impacts.contains(.rollingUpgrade)
        return StepDurations.Step.allCases.filter { step in
            switch step {
            case .download, .write: upgrades || highest == .repave
            case .drain: highest >= .rollingUpgrade
            case .restart, .validate: highest >= .reboot
            case .upgrade: upgrades
            case .reconfigure: impacts.contains(.serviceRestart) || ofKubernetes == .serviceRestart
            }
        }
    }

    /// Rounds the longest time of each step, and of each workload's start, up to a power of two. A site keeps its own
    /// times if that comes near a timeout, or if its replicas race with the rollout.
    private mutating func roundDurations() {
        func rounded(_ duration: Duration, factor: Int) -> Int {
            sequence(first: 8) { $0 * factor }.first { .seconds($0) >= duration } ?? 8
        }
        var longest: [StepDurations.Step: Int] = [:]
        for step in steps where durations[step].observations > 0 {
            let times = plan.hosts.map { durations[step, of: $0.name].atMost }
            longest[step] = rounded(times.max() ?? .zero, factor: 2)
        }
        let starts = Dictionary(grouping: site.pods, by: \.workloadKey).compactMapValues { pods in
            pods.compactMap(\.startTime).min().map { rounded($0, factor: 4) }
        }
        let policy = cluster.updatePolicy
        let timeouts = [policy.drainTimeout, policy.validateTimeout, policy.layerTimeout].filter { $0 > .zero }
        // A host prepares before it is disrupted, and without a timeout.
        let limited = longest.filter { $0.key != .download && $0.key != .write }.map(\.value) + starts.values
        let slowest = Duration.seconds(limited.max() ?? 0)
        guard timeouts.allSatisfy({ slowest <= $0 / 2 }), !hasRacingReplicas(startSeconds: starts) else { return }
        durations = StepDurations(borrowing: longest.mapValues { $0 * 2 / 5...$0 })
        site.objects = site.objects.map { json in
            var pod = Pod(json: json)
            if pod.hasKind(Pod.groupKind) { pod.json["startSeconds"] = starts[pod.workloadKey].map { JSONValue($0) } }
            return pod.json
        }
    }

    /// Whether the next host may be drained before an evicted replica is ready again, since no budget makes it wait. A
    /// faster host is then the greater risk.
    private func hasRacingReplicas(startSeconds: [ObjectKey: Int]) -> Bool {
        guard let mildest = plan.hosts.map(\.impact).filter({ $0 >= .rollingUpgrade }).min() else { return false }
        let pause = mildest == .repave ? Defaults.trialPeriod : Defaults.settlePeriod
        let budgets = site.budgets
        return Dictionary(grouping: site.pods, by: \.workloadKey).contains { key, pods in
            let start = startSeconds[key] ?? startSeconds.values.max() ?? 0
            return pods.count > 1 && .seconds(start) > pause && !pods[0].isFromDaemonSet
                && !budgets.contains { $0.covers(pods[0]) }
        }
    }
}
