import ControlLoop
import CorbelAPI

/// A problem in a cluster.
struct HealthFinding: Hashable, Comparable {
    /// The reason while a host is not a member yet.
    static let hostBooting = "HostBooting"

    enum Severity: Int, Hashable {
        case unknown = 0
        case yellow, red
    }

    var severity: Severity
    var reason: String
    var message: String

    static func < (left: HealthFinding, right: HealthFinding) -> Bool {
        (-left.severity.rawValue, left.reason, left.message) < (-right.severity.rawValue, right.reason, right.message)
    }

    var json: JSONValue {
        let level =
            switch severity {
            case .unknown: "Unknown"
            case .yellow: "Yellow"
            case .red: "Red"
            }
        return ["level": .string(level), "reason": .string(reason), "message": .string(message)]
    }
}

/// The aggregated health of a cluster: Green without findings, otherwise the level of the worst one. Unknown is a
/// separate state: a cluster that has not been heard from is neither healthy nor failed.
struct ClusterHealth {
    static let reasonLimit = 32

    let findings: [HealthFinding]

    /// - Parameter layers: The layers of the running revision, if this plane installs them.
    init(_ scope: ClusterScope, layers: [LayerPlan.Layer]) {
        let hosts = scope.hostMachines
        let all =
            Self.nodes(hosts, scope) + Self.systems(hosts, scope) + Self.etcd(scope) + hosts.flatMap(Self.resources)
            + Self.pods(scope)
            + layers.flatMap(Self.layer) + Self.updates(scope) + Self.certificates(scope)
        findings = all.sorted()
    }

    var level: String {
        switch findings.first?.severity {
        case nil: "Green"
        case .red: "Red"
        case .yellow: "Yellow"
        case .unknown: "Unknown"
        }
    }

    /// `{level, reasons: [{level, reason, message}]}`, worst first. Findings beyond the limit are only counted.
    var json: JSONValue {
        var reasons = findings.prefix(Self.reasonLimit).map(\.json)
        if findings.count > Self.reasonLimit {
            let more = findings.count - Self.reasonLimit
            reasons.append(["level": .string(level), "reason": "More", "message": .string("\(more) more findings")])
        }
        return ["level": .string(level), "reasons": .array(reasons)]
    }

    private static func nodes(_ hosts: [HostMachine], _ scope: ClusterScope) -> [HealthFinding] {
        guard !hosts.isEmpty else {
            return [
                HealthFinding(severity: .unknown, reason: "NoHosts", message: "no host has started to join the cluster")
            ]
        }
        return hosts.compactMap { host in
            guard host.hasBootstrapped else {
                // After its reset, a host may have to wait until etcd can remove its member.
                if host.isDeleting {
                    return HealthFinding(
                        severity: .yellow, reason: "HostLeaving", message: "\(host.hostName) is leaving the cluster")
                }
                return HealthFinding(
                    severity: .yellow, reason: HealthFinding.hostBooting,
                    message: "\(host.hostName) has not joined the cluster yet")
            }
            guard let node = scope.node(ofHost: host.hostName) else {
                return HealthFinding(
                    severity: .unknown, reason: "NodeMissing", message: "nothing is known of the node \(host.hostName)")
            }
            switch node.condition("Ready")?.status {
            case .isTrue: return nil
            case .unknown:
                return HealthFinding(
                    severity: .yellow, reason: "HostUnreachable", message: "\(host.hostName) has not been heard from")
            default:
                let why = node.condition("Ready")?.message ?? "it has not reported"
                return HealthFinding(
                    severity: .yellow, reason: "NodeNotReady", message: "the node \(host.hostName) is not ready: \(why)"
                )
            }
        }
    }

    /// The reason of a host whose boot loader has fallen back from the system that it had kept.
    static let systemFellBack = "SystemFellBack"

    private static func systems(_ hosts: [HostMachine], _ scope: ClusterScope) -> [HealthFinding] {
        guard let wanted = scope.revision?.hostState else { return [] }
        return hosts.filter(\.hasJoined).compactMap { host in
            guard let running = host.running, running.revision == wanted.revision, running.osDigest != wanted.osDigest
            else { return nil }
            return HealthFinding(
                severity: .yellow, reason: systemFellBack,
                message: "\(host.hostName) runs its previous system \(running.osVersion) again, since "
                    + "\(wanted.osVersion) stopped starting there; the next update that reaches hosts installs it anew")
        }
    }

    private static func etcd(_ scope: ClusterScope) -> [HealthFinding] {
        let quorum = scope.quorum
        guard !quorum.voters.isEmpty else { return [] }
        if quorum.healthy < EtcdQuorum.majority(of: quorum.voters.count) {
            let message = "etcd has no quorum: \(quorum.healthy) of \(quorum.voters.count) members are healthy"
            return [HealthFinding(severity: .red, reason: "QuorumLost", message: message)]
        }
        return quorum.unhealthyHosts.map {
            HealthFinding(
                severity: .yellow, reason: "EtcdMemberUnhealthy", message: "the etcd member of \($0) is unhealthy")
        }
    }

