import APIMachinery
import ControlLoop
import CorbelAPI
import Revisions

/// Models of the workload controllers and of the kubelets' handling of pods.
extension SimulatedWorld {
    static let statefulSet = GroupKind(APIGroup.apps, "StatefulSet")
    static let workloadKinds = [
        Deployment.groupKind, statefulSet, DaemonSet.groupKind,
        GroupKind("apiextensions.k8s.io", "CustomResourceDefinition"), GroupKind("batch", "Job"),
    ]

    /// The label that tells pods of one template from those of another.
    static let templateLabel = "pod-template-hash"

    /// How long the containers of a pod take to start.
    private static let startTime = Duration.seconds(3)...Duration.seconds(20)
    /// How long pods tolerate a node that is not ready before they are deleted.
    private static let toleration = Duration.seconds(300)

    /// Whether the kubelet of a host can reach the API server, and is accepted by it.
    func kubeletIsReachable(_ host: Int) -> Bool {
        machines[host].disk.isMember && isAvailable(host) && !isCutOffAtSite(host) && kubeletCertificateIsValid(host)
            && !isOfEarlierCluster(host)
    }

    /// Returns the boot of each host, `nil` if its kubelet cannot reach the API server.
    private func kubelets(at site: Int) -> [Int?] {
        sites[site].hosts.map { kubeletIsReachable($0) ? machines[$0].boots : nil }
    }

    mutating func runWorkloads(at site: Int) {
        let kubelets = kubelets(at: site)
        let position = SimulatedSite.WorkloadPosition(sites[site].apiServer, kubelets: kubelets)
        if position == sites[site].workloadsIdleAt { return }
        var isChanging = false
        createSystemPods(at: site)
        for pod in sites[site].apiServer.snapshot.list(Pod.self) where step(pod, at: site) { isChanging = true }
        for deployment in sites[site].apiServer.snapshot.list(Deployment.self) { step(deployment, at: site) }
        for set in sites[site].apiServer.snapshot.list(Self.statefulSet) { step(statefulSet: set, at: site) }
        schedulePods(at: site)
        for budget in sites[site].apiServer.snapshot.list(PodDisruptionBudget.self) { step(budget, at: site) }
        for kind in Self.workloadKinds.dropFirst(2) {
            for object in sites[site].apiServer.snapshot.list(kind) { step(object, at: site) }
        }
        let now = SimulatedSite.WorkloadPosition(sites[site].apiServer, kubelets: kubelets)
        sites[site].workloadsIdleAt = isChanging || now != position ? nil : now
    }

    /// Returns the workloads that have pods in this model.
    func workloads(at site: Int) -> [Unstructured] {
        let kinds = Self.workloadKinds.prefix(configuration.runsDaemonSets ? 3 : 2)
        return kinds.flatMap { sites[site].apiServer.snapshot.list($0) }
    }

    func pods(of owner: some Resource, at site: Int) -> [Pod] {
        let uid = owner.uid
        return sites[site].apiServer.snapshot.list(Pod.self, namespace: owner.namespace).filter {
            $0.controllerReference?.uid == uid
        }
    }

    // MARK: Kubelets

