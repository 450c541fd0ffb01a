import APIMachinery
import CorbelAPI
import Reports

/// The checks of one cluster.
struct ClusterChecks {
    let cluster: EdgeCluster
    let hosts: [EdgeHost]
    let now: Timestamp

    var group: CheckGroup {
        // What a silent site last reported says nothing about its present state.
        let state = site.isSilent ? [] : [phase, members, health]
        return CheckGroup(
            name: "cluster \(cluster.namespace)/\(cluster.name)",
            checks: [intent] + state + [report, decision] + hostChecks)
    }

    private var judgement: ClusterJudgement { ClusterJudgement(cluster) }
    private var site: SiteContact { SiteContact(cluster, hosts: hosts) }
    private var explain: String {
        "run `corbel explain \(cluster.name) -n \(cluster.namespace)` to see what it is waiting for"
    }

    private var intent: CheckResult {
        let what = "the intent is accepted"
        guard let refusal = judgement.refusal else { return .ok(what) }
        return .failure(what, refusal, hint: explain)
    }

    private var phase: CheckResult {
        let what = "the cluster is running"
        let phase = cluster.phase
        if phase == .running { return .ok(what) }
        if phase == .updating {
            return .warning(
                what, "it is being updated",
                hint: "run `corbel rollout status \(cluster.name) -n \(cluster.namespace)` to follow it")
        }
        return .failure(what, "it is \(phase.rawValue)", hint: explain)
    }

    private var members: CheckResult {
        let what = "all hosts are ready"
        let text = "\(judgement.readyHosts) of \(judgement.desiredHosts)"
        return judgement.readyHosts == judgement.desiredHosts ? .ok(what, text) : .failure(what, text, hint: explain)
    }

    private var health: CheckResult {
        let what = "the cluster is healthy"
        let reasons = (cluster.json["status", "health", "reasons"]?.arrayValue ?? [])
            .compactMap { $0["message"]?.stringValue }.joined(separator: "; ")
        switch judgement.health {
        case "Green": return .ok(what)
        case "Yellow": return .warning(what, reasons, hint: explain)
        case "Red": return .failure(what, reasons, hint: explain)
        default: return .failure(what, "its health is unknown", hint: explain)
        }
    }

    private var report: CheckResult {
        let what = "the site is reachable"
        if let doubt = site.doubt { return .failure(what, doubt, hint: explain) }
        guard let silence = site.silence(now: now) else {
            return .ok(what, site == .none ? "the cluster has not moved to its site yet" : "")
        }
        return .failure(
            what, silence,
            hint: "check the site's power and its link; if only the link is down, the site keeps working")
    }

    private var decision: CheckResult {
        let what = "no update requires a decision"
        switch judgement.outcome {
        case .pendingApproval(let update):
            return .warning(
                what, "\(update) is waiting for approval",
                hint: "run `corbel approve \(update) -n \(cluster.namespace)`")
        case .aborted(let update):
            return .warning(
                what, "\(update) was aborted, but its revision is still requested",
                hint: ClusterOutcome.remedy(afterAbortIn: cluster))
        case .failed(let halt) where judgement.refusal == nil: return .failure(what, halt, hint: explain)
        default: return .ok(what)
        }
    }

    private var hostChecks: [CheckResult] {
        let names = Set(cluster.scaled(cluster.pools).flatMap { $0.activeHosts + $0.spares })
        return hosts.filter { names.contains($0.name) }.flatMap(FleetChecks.host)
    }
}
