import ClusterControllers
import ControlLoop
import CorbelAPI
import Reports

/// What is wrong with a cluster now, by the name of the alert that it raises.
struct ClusterProblems {
    struct Problem {
        var severity: ClusterAlert.Severity
        var message: String
    }

    private(set) var found: [String: Problem] = [:]
    /// When the next wait is overdue.
    private(set) var nextDeadline: Timestamp?
    private let isReportCurrent: Bool
    private let isComplete: Bool

    init(of cluster: EdgeCluster, in snapshot: Snapshot, now: Timestamp) {
        // A cluster is not expected to be healthy while it is being provisioned.
        let isRunning = [.running, .updating].contains(cluster.phase)
        // Nothing is expected of a site that is shut down, unless its hosts are back and Kubernetes is not.
        let failsToStart = cluster.health?.findings.first?.reason == .kubernetesDown
        if let shutdown = cluster.shutdown, now < Self.end(of: shutdown, failsToStart: failsToStart) {
            isReportCurrent = false
            isComplete = false
            nextDeadline = Self.end(of: shutdown, failsToStart: failsToStart)
            return
        }
        isReportCurrent = cluster.reportedHealth == nil
        isComplete = isRunning && isReportCurrent
        let excused = cluster.excusedHosts
        let excusedObjects = excused.flatMap { [$0, ObjectName.machine($0, of: cluster.name)] }
        let waits = (isReportCurrent ? cluster.waits : cluster.hubWaits).filter { wait in
            let object = String(wait.on.split { $0 == "/" || $0 == " " }.last ?? "")
            return wait.reason == .hostInMaintenance || !excusedObjects.contains(object)
        }
        addOverdue(waits, now: now)
        // The only host of a site cannot be switched off without the site.
        guard cluster.members.isEmpty || !excused.isSuperset(of: cluster.members) else { return }
        guard isRunning else { return }
        let hosts = cluster.members.compactMap { snapshot.get(EdgeHost.self, namespace: cluster.namespace, name: $0) }
        // A hub that has just started knows nothing about a host until its heartbeat is overdue.
        let awaitsHeartbeats = hosts.contains { $0.condition(.reachable)?.status == .unknown }
        for finding in cluster.health?.findings ?? [] where finding.reason != .siteUnreachable || !awaitsHeartbeats {
            guard let name = finding.reason?.alertName else { continue }
            if let subject = finding.subject?.key, subject.kind == EdgeHost.groupKind, excused.contains(subject.name) {
                continue
            }
            // A pod with a local volume, or one of a workload with a pod on each host, waits for the excused host.
            if finding.reason == .layerNotReady, finding.subject != nil, !excused.isEmpty { continue }
            add(name, finding.message, isCritical: finding.level == .red || finding.reason == .siteUnreachable)
        }
        guard isComplete else { return }
        addUnreportedHosts(hosts, of: cluster)
        // The status has room for only some of the findings.
        guard cluster.health?.findings.last?.reason == .more else { return }
        for check in cluster.healthChecks where check.level == .yellow || check.level == .red {
            guard let name = check.name?.rawValue, found[name] == nil else { continue }
            add(name, "the check fails, along with too many others to list", isCritical: check.level == .red)
        }
    }

    /// Returns when a shutdown stops excusing problems. Some distributions stop Kubernetes minutes before the hosts.
    private static func end(of shutdown: SiteShutdown, failsToStart: Bool) -> Timestamp {
        guard failsToStart else { return shutdown.alertsResumeAt }
        if shutdown.stage >= .controlPlane { return shutdown.startedAt }
        return min(shutdown.latestStart(of: .starting) + Defaults.heartbeatTimeout, shutdown.alertsResumeAt)
    }

    /// Whether a problem that was not found is known to be gone. Without a current report, it is not.
    func isGone(_ name: String) -> Bool { name == ClusterAlert.waitOverdue ? isReportCurrent : isComplete }

    private mutating func addOverdue(_ waits: [RecordedWait], now: Timestamp) {
        nextDeadline = waits.compactMap(\.deadline).filter { $0 > now }.min()
        for wait in waits where wait.deadline.map({ $0 <= now }) == true {
            add(ClusterAlert.waitOverdue, "\(wait.message); that ends when \(wait.unblockedBy)", isCritical: false)
        }
    }

    /// A site that has lost its quorum cannot report that, so the hub's own view of the hosts counts too.
    private mutating func addUnreportedHosts(_ hosts: [EdgeHost], of cluster: EdgeCluster) {
        let site = SiteConnectivity(cluster, hosts: hosts)
        guard case .staleReport(let lost) = site, let warning = site.staleReportWarning,
            !cluster.excusedHosts.isSuperset(of: lost)
        else { return }
        let lostVoters = cluster.controlPlaneMembers.count { lost.contains($0) }
        let isQuorumLost = lostVoters > 0 && 2 * lostVoters >= cluster.controlPlaneMembers.count
        add(HealthCheck.Name.nodeHeartbeat.rawValue, warning, isCritical: isQuorumLost)
    }

    private mutating func add(_ name: String, _ message: String, isCritical: Bool) {
        let earlier = found[name]
        found[name] = Problem(
            severity: isCritical ? .critical : earlier?.severity ?? .warning,
            message: (earlier.map { "\($0.message); \(message)" } ?? message).asNotificationText)
    }
}

extension SiteShutdown {
    fileprivate var alertsResumeAt: Timestamp { self.returnedAt.map { $0 + Self.startTimeout } ?? self.returnBy }
}

extension String {
    private static let notificationLimit = 500

    /// The text as one line of limited length. A site may report anything, and this reaches terminals and mail.
    var asNotificationText: String {
        let scalars = unicodeScalars.prefix(Self.notificationLimit).map { scalar in
            [.control, .format].contains(scalar.properties.generalCategory) ? " " : scalar
        }
        return String(UnicodeScalarView(scalars)) + (unicodeScalars.count > Self.notificationLimit ? "…" : "")
    }
}
