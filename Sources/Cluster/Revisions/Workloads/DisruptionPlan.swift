public import CorbelAPI
import Disruption

/// What happens if a user takes a host down now: what moves, what stops, and what blocks it.
///
/// It is a prediction from the site's last report. The site decides when it gets the request.
public struct DisruptionPlan: Sendable, Hashable {
    private static let listLimit = 15

    public let host: String
    /// The pods that are replaced on other hosts, as `namespace/name`.
    public private(set) var moving: [String] = []
    /// What is down until the host is back, apart from its DaemonSets.
    public private(set) var stopping: [String] = []
    public private(set) var blockers: [String] = []
    public private(set) var warnings: [String] = []
    /// Whether the site has reported its pods. If not, the lists above may lack entries.
    public let knowsPods: Bool
    /// Whether the agents of the host and of the control plane know requests.
    public private(set) var isDrainSupported = true

    /// - Parameters:
    ///   - cluster: The cluster that the host is a member of.
    ///   - members: Its hosts, with their holds and their agents.
    public init(of host: String, in cluster: EdgeCluster, members: [EdgeHost], site: SiteWorkloads, now: Timestamp) {
        self.host = host
        knowsPods = site.omission == nil
        if cluster.controlPlaneMembers == [host] { stopping.append("the Kubernetes API of \(cluster.name)") }
        addPods(of: site)
        warnings += site.probeFindings.map { $0.message }
        if cluster.isPaused { blockers.append("reconciliation of \(cluster.name) is paused") }
        if let shortage = PoolBudget.verdict(onRestartOf: host, in: cluster).message { blockers.append(shortage) }
        if let risk = cluster.quorumRisk(without: host) { blockers.append(risk) }
        for member in members {
            if let hold = member.updateHold, hold.isActive(at: now) { blockers.append(hold.text(on: member.name)) }
        }
        if let stage = cluster.shutdown?.stage, stage != .starting {
            blockers.append("the site is shutting down, or is shut down")
        } else if cluster.reportedHealth != nil {
            blockers.append("the site does not report; its link or its API is down")
        }
        let outdated = members.filter { $0.agent?.has(.disruptionRequests) == false }.map(\.name)
            .filter { $0 == host || cluster.controlPlaneMembers.contains($0) }
        isDrainSupported = outdated.isEmpty
        if !isDrainSupported { warnings.append("these agents are too old for a drain: \(Self.list(outdated))") }
    }

    private mutating func addPods(of site: SiteWorkloads) {
        if let omission = site.omission { return warnings.append("the pods of the site are not known: \(omission)") }
        var check = DrainCheck(of: site)
        check.drain(host, isLeaving: false)
        for (before, after) in zip(site.pods, check.pods)
        where before.nodeName == host && !before.isFromDaemonSet && !before.isMirror {
            let name = "\(before.namespace)/\(before.name)"
            if (after.nodeName ?? host) == host { stopping.append(name) } else { moving.append(name) }
        }
        let drained = site.nodes.count > 1 ? [host] : []
        for finding in check.findings + site.unmigratableMachines.compactMap({ $0.finding(draining: drained) }) {
            if finding.severity == .blocks {
                blockers.append(finding.message)
            } else {
                warnings.append(finding.message)
            }
        }
    }

    private static func list(_ names: [String]) -> String {
        let more = names.count > listLimit ? " and \(names.count - listLimit) more" : ""
        return names.isEmpty ? "nothing" : names.prefix(listLimit).joined(separator: ", ") + more
    }

    /// The plan for people, a line for each point.
    public var lines: [String] {
        let unknown = knowsPods ? [] : ["unknown pods"]
        let causes = blockers.isEmpty ? [knowsPods ? "nothing" : "unknown"] : blockers
        let pods = [
            "Moves to other hosts: \(Self.list(moving + unknown))",
            "Stops while \(host) is down: \(Self.list(stopping + unknown))",
        ]
        return pods + causes.map { "Blocked by: \($0)" } + warnings.map { "Warning: \($0)" }
    }

    /// `{host, moving, stopping, blockers, warnings, podsKnown}`.
    public var json: JSONValue {
        [
            "host": .string(host), "moving": JSONValue(moving), "stopping": JSONValue(stopping),
            "blockers": JSONValue(blockers), "warnings": JSONValue(warnings), "podsKnown": .bool(knowsPods),
        ]
    }
}

extension EdgeCluster {
    /// Returns why the datastore needs the vote of `host`, according to the site's last report; `nil` if it does not,
    /// or if that is its only member.
    public func quorumRisk(without host: String) -> String? {
        let voters = self.memberDetails.filter { $0.datastore == .voter || $0.datastore == .unhealthy }
        let healthy = voters.filter { $0.datastore == .voter }.map { $0.name }
        guard voters.count > 1, healthy.contains(host), !DatastoreQuorum.isMet(by: healthy.count - 1, of: voters.count)
        else { return nil }
        return "etcd would lose its quorum without \(host): \(healthy.count) of \(voters.count) members are healthy"
    }
}
