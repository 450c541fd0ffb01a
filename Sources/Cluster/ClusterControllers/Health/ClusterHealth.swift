import ControlLoop
import CorbelAPI
import Disruption

/// Computes `status.health` of an EdgeCluster: Green without findings, otherwise the level of the worst finding.
/// Unknown is a state of its own: a cluster without reports is neither healthy nor failed.
struct ClusterHealth {
    typealias Finding = HealthStatus.Finding

    /// The maximum number of findings in the status. Further ones are only counted.
    private static let findingLimit = 32

    /// Worst first.
    private let findings: [Finding]
    /// The checks that have something to examine. The others are not green for lack of findings.
    private let hasSubject: [HealthCheck.Name: Bool]

    /// - Parameter layers: The layers of the running revision; empty before the pivot.
    init(_ scope: ClusterScope, layers: [LayerPlan.Layer], now: Timestamp) {
        let hosts = scope.hostMachines
        let policy = scope.edgeCluster?.healthPolicy ?? HealthPolicy()
        let snapshots: [Finding] = AwaitedSnapshot(scope)?.findings(now: now) ?? []
        let ofHosts = hosts.flatMap { host -> [Finding] in
            let single: [Finding?] = [
                Self.node(host, scope), Self.system(host, scope), Self.databaseSize(host), Self.stages(host),
                Self.components(host), Self.hardware(host), host.clockFinding, Self.cordon(host, scope),
            ]
            return (single.compactMap(\.self) + Self.resources(host, policy)).map { $0.about(host: host.hostName) }
        }
        let noHosts = Finding(level: .unknown, reason: .noHosts, message: "no host has started to join the cluster")
        let groups: [[Finding]] = [
            hosts.isEmpty ? [noHosts] : ofHosts, Self.datastore(scope),
            Self.pods(scope).map { Self.attributed($0, scope, layers) },
            Self.unschedulablePods(scope, layers, now: now),
            layers.flatMap(Self.findings(of:)), Self.updates(scope), Self.certificates(scope),
            Self.cas(hosts, now: now),
            Self.endpoint(scope), Self.shutdown(scope), snapshots, Self.volumeSnapshots(scope),
            scope.edgeCluster?.drillFindings(now: now) ?? [],
            scope.edgeCluster?.volumeReport.findings(now: now) ?? [],
        ]
        findings = groups.joined().sorted { Self.sortKey($0) < Self.sortKey($1) }
        hasSubject = [
            .nodeHeartbeat: true, .podStatus: scope.hasWorkloadAPI, .profileDrift: !layers.isEmpty,
            .datastore: hosts.contains { $0.datastoreMember != nil },
            .resourceUsage: hosts.contains { $0.has(\.resources) },
            .clockSkew: hosts.contains { $0.clock != nil },
        ]
    }

    /// Returns `status.healthChecks`. A check whose level is the same as in `previous` keeps its time.
    func checks(after previous: [HealthCheck], now: Timestamp) -> [HealthCheck] {
        HealthCheck.Name.allCases.map { name in
            let worst = findings.first { $0.reason?.check == name }
            let level = worst?.level ?? (hasSubject[name] == true ? .green : .unknown)
            if let same = previous.first(where: { $0.name == name && $0.level == level }) { return same }
            return HealthCheck {
                $0.name = name
                $0.level = level
                $0.since = now
            }
        }
    }

    var status: HealthStatus {
        let level = findings.first?.level ?? .green
        var shown = Array(findings.prefix(Self.findingLimit))
        let omitted = findings.count - shown.count
        if omitted > 0 { shown.append(Finding(level: level, reason: .more, message: "\(omitted) more findings")) }
        return HealthStatus(level: level, findings: shown)
    }

    private static func sortKey(_ finding: Finding) -> (Int, String, String) {
        let rank =
            switch finding.level {
            case .red: 0
            case .yellow: 1
            case .unknown, .green: 2
            }
        return (rank, finding.reason?.rawValue ?? "", finding.message)
    }

