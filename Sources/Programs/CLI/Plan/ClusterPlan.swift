import CorbelAPI
import Reports
import Revisions
import Simulator

/// The planned changes of one cluster.
struct ClusterPlan: Sendable, Hashable {
    var namespace: String
    var plan: UpdatePlan
    /// The revision that the plan leads to.
    var revision: ClusterRevision
    var membership: [MembershipChange]
    /// The progress of a cluster that is still being provisioned.
    var making: String?
    /// The update that is to make this change, or would have if it had not been aborted. `nil` if the change has not
    /// been applied yet.
    var update: ClusterUpdate?
    /// The size of the operating-system image, if the server knows it.
    var imageBytes: Int64?
    /// Whether the server reports that it does not have the image.
    var lacksImage = false
    /// What would hold up the plan.
    var preflight: Preflight?
    /// The forecast, if a rehearsal was requested.
    var forecast: Forecast?

    var hasChanges: Bool { plan.hasChanges || !membership.isEmpty }

    /// The plan as in `ClusterUpdate.spec.plan`, with `namespace`, `digest`, `membership: [{pool, host, change}]`,
    /// the progress of its `making`, the preflight `findings`, when the maintenance window that it waits for opens
    /// (`windowOpensAt`), and the `forecast` of a rehearsal: the one requested, or that of the pending update.
    var json: JSONValue {
        var json = plan.json
        json["namespace"] = .string(namespace)
        json["digest"] = .string(revision.digest)
        json["membership"] = .array(membership.map(\.json))
        json["making"] = making.map { .string($0) }
        json["findings"] = preflight?.json
        json["windowOpensAt"] = preflight?.window.map { .string($0.opensAt.rfc3339) }
        json["forecast"] =
            forecast.map { forecast in preflight?.completing(forecast.json) ?? forecast.json } ?? pendingForecast
        return json
    }

    /// The forecast that the hub has added to the pending update, with the present findings.
    private var pendingForecast: JSONValue? {
        guard let update, !update.isAborted, var json = update.forecast,
            let forecast = UpdateForecast(of: update, after: preflight)
        else { return nil }
        json["findings"] = preflight?.json ?? json["findings"]
        json["safe"] = .bool(forecast.isSafe)
        return json
    }

    var text: String {
        let members = membership.isEmpty ? "" : "\nMembers:\n" + membership.map { $0.line + "\n" }.joined()
        let findings = preflight.map(\.text) ?? ""
        let window = preflight?.window.map { "\nWhen:\n    \($0.text)\n" } ?? ""
        return standing + plan.text + window + members + (findings.isEmpty ? "" : "\n" + findings)
            + (forecast.map { "\n" + $0.text } ?? pendingForecastText)
    }

    private var pendingForecastText: String {
        guard let update, update.awaitsApproval, !update.isAborted else { return "" }
        let sentence = ForecastText(update: update, after: preflight).sentence
        return sentence.map { "\nForecast:\n    \($0)\n" } ?? ""
    }

    /// How far the change is already, and the command to continue with.
    private var standing: String {
        let (state, command): (String, String)
        if let making {
            let name = plan.clusterName
            (state, command) = ("The cluster \(name) is still being created: \(making)", "explain \(name)")
        } else if let update, update.isAborted {
            (state, command) = (
                "This change was aborted: \(update.sentence). To make it after all, undo it, then apply it again",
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

/// A cluster that cannot be planned, or whose plan cannot be rehearsed.
struct RefusedPlan: Sendable, Hashable {
    var cluster: ObjectKey
    var failure: CommandFailure

    var json: JSONValue {
        [
            "namespace": .string(cluster.namespace), "name": .string(cluster.name),
            "message": .string(failure.message),
        ]
    }
}

/// The effect of an apply: on the objects, and on the clusters that depend on them.
struct PlanReport: Sendable, Hashable {
    var objects: [AppliedObject]
    var clusters: [ClusterPlan]
    /// The clusters that cannot be rehearsed, and of several clusters those that cannot be planned.
    var refused: [RefusedPlan] = []

    var hasChanges: Bool { objects.contains { $0.action != .unchanged } || clusters.contains(where: \.hasChanges) }

    /// `{hasChanges, objects: [{apiVersion, kind, namespace?, name, action}], clusters: [plan], refused?: [{namespace,
    /// name, message}]}`.
    var json: JSONValue {
        var json: JSONValue = [
            "hasChanges": .bool(hasChanges), "objects": .array(objects.map(\.json)),
            "clusters": .array(clusters.map(\.json)),
        ]
        if !refused.isEmpty { json["refused"] = .array(refused.map(\.json)) }
        return json
    }

    var text: String {
        let changed = objects.filter { $0.action != .unchanged }
        let lines = changed.map { "    \($0.title) would be \($0.action.rawValue)\n" }
        let objectText = lines.isEmpty ? "" : "Objects:\n" + lines.joined()
        let parts = [objectText, conflictText] + clusters.map(\.text)
        let shown = parts.filter { !$0.isEmpty }.joined(separator: "\n")
        return shown.isEmpty && refused.isEmpty ? "No changes.\n" : shown
    }

    private var conflictText: String {
        let lines = objects.flatMap { object in
            object.conflicts.map { "    \(object.object.name) \($0.field): \($0.message)\n" }
        }
        guard !lines.isEmpty else { return "" }
        return "Conflicts, which an apply refuses unless you pass --force-conflicts:\n" + lines.joined()
    }
}
