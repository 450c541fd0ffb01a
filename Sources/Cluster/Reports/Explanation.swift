public import CorbelAPI
import ClusterControllers

/// Why a cluster or an update is in its current state: a summary sentence, findings, and waits (invariant 9 of the design).
public struct Explanation: Sendable {
    /// `EdgeCluster` or `ClusterUpdate`.
    public var kind: String
    public var name: String
    public var summary: String
    public var site: SiteContact
    /// Problems and other findings, one sentence each.
    public var findings: [String]
    public var waits: [WaitReason]
    /// The time of the explanation, from which ages are computed.
    public let now: Timestamp

    /// Explains a cluster, including the waits of its unfinished updates.
    ///
    /// - Parameters:
    ///   - updates: The updates of the cluster.
    ///   - hosts: The EdgeHosts of the cluster's namespace.
    public init(_ cluster: EdgeCluster, updates: [ClusterUpdate], hosts: [EdgeHost], now: Timestamp) {
        let site = SiteContact(cluster, hosts: hosts)
        let judgement = ClusterJudgement(cluster)
        self.now = now
        kind = "EdgeCluster"
        name = cluster.name
        let hosts = "\(judgement.readyHosts) of \(judgement.desiredHosts) hosts \(site.isSilent ? "were" : "are") ready"
        summary = "\(cluster.name) is \(cluster.phase.rawValue); \(hosts); health \(judgement.health)"
        self.site = site
        // While the site is silent, its last report is kept below the hub's own judgement.
        let health = cluster.json["status", "health"]
        let reasons = (health?["reported"] ?? health)?["reasons"]?.arrayValue ?? []
        findings = reasons.map { reason in
            "\(reason["level"]?.stringValue ?? "Unknown"): \(reason["message"]?.stringValue ?? "")"
        }
        if case .aborted(let update) = judgement.outcome {
            let remedy = ClusterOutcome.remedy(afterAbortIn: cluster)
            findings.append("the update \(update) was aborted, but its revision is still requested: \(remedy)")
        }
        let own = [site.wait(for: cluster)].compactMap(\.self) + WaitReason.all(of: cluster)
        let known = Set(own.map(\.message))
        // The cluster's own wait speaks for its restored updates.
        let others = updates.filter { !$0.isFinal && !$0.isRestored }.flatMap {
            UpdateWaits(update: $0, site: site).all
        }
        waits = own + others.filter { !known.contains($0.message) }
    }

    /// Explains an update.
    ///
    /// - Parameter site: Whether the hub hears from the site of the update's cluster.
    public init(_ update: ClusterUpdate, site: SiteContact, now: Timestamp) {
        self.now = now
        self.site = site
        kind = "ClusterUpdate"
        name = update.name
        summary = update.sentence
        let forecast = update.awaitsApproval ? ForecastText(update: update).sentence.map { "forecast: \($0)" } : nil
        findings =
            [update.condition("Halted")].compactMap(\.self).filter { $0.status == .isTrue }.map(\.message)
            + [forecast].compactMap(\.self)
        waits = UpdateWaits(update: update, site: site).all
    }

    /// `{kind, name, summary, silentSince?, silentAgeSeconds?, findings: [text], waits: [{reason, message, on?,
    /// since?, ageSeconds?, unblockedBy}]}`.
    public var json: JSONValue {
        var json: JSONValue = [
            "kind": .string(kind), "name": .string(name), "summary": .string(summary), "findings": JSONValue(findings),
            "waits": .array(waits.map { $0.json(now: now) }),
        ]
        if case .silent(let since?) = site {
            json["silentSince"] = .string(since.rfc3339)
            json["silentAgeSeconds"] = .integer(max(0, (now - since).components.seconds))
        }
        return json
    }

    /// The whole explanation as human-readable text.
    public var text: String {
        var lines = [summary]
        if let silence = site.silence(now: now) { lines.append("\(silence). Everything else is from its last report.") }
        if !findings.isEmpty { lines += ["", "Findings:"] + findings.map { "  \($0)" } }
        lines += waits.isEmpty ? ["", "Not waiting for anything."] : ["", "Waiting because:"]
        lines += waits.flatMap { wait in wait.lines(now: now).map { "  \($0)" } }
        return lines.joined(separator: "\n") + "\n"
    }
}
