import APIMachinery
public import CorbelAPI

/// The checks of one cluster.
public struct ClusterChecks {
    let cluster: EdgeCluster
    let hosts: [EdgeHost]
    let now: Timestamp

    /// - Parameter hosts: The hosts in the cluster's namespace.
    public init(cluster: EdgeCluster, hosts: [EdgeHost], now: Timestamp) {
        self.cluster = cluster
        self.hosts = hosts
        self.now = now
    }

    public var group: CheckGroup {
        // The last report of an unreachable site says nothing about its present state.
        let state = site.isUnreachable ? [] : [phase, members, health]
        return CheckGroup(
            name: "cluster \(cluster.namespace)/\(cluster.name)",
            checks: [spec] + state + [reachability, decision] + keys + hostChecks)
    }

    private var summary: EdgeClusterSummary { EdgeClusterSummary(cluster) }
    private var site: SiteConnectivity { SiteConnectivity(cluster, hosts: hosts) }
    private var explainHint: String {
        "run `corbel explain \(cluster.name) -n \(cluster.namespace)` to see what it is waiting for"
    }

    private var spec: CheckResult {
        let name = "the spec is accepted"
        guard let error = summary.validationError else { return .ok(name) }
        return .failure(name, error, hint: explainHint)
    }

    private var keys: [CheckResult] {
        guard let exposed = cluster.exposedCAGeneration else { return [] }
        let rotation = cluster.currentSettings?.caRotation ?? CARotation()
        if rotation >= CARotation(generation: exposed + 1, step: .complete) { return [] }
        return [
            .warning(
                "only the hosts have had the CA keys",
                "Corbel 0.1.0 kept them in Secrets of the site's namespace \(cluster.namespace)",
                hint: "run `corbel cluster rotate-ca \(cluster.name) -n \(cluster.namespace)`, or without kubeadm "
                    + "create the cluster again, which loses all its data; "
                    + "then change the credentials of its BMCs, provider and bucket")
        ]
    }

    private var phase: CheckResult {
        let name = "the cluster is running"
        let phase = cluster.phase
        if phase == .running { return .ok(name) }
        if phase == .updating {
            return .warning(
                name, "it is being updated",
                hint: "run `corbel rollout status \(cluster.name) -n \(cluster.namespace)` to follow it")
        }
        return .failure(name, "it is \(phase.rawValue)", hint: explainHint)
    }

    private var members: CheckResult {
        let name = "all hosts are ready"
        let text = "\(cluster.readyHosts) of \(cluster.desiredHosts)"
        return cluster.readyHosts == cluster.desiredHosts ? .ok(name, text) : .failure(name, text, hint: explainHint)
    }

    private var health: CheckResult {
        let name = "the cluster is healthy"
        let findings = summary.health.findings.map { $0.message }.joined(separator: "; ")
        return switch summary.health.level {
        case .green: .ok(name)
        case .yellow: .warning(name, findings, hint: explainHint)
        case .red: .failure(name, findings, hint: explainHint)
        case .unknown: .failure(name, "its health is unknown", hint: explainHint)
        }
    }

    private var reachability: CheckResult {
        let name = "the site is reachable"
        if let warning = site.staleReportWarning { return .failure(name, warning, hint: explainHint) }
        guard let outage = site.outageMessage(now: now) else {
            return .ok(name, site == .notPivoted ? "the cluster has not pivoted to its site yet" : "")
        }
        return .failure(
            name, outage,
            hint: "check the site's power and uplink; if only the uplink is down, the site keeps working")
    }

    private var decision: CheckResult {
        let name = "no update requires a decision"
        switch summary.outcome {
        case .pendingApproval(let update):
            return .warning(
                name, "\(update) is waiting for approval",
                hint: "run `corbel approve \(update) -n \(cluster.namespace)`")
        case .aborted(let update):
            return .warning(
                name, "\(update) was aborted, but its revision is still requested",
                hint: ClusterOutcome.remedy(afterAbortIn: cluster))
        case .failed(let halt) where summary.validationError == nil: return .failure(name, halt, hint: explainHint)
        default: return .ok(name)
        }
    }

    private var hostChecks: [CheckResult] {
        let names = Set(cluster.scaled(cluster.pools).flatMap { $0.activeHosts + $0.spares })
        return hosts.filter { names.contains($0.name) }.flatMap(FleetChecks.host)
    }
}