    /// Advances a pod by one step. Returns whether its status will change with time alone.
    private mutating func step(_ pod: Pod, at site: Int) -> Bool {
        guard let name = pod.nodeName else {
            // What a hook does is unknown, so it succeeds at once, as a Job does.
            if pod.isHook, !pod.isFinished {
                var finished = pod
                finished.json["status", "phase"] = "Succeeded"
                sites[site].apiServer.put(finished, now: now)
            }
            return false
        }
        guard let host = index(of: name), let node = sites[site].apiServer.get(Node.self, name: name) else {
            sites[site].apiServer.forceDelete(pod.key, now: now)
            return false
        }
        let isReachable = kubeletIsReachable(host)
        if pod.isDeleting {
            if isReachable, node.isUnschedulable, isDraining(host) { return true }
            if isReachable {
                log("\(pod.name) has left \(name)")
                sites[site].apiServer.forceDelete(pod.key, now: now)
            }
            return false
        }
        if pod.controllerReference?.uid == Self.kubeProxy.uid { return step(systemPod: pod, of: node, on: host) }
        guard node.isReady else {
            report(pod, isReady: false, waiting: nil, at: site)
            if pod.isFromDaemonSet { return false }
            let isExpired = now - machines[host].lastNodeHeartbeat >= Self.toleration
            if isExpired { sites[site].apiServer.delete(pod.key, now: now) }
            return !isExpired
        }
        guard isReachable else { return false }
        let start = sites[site].starts[pod.uid]
        if start?.host != host || start?.boot != machines[host].boots {
            let time = configuration.podStartTimes[pod.workloadKey] ?? Self.startTime
            let newStart = SimulatedSite.ContainerStart(
                host: host, boot: machines[host].boots, at: now + rng.duration(time))
            sites[site].starts[pod.uid] = newStart
            report(pod, isReady: false, waiting: "ContainerCreating", at: site)
            return true
        }
        let image = pod.spec["containers"]?.arrayValue?.first?["image"]?.stringValue ?? ""
        if let until = missingImages[image], now < until, !pod.isReady {
            report(pod, isReady: false, waiting: "ImagePullBackOff", at: site)
            return true
        }
        if !pod.isReady, !starts(pod) {
            report(pod, isReady: false, waiting: "CrashLoopBackOff", at: site)
            return false
        }
        let isReady = start.map { now >= $0.at } ?? false
        if isReady { report(pod, isReady: true, waiting: nil, at: site) }
        return !isReady
    }

    /// Whether the evicted pods of a host are still stopping. In a rehearsal, that takes as long as a real drain.
    private mutating func isDraining(_ host: Int) -> Bool {
        guard timeline != nil else { return false }
        let drain = configuration.durations[.drain, of: machines[host].name].range
        let end = timeline?.drainEnds[host] ?? now + rng.duration(drain)
        timeline?.drainEnds[host] = end
        return now < end
    }

    /// Whether the containers of a pod start at all.
    private func starts(_ pod: Pod) -> Bool {
        guard !startableTemplates.isEmpty, let owner = pod.controllerReference,
            let template = startableTemplates["\(pod.namespace)/\(owner.name)"]
        else { return true }
        return pod.labels[Self.templateLabel] == template
    }

    mutating func report(_ pod: Pod, isReady: Bool, waiting: String?, at site: Int) {
        var reported = pod
        let containers: [JSONValue] =
            waiting.map { [["name": "main", "state": ["waiting": ["reason": .string($0)]]]] } ?? []
        // A pod whose containers start again keeps its phase.
        let hasRun = waiting == nil || pod.phase == "Running"
        reported.json["status", "phase"] = .string(hasRun ? "Running" : "Pending")
        reported.json["status", "containerStatuses"] = .array(containers)
        reported.set(
            Condition(.ready, .init(isReady), reason: isReady ? "PodReady" : "ContainersNotReady"), now: now)
        if reported != pod { sites[site].apiServer.put(reported, now: now) }
    }

    // MARK: Controllers

    private mutating func step(_ deployment: Deployment, at site: Int) {
        let own = pods(of: deployment, at: site)
        let template = Self.hash(ofTemplate: deployment)
        let rollout = DeploymentRollout(of: deployment, pods: own) { $0.label(Self.templateLabel) == template }
        for name in freeNames(rollout.missing, of: deployment, template, besides: own) {
            create(name, template, of: deployment, at: site)
        }
        for pod in rollout.surplus { sites[site].apiServer.delete(pod.key, now: now) }
        let active = own.filter { !$0.isDeleting }
        let current = active.count { $0.label(Self.templateLabel) == template }
        report(deployment, active: active, current: current, at: site)
    }

    static func hash(ofTemplate workload: some Resource) -> String {
        String(StableHash.of((workload.spec["template"] ?? [:]).encoded), radix: 36)
    }

    private func freeNames(_ count: Int, of owner: Deployment, _ template: String, besides own: [Pod]) -> [String] {
        guard count > 0 else { return [] }
        let taken = Set(own.map(\.name))
        let candidates = (0..<(own.count + count)).map { "\(owner.name)-\(template.prefix(6))-\($0)" }
        return Array(candidates.filter { !taken.contains($0) }.prefix(count))
    }