    /// Returns findings about the usage of CPU, memory and disk, which the agent reports in per cent.
    private static func resources(_ host: HostMachine) -> [HealthFinding] {
        func finding(
            _ field: String, _ name: String, yellow: Int, red: Int = .max, advice: String
        ) -> HealthFinding? {
            guard let percent = host.json["status", "resources", field]?.intValue, percent >= yellow else { return nil }
            return HealthFinding(
                severity: percent >= red ? .red : .yellow, reason: "ResourceThreshold",
                message: "\(host.hostName) uses about \(percent) % of its \(name): \(advice)")
        }
        let relief = "run less on it, or add hosts to the cluster"
        return [
            finding("cpu", "CPU", yellow: HealthThresholds.busy, advice: relief),
            finding("memory", "memory", yellow: HealthThresholds.busy, advice: relief),
            finding(
                "disk", "disk", yellow: HealthThresholds.diskFilling, red: HealthThresholds.diskFull,
                advice: "delete data that its workloads no longer need"),
        ].compactMap(\.self)
    }

    /// Returns the control plane's finding about certificates that expire and are not renewed.
    private static func certificates(_ scope: ClusterScope) -> [HealthFinding] {
        guard let condition = scope.controlPlane?.condition("CertificatesValid"), condition.status == .isFalse else {
            return []
        }
        let reason = condition.reason == "Expired" ? "CertificateExpired" : "CertificateExpires"
        return [HealthFinding(severity: .yellow, reason: reason, message: condition.message)]
    }

    private static func pods(_ scope: ClusterScope) -> [HealthFinding] {
        guard scope.plane == .site else { return [] }
        // The pods of a node that is not Ready are covered by that node's finding.
        let system = scope.unreadySystemPods.filter { scope.node(ofHost: $0.host)?.isReady == true }
        return scope.snapshot.list(Pod.self).compactMap { pod in
            let containers = ["initContainerStatuses", "containerStatuses"].flatMap {
                pod.json["status", $0]?.arrayValue ?? []
            }
            if let finding = containers.lazy.compactMap({ stuck($0, in: pod) }).first { return finding }
            return system.first { $0.pod.key == pod.key }.map {
                HealthFinding(severity: .yellow, reason: "SystemPodNotReady", message: $0.message)
            }
        }
    }

    /// Returns a finding for a container that waits for something that needs intervention. A kubelet alternates
    /// between two reasons for an image that it cannot pull; the finding does not.
    private static func stuck(_ container: JSONValue, in pod: Pod) -> HealthFinding? {
        let (reason, trouble): (String, String)
        switch container["state", "waiting", "reason"]?.stringValue {
        case "CrashLoopBackOff": (reason, trouble) = ("CrashLoopBackOff", "keeps crashing")
        case "ImagePullBackOff", "ErrImagePull", "ErrImageNeverPull", "InvalidImageName":
            let image = container["image"]?.stringValue.map { " \($0)" } ?? ""
            (reason, trouble) = ("ImagePullBackOff", "is waiting for its image\(image), which cannot be pulled")
        case "CreateContainerConfigError", "CreateContainerError":
            (reason, trouble) = ("CreateContainerError", "cannot be created: configuration or files are missing")
        default: return nil
        }
        let name = container["name"]?.stringValue ?? ""
        return HealthFinding(
            severity: .yellow, reason: reason,
            message: "the container \(name) of the pod \(pod.namespace)/\(pod.name) \(trouble)")
    }

    private static func layer(_ layer: LayerPlan.Layer) -> [HealthFinding] {
        guard layer.map != nil else {
            if layer.objects.isEmpty { return [] }
            let message = "the layer \(layer.name) is not installed yet"
            return [HealthFinding(severity: .yellow, reason: "LayerMissing", message: message)]
        }
        let drifted = layer.objects.filter { $0.state != .inSync }.map {
            HealthFinding(
                severity: .yellow, reason: "ProfileDrift",
                message: "\($0.key) differs from the layer \(layer.name) and is being corrected")
        }
        let waiting = layer.obstacles.map { key, obstacle in
            HealthFinding(
                severity: .yellow, reason: "LayerNotReady", message: "\(key) of the layer \(layer.name): \(obstacle)")
        }
        return drifted + waiting
    }

    private static func updates(_ scope: ClusterScope) -> [HealthFinding] {
        guard let update = scope.activeUpdate, update.phase == .halted else { return [] }
        let message = update.condition("Halted")?.message ?? "the update \(update.name) has halted"
        return [HealthFinding(severity: .yellow, reason: "UpdateHalted", message: message)]
    }
}
