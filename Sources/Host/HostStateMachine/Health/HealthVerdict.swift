/// Whether a host is healthy, and if not, whether the host or the cluster is at fault. The two causes are handled
/// differently: a host failure rolls back and marks the image as failed; a cluster failure waits longer and blames
/// nothing.
///
///     signal                                     | failing means
///     network, agent, kubelet                    | the host
///     own etcd member; quorum healthy            | the host
///     own etcd member; quorum not healthy        | the cluster: a member cannot be healthy without a leader
///     node, probes; API server and quorum up     | the host
///     node, probes; API server or quorum not up  | the cluster: they need both
///     node, only for lack of a pod network       | the cluster if that is required, else nothing
///     system pods                                | the cluster if they are required, else nothing
///     quorum (members only), API server          | the cluster
///     link to the hub                         | the cluster if that is required, else nothing
///
/// A host with the only etcd member is the cluster: all of these are then the host's failures, except for the link to
/// the hub, the pod network and system pods. A failing signal outweighs an unknown one, and a host failure outweighs
/// a cluster failure: a host without a network sees neither quorum nor API server.
public enum HealthVerdict: Sendable, Hashable {
    /// A failing signal and the reason.
    public struct Finding: Sendable, Hashable, CustomStringConvertible {
        public var subject: String
        public var why: String

        public var description: String { why.isEmpty ? subject : "\(subject): \(why)" }
    }

    case healthy
    case hostFailing([Finding])
    case clusterFailing([Finding])
    /// Nothing fails, but these signals are unknown.
    case unknown([String])

    public static func judge(
        _ report: HealthReport, requiringHubLink: Bool = false, requiringPodNetwork: Bool = true,
        requiringSystemPods: Bool = true
    ) -> HealthVerdict {
        var report = report
        if report.awaitsPodNetwork, !requiringPodNetwork { report.node = .healthy }
        if !requiringSystemPods { report.systemPods = .healthy }
        let signals = Signals(report, requiringHubLink: requiringHubLink)
        let hostFindings = signals.findings(of: .host)
        if !hostFindings.isEmpty { return .hostFailing(hostFindings) }
        let clusterFindings = signals.findings(of: .cluster)
        if !clusterFindings.isEmpty { return .clusterFailing(clusterFindings) }
        return signals.unknown.isEmpty ? .healthy : .unknown(signals.unknown)
    }

    /// Whether the host itself is known to be healthy, whatever the cluster's state.
    var isHostHealthy: Bool {
        switch self {
        case .healthy, .clusterFailing: true
        case .hostFailing, .unknown: false
        }
    }
}

extension HealthVerdict: CustomStringConvertible {
    /// The verdict, phrased to end a sentence.
    public var description: String {
        switch self {
        case .healthy: "healthy"
        case .hostFailing(let findings), .clusterFailing(let findings): findings.text
        case .unknown(let subjects): "unknown: " + subjects.joined(separator: ", ")
        }
    }
}

extension [HealthVerdict.Finding] {
    var text: String { map(\.description).joined(separator: "; ") }
}

/// The signals that count, each with the owner of its failure.
private struct Signals {
    enum Owner { case host, cluster }

    private var entries: [(subject: String, signal: HealthSignal, owner: Owner)] = []

    init(_ report: HealthReport, requiringHubLink: Bool) {
        let isMember = report.etcdMember != nil
        let isCluster = isMember && report.etcdMembers <= 1
        let hasQuorum = !isMember || report.quorum == .healthy
        let ownerOfDependents: Owner = isCluster || (hasQuorum && report.apiServer == .healthy) ? .host : .cluster
        let ownerOfShared: Owner = isCluster ? .host : .cluster
        entries = [
            ("network", report.network, .host), ("agent", report.agent, .host), ("kubelet", report.kubelet, .host),
        ]
        if let member = report.etcdMember {
            entries.append(("etcd member", member, isCluster || hasQuorum ? .host : .cluster))
            entries.append(("etcd quorum", report.quorum, ownerOfShared))
        }
        entries.append(("API server", report.apiServer, ownerOfShared))
        entries.append(("node", report.node, report.awaitsPodNetwork ? .cluster : ownerOfDependents))
        entries.append(("system pods", report.systemPods, .cluster))
        entries += report.probes.map { ("probe \($0.name)", $0.signal, ownerOfDependents) }
        if requiringHubLink { entries.append(("link to the hub", report.hubLink, .cluster)) }
    }

    func findings(of owner: Owner) -> [HealthVerdict.Finding] {
        entries.compactMap { entry in
            guard entry.owner == owner, case .failing(let why) = entry.signal else { return nil }
            return HealthVerdict.Finding(subject: entry.subject, why: why)
        }
    }

    var unknown: [String] { entries.filter { $0.signal == .unknown }.map(\.subject) }
}
