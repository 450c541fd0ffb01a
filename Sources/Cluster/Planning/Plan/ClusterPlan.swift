public import CorbelAPI
import Reports
public import Revisions

/// The planned changes of one cluster.
public struct ClusterPlan: Sendable, Hashable {
    public var namespace: String
    public var plan: UpdatePlan
    /// The revision that the plan leads to, as the hub would store it.
    public var revision: ClusterRevision
    /// `revision` with the objects of its layers.
    public var embeddedRevision: ClusterRevision
    /// The revisions that the hosts run, with the objects of their layers, oldest first.
    var embeddedOrigins: [ClusterRevision]
    /// The hosts that join or leave the cluster.
    public var membership: [MembershipChange]
    /// The progress of a cluster that is still being provisioned.
    var provisioning: String?
    /// The open or aborted update to `revision`; `nil` if the change has not been applied yet.
    var update: ClusterUpdate?
    /// What the server reports about the OS image, and about the Kubernetes image.
    var images = ImageCatalog.Images()
    /// What runs at the site; empty if the plan does not depend on it.
    var site = SiteWorkloads()
    /// What would block or endanger the plan; `nil` if that was not checked.
    public internal(set) var preflight: Preflight?
    /// The forecast, if a rehearsal was requested.
    var forecast: PlanForecast?

    /// The `NoExecute` taints that nodes get, in sentences.
    public internal(set) var evictions: [String] = []

    /// How many virtual machines are created and deleted, in sentences.
    public var providerActions: [String] { MembershipChange.providerActions(in: membership) }

    var hasChanges: Bool { plan.hasChanges || !membership.isEmpty || !evictions.isEmpty }

    /// The plan as in `ClusterUpdate.spec.plan`, with `namespace`, `digest`, `membership: [{pool, host, change}]`,
    /// the progress of `provisioning`, the preflight `findings`, how objects were checked (`contentCheck`),
    /// `evictions`, `downloadBytes`, the start
    /// of the next maintenance window (`windowOpensAt`), the date `kubernetesEndOfLife`, and the `forecast` of the
    /// requested rehearsal or else of the pending update.
    public var json: JSONValue {
        var json = plan.record.json
        json["namespace"] = .string(namespace)
        json["digest"] = .string(revision.digest)
        json["membership"] = .array(membership.map(\.json))
        if !evictions.isEmpty { json["evictions"] = JSONValue(evictions) }
        json["provisioning"] = provisioning.map { .string($0) }
        json["findings"] = preflight?.json
        json["contentCheck"] = preflight?.content?.json
        json["contentCheck"]?["findings"] = nil
        json["contentCheck"]?["imageSigners"] = nil
        json["fallback"] = preflight?.fallback.map { .string($0) }
        json["downloadBytes"] = images.downloadBytes.map { .integer($0) }
        json["windowOpensAt"] = preflight?.window.map { .string($0.opensAt.rfc3339) }
        json["kubernetesEndOfLife"] = preflight?.endOfLife.map { .string($0.date) }
        json["forecast"] = (requestedForecast ?? pendingForecast)?.json
        return json
    }

    private var requestedForecast: ForecastRecord? {
        forecast.map { ForecastRecord(json: $0.json) }.map { preflight?.completing($0) ?? $0 }
    }

    /// The forecast that the hub has added to the pending update, with the current preflight findings.
    private var pendingForecast: ForecastRecord? {
        guard let update, !update.isAborted else { return nil }
        return ForecastRecord(of: update, after: preflight)
    }

    public var text: String {
        let lines: [String] = membership.map(\.line) + providerActions.map { "    \($0)" }
        let members = lines.isEmpty ? "" : "\nMembers:\n" + lines.map { $0 + "\n" }.joined()
        let findings = preflight.map(\.text) ?? ""
        let window = preflight?.window.map { "\nWhen:\n    \($0.text)\n" } ?? ""
        let checks = preflight?.content?.sentence.map { "\nChecks:\n    \($0)\n" } ?? ""
        let support = preflight?.endOfLife.map { "\nSupport:\n    \($0.sentence)\n" } ?? ""
        let fallback = preflight?.fallback.map { "\nFallback:\n    \($0)\n" } ?? ""
        let download = images.downloadBytes.map { "\nDownload:\n    \(ByteCount.sentence(downloading: $0))\n" } ?? ""
        let taints = evictions.isEmpty ? "" : "\nEvictions:\n" + evictions.map { "    \($0)\n" }.joined()
        let sections = [
            progress, plan.text, packages, download, window, fallback, members, taints, hasChanges ? support : "",
            checks,
        ]
        return sections.joined() + (findings.isEmpty ? "" : "\n" + findings)
            + (requestedForecastText ?? pendingForecastText)
    }

    private var packages: String {
        guard let check = preflight?.content, let fixes = check.fixes else { return "" }
        let lines = check.packageChanges.map { "    \($0)\n" }.joined()
        return (lines.isEmpty ? "" : "\nPackages:\n\(lines)") + "\nVulnerabilities:\n    \(fixes)\n"
    }

    private var requestedForecastText: String? {
        guard let forecast else { return nil }
        let hasProblems = preflight?.findings.contains { $0.severity != .warns } ?? false
        let caveat = hasProblems ? "Not safe: the rehearsal assumes that the findings above are resolved.\n" : ""
        return "\n" + caveat + forecast.text
    }

    private var pendingForecastText: String {
        guard let update, update.awaitsApproval, !update.isAborted else { return "" }
        let sentence = ForecastText(update: update, after: preflight).sentence
        return sentence.map { "\nForecast:\n    \($0)\n" } ?? ""
    }

    /// The state of a change that was already applied, and the next command to run.
    private var progress: String {
        let (state, command): (String, String)
        if let provisioning {
            let name = plan.clusterName
            (state, command) = ("\(name) is still being created: \(provisioning)", "explain \(name)")
        } else if let update, update.isAborted {
            (state, command) = (
                "This change was aborted: \(update.sentence). To retry it, revert it and apply it again",
                "rollout revert \(update.clusterName)"
            )
        } else if let update {
            let action = update.awaitsApproval ? "approve" : "rollout status"
            (state, command) = ("This change is pending: \(update.sentence)", "\(action) \(update.name)")
        } else {
            return ""
        }
        return "\(state).\n    corbel \(command) -n \(namespace)\n\n"
    }
}