    private static func node(_ host: HostMachine, _ scope: ClusterScope) -> Finding? {
        guard host.hasBootstrapped else {
            // After its reset, a host may have to wait until etcd can remove its member.
            if host.isDeleting {
                return Finding(
                    level: .yellow, reason: .hostLeaving, message: "\(host.hostName) is leaving the cluster")
            }
            return Finding(
                level: .yellow, reason: .hostBooting,
                message: "\(host.hostName) has not joined the cluster yet")
        }
        guard let node = scope.node(ofHost: host.hostName) else {
            return Finding(
                level: .unknown, reason: .nodeMissing, message: "\(host.hostName) has no Node")
        }
        switch node.condition(.ready)?.status {
        case .isTrue: return nil
        case .unknown:
            return Finding(
                level: .yellow, reason: .hostUnreachable, message: "\(host.hostName) is unreachable")
        default:
            let why = node.condition(.ready)?.message ?? "it has not reported"
            return Finding(
                level: .yellow, reason: .nodeNotReady, message: "the node \(host.hostName) is not ready: \(why)"
            )
        }
    }

    /// Returns a finding for a host that takes no pods until somebody acts.
    private static func cordon(_ host: HostMachine, _ scope: ClusterScope) -> Finding? {
        if let wait = scope.maintenance(of: host) {
            return Finding(level: .yellow, reason: .hostInMaintenance, message: wait.message)
        }
        guard let node = scope.node(ofHost: host.hostName), node.isUnschedulable,
            node.annotation(Annotation.cordonedBy) == nil || node.annotation(Annotation.cordonedBefore) != nil
        else { return nil }
        return Finding(
            level: .yellow, reason: .nodeCordoned,
            message: "the node \(node.name) is cordoned (SchedulingDisabled)")
    }

    private static func shutdown(_ scope: ClusterScope) -> [Finding] {
        guard let shutdown = scope.edgeCluster?.shutdown else { return [] }
        let message =
            shutdown.stage == .starting
            ? "the site is starting after a shutdown"
            : "the shutdown has reached the stage \(shutdown.stage.rawValue), and ends by "
                + shutdown.latestStart(of: .starting).rfc3339
        return [Finding(level: .yellow, reason: .siteShutDown, message: message)]
    }

    /// Returns a finding if the host's boot loader has fallen back from the committed slot.
    private static func system(_ host: HostMachine, _ scope: ClusterScope) -> Finding? {
        guard host.hasJoined, let wanted = scope.revision?.forPool(host.poolID).hostState else { return nil }
        guard let running = host.running, running.revision == wanted.revision, !wanted.hasSystem(running.osDigest)
        else { return nil }
        let cause = host.task?.parameters.isFallback == true ? "does not reach the hub" : "no longer boots"
        return Finding(
            level: .yellow, reason: .systemRolledBack,
            message: "\(host.hostName) runs its previous OS image \(running.osVersion) again, because "
                + "\(wanted.osVersion) \(cause); the next update of hosts reinstalls it")
    }

    private static func hardware(_ host: HostMachine) -> Finding? {
        guard !host.hardwareFaults.isEmpty else { return nil }
        let message = "\(host.hostName): \(host.hardwareFaults.joined(separator: "; "))"
        return Finding(level: .yellow, reason: .hardwareFault, message: message)
    }

    private static func stages(_ host: HostMachine) -> Finding? {
        host.stageFailure.map { Finding(level: .yellow, reason: .stageFailed, message: "\(host.hostName): \($0)") }
    }

    private static func components(_ host: HostMachine) -> Finding? {
        let failures = host.failingComponents
        guard !failures.isEmpty else { return nil }
        let message = "the agent of \(host.hostName): \(failures.summary)"
        return Finding(level: .yellow, reason: .componentFailing, message: message)
    }

    /// Returns a finding for each wait of ``VolumeSnapshotReconciler``, which waits only for what has failed.
    private static func volumeSnapshots(_ scope: ClusterScope) -> [Finding] {
        scope.snapshot.waits.of(VolumeSnapshotReconciler().name).flatMap(\.waits).map {
            Finding(level: .yellow, reason: .volumeSnapshotFailed, message: $0.message)
        }
    }

    private static func endpoint(_ scope: ClusterScope) -> [Finding] {
        guard let cluster = scope.edgeCluster, let failure = cluster.dynamicDNSStatus?.failure else { return [] }
        let name = cluster.network?.controlPlaneEndpoint?.host ?? ""
        return [Finding(level: .yellow, reason: .dnsUpdateFailed, message: "cannot update \(name): \(failure)")]
    }

