public import CorbelAPI
import ClusterControllers
import Revisions

extension ClusterUpdate {
    /// A sentence with the phase and the number of updated hosts.
    public var sentence: String {
        let state = "\(displayedPhase); \(updatedHosts) of \(totalHosts) hosts are done"
        return "the update \(name) of \(clusterName) is \(state)"
    }

    /// The phase as users see it: `Resuming` from `corbel rollout resume` until the site reports on the update again.
    public var displayedPhase: String { (awaitsRetry || awaitsResumption) && !isAborted ? "Resuming" : standing }

    /// Whether a user has resumed a paused update, and its site still reports the pause.
    private var awaitsResumption: Bool {
        phase == .paused && !isPaused && WaitReason.all(of: self).contains { $0.reason == "Paused" }
    }

    /// The number of hosts that have finished the update.
    public var updatedHosts: Int { json["status", "updatedHosts"]?.intValue ?? 0 }

    /// The hosts that the update touches, in the order of the plan. The plan also lists hosts that stay as they are.
    public var touchedHosts: [String] { plannedHosts.filter { $0.impact.touchesHosts }.map(\.host.name) }

    /// The number of hosts that the update touches: the planned number until the status reports one.
    public var totalHosts: Int { json["status", "totalHosts"]?.intValue ?? touchedHosts.count }

    /// The downtime that has not been approved yet: the plan's, or what the site has found since.
    public var missingDowntime: String? {
        guard !isFinal, json["spec", "approval", "downtime"]?.boolValue != true else { return nil }
        let found = WaitReason.all(of: self).first { $0.reason == "DowntimeNotApproved" }
        return plan["downtime"]?.stringValue ?? found?.message
    }

    /// Whether a user has requested another attempt at a halted update, and its site has not begun it yet.
    var awaitsRetry: Bool {
        phase == .halted && annotation(Annotation.retry).flatMap { Int($0) } == attempt + 1
    }

    /// What ends a halt, according to the plane that runs the cluster: only it knows what its hosts can still do. `nil`
    /// if the plane has not said so.
    public var haltRemedy: String? {
        WaitReason.all(of: self).first { $0.reason == "Halted" && !$0.unblockedBy.isEmpty }?.unblockedBy
    }

    /// The latest time in the update's status. The site's clock may be ahead of the reader's.
    public var newestReport: Timestamp? {
        let hosts = json["status", "hosts"]?.arrayValue ?? []
        let times = hosts.flatMap { host in ["since", "beganAt", "endedAt"].map { host[$0]?.stringValue } }
        return times.compactMap { $0.flatMap(Timestamp.init(rfc3339:)) }.max()
    }

    /// The progress of each host, in the order of the plan, followed by hosts that the plan does not list.
    public var hostEntries: [HostEntry] {
        let planned = plannedHosts.map(\.host.name)
        let reported = reportedHosts
        return planned.compactMap { name in reported.first { $0.name == name } }
            + reported.filter { !planned.contains($0.name) }
    }

    private var reportedHosts: [HostEntry] {
        (json["status", "hosts"]?.arrayValue ?? []).map {
            HostEntry(
                name: $0["name"]?.stringValue ?? "", phase: $0["phase"]?.stringValue ?? "",
                since: $0["since"]?.stringValue.flatMap(Timestamp.init(rfc3339:)),
                message: $0["message"]?.stringValue ?? "")
        }
    }
}
