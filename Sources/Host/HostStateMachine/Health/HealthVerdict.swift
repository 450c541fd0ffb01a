/// Whether a host is healthy, and if not, whether the host or the cluster is at fault. The two causes are handled
/// differently: a host failure rolls back and marks the image as failed; a cluster failure extends the deadline and
/// does not count against the image.
///
///     signal                                     | failing means
///     network, agent, stages, node service       | the host
///     own datastore member; quorum healthy       | the host
///     own datastore member; quorum not healthy   | the cluster: a member cannot be healthy without a leader
///     node, probes; API server and quorum up     | the host
///     node, probes; API server or quorum not up  | the cluster: they need both
///     node, only for lack of a pod network       | the cluster if that is required, else nothing
///     system pods                                | the cluster if they are required, else nothing
///     quorum (members only), API server          | the cluster
///     hub, if required; a neighbour reaches it   | the host
///     hub, if required; the neighbours do not    | nothing: a site works without its hub
///     hub, if required; no neighbour tells       | the cluster, until the previous OS image shows otherwise
///
/// Without Kubernetes, only the host's network, its agent, its stages and the hub count.
///
/// On the host with the only datastore member, every failure is the host's, except for the pod network and system pods.
/// A failing signal outweighs an unknown one. A host failure outweighs a cluster failure, since a host without a
/// network reaches neither the datastore nor an API server.
public enum HealthVerdict: Sendable, Hashable {
    /// A failing signal and the reason.
    public struct Finding: Sendable, Hashable, CustomStringConvertible {
        public var subject: String
        /// The cause; empty if all that is known is that `subject` is not ready.
        public var detail: String

        public var description: String { detail.isEmpty ? "\(subject) is not ready" : "\(subject): \(detail)" }
    }

    case healthy
    case hostFailing([Finding])
    case clusterFailing([Finding])
    /// Nothing fails, but these signals are unknown.
    case unknown([String])

    public static func evaluate(
        _ report: HealthReport, requiringPodNetwork: Bool = true,
        requiringSystemPods: Bool = true, requiringKubernetes: Bool = true, requiringHub: Bool = false
    ) -> HealthVerdict {
        var report = report
        if report.awaitsPodNetwork, !requiringPodNetwork { report.node = .healthy }
        if !requiringSystemPods { report.systemPods = .healthy }
        var signals = Signals(report)
        if requiringKubernetes { signals.addKubernetes(report) }
        if requiringHub { signals.addHub(report) }
        let hostFindings = signals.findings(of: .host)
        if !hostFindings.isEmpty { return .hostFailing(hostFindings) }
        let clusterFindings = signals.findings(of: .cluster)
        if !clusterFindings.isEmpty { return .clusterFailing(clusterFindings) }
        return signals.unknown.isEmpty ? .healthy : .unknown(signals.unknown)
    }

    /// The subject of the finding about the hub.
    static let hubSubject = "hub"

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

/// The relevant signals, each with the cause that its failure is attributed to.
private struct Signals {
    enum Cause { case host, cluster }

    private var entries: [(subject: String, signal: HealthSignal, cause: Cause)] = []

    init(_ report: HealthReport) {
        entries = [
            ("network", report.network, .host), ("agent", report.agent, .host), ("stages", report.stages, .host),
        ]
    }

    mutating func addHub(_ report: HealthReport) {
        switch (report.neighbourReachesHub, report.hub) {
        case (false?, _): break
        case (true?, .failing(let detail)):
            let signal = HealthSignal.failing("a neighbour reaches it, but not this host: \(detail)")
            entries.append((HealthVerdict.hubSubject, signal, .host))
        default: entries.append((HealthVerdict.hubSubject, report.hub, .cluster))
        }
    }

    mutating func addKubernetes(_ report: HealthReport) {
        let isMember = report.datastoreMember != nil
        let isCluster = isMember && report.datastoreMembers <= 1
        let hasQuorum = !isMember || report.quorum == .healthy
        let causeOfDependents: Cause = isCluster || (hasQuorum && report.apiServer == .healthy) ? .host : .cluster
        let causeOfShared: Cause = isCluster ? .host : .cluster
        entries.append((report.nodeServiceName, report.nodeService, .host))
        if let member = report.datastoreMember {
            entries.append(("\(report.datastoreName) member", member, isCluster || hasQuorum ? .host : .cluster))
            entries.append(("\(report.datastoreName) quorum", report.quorum, causeOfShared))
        }
        entries.append(("API server", report.apiServer, causeOfShared))
        entries.append(("node", report.node, report.awaitsPodNetwork ? .cluster : causeOfDependents))
        entries.append(("system pods", report.systemPods, .cluster))
        entries += report.probes.map { ($0.name, $0.signal, causeOfDependents) }
    }

    func findings(of cause: Cause) -> [HealthVerdict.Finding] {
        entries.compactMap { entry in
            guard entry.cause == cause, case .failing(let detail) = entry.signal else { return nil }
            return HealthVerdict.Finding(subject: entry.subject, detail: detail)
        }
    }

    var unknown: [String] { entries.filter { $0.signal == .unknown }.map(\.subject) }
}