    private static func datastore(_ scope: ClusterScope) -> [Finding] {
        let quorum = scope.quorum
        guard !quorum.voters.isEmpty else { return [] }
        if !quorum.isMet {
            let message = "etcd has no quorum: \(quorum.summary)"
            return [Finding(level: .red, reason: .quorumLost, message: message)]
        }
        return quorum.unhealthyHosts.map {
            Finding(
                level: .yellow, reason: .datastoreMemberUnhealthy, message: "the etcd member of \($0) is unhealthy"
            ).about(host: $0)
        }
    }

    private static func databaseSize(_ host: HostMachine) -> Finding? {
        guard let usage = host.datastoreMember?.usage, usage >= DatastoreStatus.highUsage else { return nil }
        return Finding(
            level: .yellow, reason: .datastoreNearlyFull,
            message: "the etcd database of \(host.hostName) has reached \(usage) % of its quota: delete objects, or "
                + "raise etcd's quota-backend-bytes in the Kubernetes layer")
    }

    /// Returns findings about the usage of CPU, memory and disk, which the agent reports in per cent.
    private static func resources(_ host: HostMachine, _ policy: HealthPolicy) -> [Finding] {
        func finding(_ percent: Int?, _ name: String, yellow: Int, red: Int = .max, advice: String) -> Finding? {
            guard let percent, percent >= yellow else { return nil }
            return Finding(
                level: percent >= red ? .red : .yellow, reason: .resourceThreshold,
                message: "\(host.hostName) uses about \(percent) % of its \(name): \(advice)")
        }
        let usage = host.resources
        let loadAdvice = "run less on it, or add hosts to the cluster"
        return [
            finding(usage.cpu, "CPU", yellow: policy.cpu, advice: loadAdvice),
            finding(usage.memory, "memory", yellow: policy.memory, advice: loadAdvice),
            finding(
                usage.disk, "disk", yellow: policy.disk, red: policy.diskCritical,
                advice: "delete data that its workloads no longer need"),
        ].compactMap(\.self)
    }

    /// Returns the control plane's finding about certificates that expire and are not renewed.
    private static func certificates(_ scope: ClusterScope) -> [Finding] {
        guard let condition = scope.controlPlane?.condition(.certificatesValid), condition.status == .isFalse else {
            return []
        }
        let reason: HealthStatus.Reason = condition.reason == .expired ? .certificateExpired : .certificateExpires
        return [Finding(level: .yellow, reason: reason, message: condition.message)]
    }

    /// No host renews a CA by itself, and a rotation needs approvals and maintenance windows.
    private static func cas(_ hosts: [HostMachine], now: Timestamp) -> [Finding] {
        guard let expires = SiteAddress(of: hosts)?.caExpires, expires <= now + .seconds(180 * 86_400) else {
            return []
        }
        let message = "a CA of the cluster expires at \(expires.rfc3339): replace it with `corbel cluster rotate-ca`"
        return [Finding(level: .yellow, reason: .caExpires, message: message)]
    }

    private static func pods(_ scope: ClusterScope) -> [Finding] {
        guard scope.hasWorkloadAPI else { return [] }
        // The pods of a node that is not Ready are covered by that node's finding.
        let system = scope.unreadySystemPods.filter { scope.node(ofHost: $0.host)?.isReady == true }
        let pods = scope.snapshot.list(Pod.self)
        let images = MissingImage.all(of: pods)
        let lackingImages = Set(images.flatMap(\.pods))
        let others = pods.compactMap { pod -> Finding? in
            if let finding = pod.containerStatuses.lazy.compactMap({ stuckContainer($0, in: pod) }).first {
                return finding.about(pod.key)
            }
            return system.first { $0.pod.key == pod.key && !lackingImages.contains(pod.key) }.map {
                Finding(level: .yellow, reason: .systemPodNotReady, message: $0.message).about(pod.key)
            }
        }
        let target: ClusterRevision? = scope.activeUpdate.flatMap { scope.find($0.toRevision) }
        let revisions = [scope.revision, target].compactMap(\.self)
        return images.map { $0.finding(layers: revisions.flatMap(\.layers)) } + others
    }

    /// The readiness of its layer covers the pod of a layer. A queue of pods must not crowd out other findings.
    private static func unschedulablePods(
        _ scope: ClusterScope, _ layers: [LayerPlan.Layer], now: Timestamp
    ) -> [Finding] {
        let overdue = UnschedulablePod.all(in: scope).filter { $0.deadline <= now }
        return Array(overdue.map { attributed($0.finding, scope, layers) }.filter { $0.layer == nil }.prefix(3))
    }