    /// - Parameter node: The pod's node; `nil` to leave that to the scheduler.
    mutating func create(
        _ name: String, _ template: String, of owner: some Resource, on node: String? = nil, at site: Int
    ) {
        var pod = Pod(namespace: owner.namespace, name: name)
        pod.labels = owner.spec["template", "metadata", "labels"]?.stringMap ?? [:]
        pod.labels[Self.templateLabel] = template
        pod.spec = owner.spec["template", "spec"] ?? [:]
        if let node { pod.nodeName = node }
        pod.setController(owner)
        if pod.isFromDaemonSet {
            pod.spec["tolerations"] = .array((pod.spec["tolerations"]?.arrayValue ?? []) + DaemonSet.tolerations)
        }
        sites[site].apiServer.put(pod, now: now)
    }

    private mutating func report(_ deployment: Deployment, active: [Pod], current: Int, at site: Int) {
        let ready = active.filter(\.isReady).count
        let wanted = deployment.replicas
        var reported = deployment
        reported.observedGeneration = deployment.generation
        let counts = [
            "replicas": active.count, "updatedReplicas": current, "readyReplicas": ready,
            "availableReplicas": ready,
        ]
        for (field, count) in counts { reported.json["status", field] = JSONValue(count) }
        let isAvailable = ready >= wanted - DeploymentRollout.maxUnavailable(deployment)
        reported.set(
            Condition(
                .available, .init(isAvailable),
                reason: isAvailable ? "MinimumReplicasAvailable" : "MinimumReplicasUnavailable"), now: now)
        if reported != deployment { sites[site].apiServer.put(reported, now: now) }
    }

    private mutating func step(_ budget: PodDisruptionBudget, at site: Int) {
        let covered = sites[site].apiServer.snapshot.list(Pod.self, namespace: budget.namespace).filter(budget.covers)
        let expected = workloads(at: site).filter { $0.namespace == budget.namespace && $0.isCovered(by: budget) }
            .reduce(0) { $0 + $1.replicas }
        let healthy = covered.filter { $0.isReady && !$0.isDeleting }.count
        let desired = budget.desiredHealthy(of: expected)
        var reported = budget
        reported.observedGeneration = budget.generation
        let counts = [
            "expectedPods": expected, "currentHealthy": healthy, "desiredHealthy": desired,
            "disruptionsAllowed": max(0, healthy - desired),
        ]
        for (field, count) in counts { reported.json["status", field] = JSONValue(count) }
        if reported != budget { sites[site].apiServer.put(reported, now: now) }
    }

    /// Updates the status of a DaemonSet, Job or CustomResourceDefinition. Only a rehearsal's DaemonSets have pods.
    private mutating func step(_ object: Unstructured, at site: Int) {
        var reported = object
        reported.observedGeneration = object.generation
        switch object.kind {
        case "DaemonSet" where configuration.runsDaemonSets: return step(daemonSet: object, at: site)
        case "DaemonSet":
            let nodes = sites[site].apiServer.snapshot.list(Node.self)
            for field in ["desiredNumberScheduled", "updatedNumberScheduled"] {
                reported.json["status", field] = JSONValue(nodes.count)
            }
            reported.json["status", "numberReady"] = JSONValue(nodes.filter(\.isReady).count)
        case "Job": reported.json["status", "conditions"] = [["type": "Complete", "status": "True"]]
        default: reported.set(Condition(.established, .isTrue, reason: "Served"), now: now)
        }
        if reported != object { sites[site].apiServer.put(reported, now: now) }
    }
}

extension Resource {
    /// Whether this is a Helm hook, which exists only at times.
    var isHook: Bool { !Unstructured(self).hookEvents.isEmpty }
}

extension Unstructured {
    /// The number of pods that a workload should have.
    var replicas: Int {
        // A rehearsal gets this number from a user's chart, and must not exhaust the hub's memory.
        min(1000, (kind == "DaemonSet" ? status["desiredNumberScheduled"] : spec["replicas"])?.intValue ?? 1)
    }

    /// Whether a budget of its namespace covers the pods of a workload.
    func isCovered(by budget: PodDisruptionBudget) -> Bool {
        budget.selects(spec["template", "metadata", "labels"]?.stringMap ?? [:])
    }
}
