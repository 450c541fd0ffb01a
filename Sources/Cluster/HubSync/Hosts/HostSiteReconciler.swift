import ClusterControllers
public import ControlLoop
public import CorbelAPI
import Revisions

/// Gives a host that is in no cluster a task for its site properties, and turns its reports into the condition
/// `SiteApplied`. The updates of its cluster change the properties of a member.
///
///     the host                                             task        SiteApplied
///     is a member                                          none        absent
///     has the desired properties                           none        True; absent if it has never had any
///     belongs to a paused, restored or moving cluster      none        Unknown
///     has not finished the task for them                   assigned    Unknown
///     has failed it                                        none        False, until the properties change
///     has finished it, and has others since                none        False: the hub may be from a backup
///
/// In the first two rows, the condition is False while the host's local UI has replaced properties.
public struct HostSiteReconciler: Reconciler {
    public let name = "host-site"
    public var primary: GroupKind { EdgeHost.groupKind }
    public var predicate: ChangePredicate { .spec { [$0.json[path: EdgeHost.fields.siteReport.path]] } }
    private let fingerprintKey: @Sendable (_ project: String) -> [UInt8]

    private static let retry = "give the annotation \(SiteAssignment.retryAnnotation) a new value"

    /// - Parameter fingerprintKey: Returns the hub's key for the fingerprints of a project's secret values.
    public init(fingerprintKey: @escaping @Sendable (_ project: String) -> [UInt8]) {
        self.fingerprintKey = fingerprintKey
    }

    public var watches: [WatchedKind] {
        let settings = ChangePredicate.spec { [$0.json[path: EdgeCluster.fields.currentSettings.path]] }
        let cluster = WatchedKind(EdgeCluster.groupKind, predicate: settings) { cluster, snapshot in
            snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name).map(\.key)
        }
        // Other Secrets change often, and must not cause a search through the project's hosts.
        let hasPassword = ChangePredicate.matching { change in
            [change.old, change.new].contains { $0?.json["data", "password"] != nil }
        }
        let secret = WatchedKind(Secret.groupKind, predicate: hasPassword) { secret, snapshot in
            snapshot.list(EdgeHost.self, namespace: secret.namespace).filter { $0.site.secretName == secret.name }
                .map(\.key)
        }
        return [cluster, secret]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let stored = snapshot.get(EdgeHost.self, namespace: key.namespace, name: key.name) else { return .done }
        var host = stored
        if var condition = advance(&host, in: snapshot, now: now) {
            condition.observedGeneration = host.generation
            host.set(condition, now: now)
        } else {
            host.removeCondition(.siteApplied)
        }
        var decision = Decision()
        decision.updateStatus(host, from: stored)
        return decision.outcome
    }

    /// Updates `status.site`, and returns the condition.
    private func advance(_ host: inout EdgeHost, in snapshot: Snapshot, now: Timestamp) -> Condition? {
        let find = { [host] (name: String) in snapshot.get(Secret.self, namespace: host.namespace, name: name) }
        let cluster = host.consumerCluster.flatMap {
            snapshot.get(EdgeCluster.self, namespace: host.namespace, name: $0)
        }
        let desired = DesiredSite(of: host, in: cluster)
        let own = Fingerprints(of: cluster, hubKey: fingerprintKey(host.namespace), find: find)
            .recording(host.site, find: find)?.site
        let (id, report, assigned) = (own.map(desired.id(with:)), host.siteReport ?? SiteReport(), host.siteStatus.task)
        host.siteStatus.task = nil
        // The revisions of a member depend on what it has joined with.
        if let own, report.id == id, !(host.siteStatus.isMember && report.isMember) { host.siteStatus.applied = own }
        // A host that has moved here has not reported yet.
        if host.siteReport != nil { host.siteStatus.isMember = report.isMember }
        if host.siteStatus.isMember {
            host.siteStatus.offered = nil
            return Self.drift(in: report)
        }
        guard let id else {
            let message = "create the Secret \(host.site.secretName ?? "") with the keys username and password"
            return Condition(.siteApplied, .isFalse, reason: .credentialsMissing, message: message)
        }
        if report.id == id {
            host.siteStatus.offered = id.isEmpty ? nil : id
            if id.isEmpty, host.condition(.siteApplied) == nil { return Self.drift(in: report) }
            return Self.drift(in: report) ?? Condition(.siteApplied, .isTrue, reason: .applied)
        }
        if let blocker = desired.blocker {
            host.siteStatus.offered = nil
            return Condition(.siteApplied, .unknown, reason: .paused, message: "the host waits: \(blocker)")
        }
        let task = assigned.flatMap { $0.parameters.site == id ? $0 : nil }
        if task == nil, host.siteStatus.offered == id, let ended = Self.end(ofOfferTo: host, report) { return ended }
        // A host that could not fetch the properties has not tried them, and gets another task.
        let isUntried = report.task?.phase == .failed && report.task?.reason != .sitePropertiesFailed
        let pending = isUntried && report.task?.id == task?.id ? nil : task
        return Self.follow(pending ?? Self.task(for: id, now: now), of: &host, report)
    }

    /// Returns the condition of a host that has had its task, and must not get it again; `nil` for one that was
    /// installed again.
    private static func end(ofOfferTo host: EdgeHost, _ report: SiteReport) -> Condition? {
        if let failure = host.condition(.siteApplied), failure.reason == .rolledBack { return failure }
        guard !report.id.isEmpty else { return nil }
        let message =
            "the host has other properties than this hub gave it last, as after a restore of the hub; correct "
            + "spec.site, or \(retry) to apply it as it is"
        return Condition(.siteApplied, .isFalse, reason: .drifted, message: message)
    }

    private static func follow(_ task: HostTask, of host: inout EdgeHost, _ report: SiteReport) -> Condition {
        host.siteStatus.offered = task.parameters.site
        // A task that was dropped for maintenance starts again afterwards.
        if let status = report.task, status.id == task.id, status.phase.isFailure, status.reason != .superseded {
            let message = "\(status.message); the previous properties apply; correct the new ones, or \(retry)"
            return Condition(.siteApplied, .isFalse, reason: .rolledBack, message: message)
        }
        host.siteStatus.task = task
        let message =
            host.isInMaintenance
            ? "the host tries the properties once its maintenance has ended"
            : "the host tries the properties as soon as it is connected, and has no other task and no hold"
        return Condition(.siteApplied, .unknown, reason: .trying, message: message)
    }

    private static func task(for id: String, now: Timestamp) -> HostTask {
        var parameters = TaskParameters()
        parameters.isStandalone = true
        parameters.site = id
        return HostTask(
            id: "site-\(id)-\(now.rfc3339)", type: .reloadConfiguration, epoch: 0, leaseTransitions: 0,
            parameters: parameters)
    }

    private static func drift(in report: SiteReport) -> Condition? {
        guard !report.local.isEmpty else { return nil }
        let names = String(report.local.joined(separator: ", ").prefix(200))
        let message = "the local UI has set \(names); each applies until it gets a new value from the hub"
        return Condition(.siteApplied, .isFalse, reason: .drifted, message: message)
    }
}