    /// Returns a finding for a container that cannot start without intervention, although it has its image.
    private static func stuckContainer(_ container: JSONValue, in pod: Pod) -> Finding? {
        let (reason, problem): (HealthStatus.Reason, String)
        switch container["state", "waiting", "reason"]?.stringValue ?? crashReason(of: container, in: pod) {
        case "CrashLoopBackOff": (reason, problem) = (.crashLoopBackOff, "keeps crashing" + exitCode(of: container))
        case "CreateContainerConfigError", "CreateContainerError":
            (reason, problem) = (.createContainerError, "cannot be created: configuration or files are missing")
        default: return nil
        }
        let name = container["name"]?.stringValue ?? ""
        return Finding(
            level: .yellow, reason: reason,
            message: "the container \(name) of the pod \(pod.namespace)/\(pod.name) \(problem)")
    }

    private static func exitCode(of container: JSONValue) -> String {
        guard let run = container["state", "terminated"] ?? container["lastState", "terminated"] else { return "" }
        return run["reason"] == "OOMKilled" ? " (OOMKilled)" : " (exit code \(run["exitCode"]?.intValue ?? 0))"
    }

    /// Between two starts, the kubelet may report a crashing container as terminated instead of waiting.
    private static func crashReason(of container: JSONValue, in pod: Pod) -> String? {
        let hasFailed = (container["state", "terminated", "exitCode"]?.intValue ?? 0) != 0
        let startsAgain = !pod.isDeleting && pod.json["status", "phase"] == .string("Running")
        return hasFailed && startsAgain && (container["restartCount"]?.intValue ?? 0) >= 3 ? "CrashLoopBackOff" : nil
    }

    /// Returns a finding about a pod with that pod's workload and layer.
    private static func attributed(_ finding: Finding, _ scope: ClusterScope, _ layers: [LayerPlan.Layer]) -> Finding {
        guard let key = finding.subject?.key, let pod = scope.snapshot[key] else { return finding }
        var attributed = finding
        let workload = Pod(pod).workload
        attributed.workload = HealthStatus.Subject(workload)
        attributed.layer = layers.first { $0.objects.contains { $0.key == workload } }?.name
        return attributed
    }

    private static func findings(of layer: LayerPlan.Layer) -> [Finding] {
        problems(of: layer).map { problem in
            var finding = problem
            finding.layer = layer.name
            return finding
        }
    }

    private static func problems(of layer: LayerPlan.Layer) -> [Finding] {
        if let wait = layer.missingContent ?? layer.failedHook {
            return [Finding(level: .yellow, reason: .layerNotReady, message: wait.message)]
        }
        guard layer.map != nil else {
            if layer.isEmpty { return [] }
            let message = "the layer \(layer.name) is not installed yet"
            return [Finding(level: .yellow, reason: .layerMissing, message: message)]
        }
        let drifted = layer.objects.filter { $0.state != .inSync && $0.state != .unknown }.map {
            Finding(
                level: .yellow, reason: .profileDrift,
                message: "\($0.key) differs from the layer \(layer.name) and is being corrected"
            ).about($0.key)
        }
        let waiting = layer.blockers.map { key, blocker in
            Finding(
                level: .yellow, reason: .layerNotReady, message: "\(key) of the layer \(layer.name): \(blocker)"
            ).about(key)
        }
        return drifted + waiting
    }

    private static func updates(_ scope: ClusterScope) -> [Finding] {
        guard let update = scope.activeUpdate, update.phase == .halted else { return [] }
        let message = update.condition(.halted)?.message ?? "the update \(update.name) has halted"
        return [Finding(level: .yellow, reason: .updateHalted, message: message)]
    }
}

extension Pod {
    /// The object that users would change: the pod's Deployment, its other controller, or else the pod itself.
    fileprivate var workload: ObjectKey {
        guard let owner = controllerReference, !isMirror else { return key }
        let hash = label("pod-template-hash").map { "-" + $0 }
        if owner.kind == "ReplicaSet", let hash, owner.name.hasSuffix(hash) {
            return Deployment.key(namespace: namespace, name: String(owner.name.dropLast(hash.count)))
        }
        let group = String(owner.apiVersion.split(separator: "/").dropLast().joined())
        return ObjectKey(GroupKind(group, owner.kind), namespace: namespace, name: owner.name)
    }
}
