import CorbelAPI
import HTML
import Reports
import WebUI

/// The problems of a cluster, one row for each cause, and each health check with its age.
struct HealthCard {
    let cluster: ClusterDetails
    /// The messages of findings that the page shows elsewhere.
    let omitted: [String]

    var html: HTML {
        let level = isCurrent ? cluster.object.health?.level ?? .unknown : .unknown
        return HTML.card("Health", subtitle: summary(level), actions: Self.badge(level)) {
            HTML.table(["Check", "Result", "Last change", "Data"], HealthCheck.Name.allCases.map(row))
            HTML.detail(cluster.object.restoreDrillSentence(now: cluster.now))
        }
    }

    var problems: HTML {
        guard !findings.isEmpty else { return HTML() }
        let subtitle = isCurrent ? "" : "From the site's last report."
        return HTML.card(
            "Problems", subtitle: subtitle, tone: findings.contains { $0.level == .red } ? .danger : .warning
        ) {
            Causes.table(of: findings, in: cluster.object)
        }
    }

    var findings: [HealthStatus.Finding] {
        // The site cannot report its own outage.
        let outage = (cluster.object.health?.findings ?? []).filter {
            $0.reason == .kubernetesDown || $0.reason == .datastoreAlarm
        }
        let reported = (cluster.object.lastKnownHealth?.findings ?? []).filter { !outage.contains($0) }
        let expected: [HealthStatus.Reason?] =
            cluster.object.isProvisioning
            ? [
                .noHosts, .hostBooting, .nodeMissing, .nodeNotReady, .layerMissing, .layerNotReady, .systemPodNotReady,
                .profileDrift,
            ]
            : []
        return (outage + reported).filter { !omitted.contains($0.message) && !expected.contains($0.reason) }
    }

    /// Whether the owner's report still holds. An owner reports every change at once, and nothing in between.
    private var isCurrent: Bool {
        cluster.object.reportedHealth == nil && (cluster.site == .reachable || cluster.site == .notPivoted)
    }

    private func summary(_ level: HealthStatus.Level) -> String {
        switch level {
        case .green: "All components are healthy."
        case .yellow: "Nothing is critical, but there are problems."
        case .red: "A problem needs attention."
        case .unknown: cluster.site.staleReportWarning ?? "The hub has no current report."
        }
    }

    private func row(_ name: HealthCheck.Name) -> [HTML] {
        if name == .datastore, let alarm = findings.first(where: { $0.reason == .datastoreAlarm }) {
            // The hosts report an alarm directly to the hub, so it is newer than the site's last report.
            return [HTML("strong") { name.title }, Self.badge(alarm.level), HTML(), HTML(text: "Current")]
        }
        let check = cluster.object.healthChecks.first { $0.name == name }
        let level = check?.level ?? .unknown
        let messages = findings.filter { $0.reason?.check == name }
        let notes = level == .green ? [HTML.detail(summary(ofGreen: name))] : []
        let isOutdated = !isCurrent && level != .unknown
        return [
            HTML([HTML("strong") { name.title }] + notes),
            isOutdated ? .badge("Was \(level.label.lowercased())", .neutral) : Self.badge(level),
            .ago(check?.since, now: cluster.now),
            level == .unknown && messages.isEmpty ? .muted("None yet") : age,
        ]
    }

    private func summary(ofGreen name: HealthCheck.Name) -> String {
        if name == .profileDrift, !cluster.object.keptOut.isEmpty { return "The cluster matches its revision" }
        guard name == .datastore, let usage = cluster.object.memberDetails.compactMap({ $0.datastoreUsage }).max()
        else { return name.condition }
        return "\(name.condition), and uses less than \(usage + 10) % of its quota"
    }

    private var age: HTML {
        if isCurrent { return HTML(text: "Current") }
        var lastContact = cluster.object.lastHeartbeatTime
        if case .unreachable(let since) = cluster.site { lastContact = lastContact ?? since }
        return lastContact.map { HTML.ago($0, now: cluster.now) } ?? HTML(text: "Out of date")
    }

    private static func badge(_ level: HealthStatus.Level) -> HTML {
        let tone: Tone =
            switch level {
            case .green: .success
            case .yellow: .warning
            case .red: .danger
            case .unknown: .neutral
            }
        return .badge(level.label, tone)
    }
}

extension HealthCheck.Name {
    fileprivate var title: String {
        switch self {
        case .nodeHeartbeat: "Node heartbeat"
        case .podStatus: "Pod status"
        case .profileDrift: "Profile drift"
        case .datastore: "etcd health"
        case .resourceUsage: "Resource utilization"
        case .clockSkew: "Clock skew"
        }
    }

    /// What holds while the check is green.
    fileprivate var condition: String {
        switch self {
        case .nodeHeartbeat: "Every node reports and is ready"
        case .podStatus: "No container crashes or fails to start"
        case .profileDrift: "The cluster matches its profiles"
        case .datastore: "Every member is healthy"
        case .resourceUsage: "No host is short of CPU, memory or disk"
        case .clockSkew: "No host reports a wrong clock"
        }
    }
}
