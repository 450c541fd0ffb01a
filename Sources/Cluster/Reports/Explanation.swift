import ClusterControllers
public import CorbelAPI

/// Why a cluster or an update is in its current state: a summary sentence, findings, and waits.
public struct Explanation: Sendable {
    /// `EdgeCluster` or `ClusterUpdate`.
    public var kind: String
    public var name: String
    public var summary: String
    public var site: SiteConnectivity
    /// Problems and other findings, one sentence each.
    public var findings: [String]
    public var waits: [RecordedWait]
    /// The cluster, if it has had a restore drill.
    private var drilled: EdgeCluster?
    /// The time of the explanation, from which ages are computed.
    public let now: Timestamp

    /// Explains a cluster, including the waits of its unfinished updates.
    ///
    /// - Parameters:
    ///   - updates: The updates of the cluster.
    ///   - hosts: The EdgeHosts of the cluster's namespace.
    public init(_ cluster: EdgeCluster, updates: [ClusterUpdate], hosts: [EdgeHost], now: Timestamp) {
        let site = SiteConnectivity(cluster, hosts: hosts)
        let status = EdgeClusterSummary(cluster)
        self.now = now
        kind = EdgeCluster.definition.kind
        name = cluster.name
        let verb = site.isUnreachable ? "were" : "are"
        let hosts = "\(cluster.readyHosts) of \(cluster.desiredHosts) hosts \(verb) ready"
        let state = site.isShutDown ? "shut down" : cluster.phase.rawValue
        summary = "\(cluster.name) is \(state); \(hosts); health \(cluster.healthLabel)"
        self.site = site
        drilled = cluster.restoreDrill == nil ? nil : cluster
        findings = Fault.all(in: cluster.lastKnownHealth?.findings ?? []).map {
            "\($0.cause.reason?.rawValue ?? $0.cause.level.label): \($0.message)"
        }
        findings += cluster.keptOut.map { "Reverted: \($0)" }
        if case .aborted(let update) = status.outcome {
            let remedy = ClusterOutcome.remedy(afterAbortIn: cluster)
            findings.append("update \(update) was aborted, but its revision is still requested: \(remedy)")
        }
        findings += cluster.volumeSnapshots.map { "volume snapshots \($0.name) of the layer \($0.layer): \($0.text)" }
        let own = [site.wait(for: cluster)].compactMap(\.self) + status.waits
        let known = Set(own.map(\.message))
        // The cluster's `Restored` wait already covers its restored updates.
        let others = updates.filter { !$0.isFinal && !$0.isRestored }.flatMap {
            UpdateWaits(update: $0, site: site).all
        }
        waits = own + others.filter { !known.contains($0.message) }
    }

    /// Adds the waits of a cluster's unfinished restores, and the failure of its last restore.
    ///
    /// - Parameter restores: The ClusterRestores of the cluster's namespace.
    public mutating func add(_ restores: [ClusterRestore]) {
        let own = restores.filter { $0.clusterName == name }.sorted { $0.precedes($1) }
        let unfinished = own.filter { !$0.isFinal }
        findings += unfinished.map { "the restore \($0.name) from \($0.snapshotName) is \($0.phase.rawValue)" }
        waits = unfinished.flatMap(\.waits) + waits
        if let last = own.last, last.phase == .failed {
            findings.append("the restore \(last.name) has failed: \(last.message)")
        }
    }

    /// Explains an update.
    ///
    /// - Parameter site: The connectivity to the site of the update's cluster.
    public init(_ update: ClusterUpdate, site: SiteConnectivity, now: Timestamp) {
        self.now = now
        self.site = site
        kind = ClusterUpdate.definition.kind
        name = update.name
        summary = update.sentence
        let forecast = update.awaitsApproval ? ForecastText(update: update).sentence.map { "forecast: \($0)" } : nil
        findings =
            [update.condition(.halted)].compactMap(\.self).filter { $0.status == .isTrue }.map(\.message)
            + [forecast].compactMap(\.self)
        waits = UpdateWaits(update: update, site: site).all
    }

    /// `{kind, name, summary, unreachableSince?, unreachableAgeSeconds?, findings: [text], waits: [{reason, message,
    /// on?, since?, ageSeconds?, unblockedBy}], restoreDrill?}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "kind": .string(kind), "name": .string(name), "summary": .string(summary), "findings": JSONValue(findings),
            "waits": .array(waits.map { $0.json(now: now) }),
        ]
        json["restoreDrill"] = drilled?.restoreDrill?.json
        if case .unreachable(let since?) = site {
            json["unreachableSince"] = .string(since.rfc3339)
            json["unreachableAgeSeconds"] = .integer(max(0, (now - since).components.seconds))
        }
        return json
    }

    /// The whole explanation as human-readable text.
    public var text: String {
        var lines = [summary]
        if let outage = site.outageMessage(now: now) {
            lines.append("\(outage). Everything else is from its last report.")
        }
        if let drilled { lines.append(drilled.restoreDrillSentence(now: now)) }
        if !findings.isEmpty { lines += ["", "Findings:"] + findings.map { "  \($0)" } }
        lines += waits.isEmpty ? ["", "Not waiting for anything."] : ["", "Waiting because:"]
        lines += waits.flatMap { wait in wait.lines(now: now).map { "  \($0)" } }
        return lines.joined(separator: "\n") + "\n"
    }
}
