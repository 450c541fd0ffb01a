public import CorbelAPI
import Reports
public import ResourceClient

/// A ``RevertRequest`` that the hub has planned for a client.
public struct RevertPlan: Sendable {
    let json: JSONValue

    init(json: JSONValue) { self.json = json }

    init(
        _ plan: PlanSummary, of cluster: EdgeCluster, patch: JSONValue, needsUpdate: Bool, aborts: ClusterUpdate?,
        reverts: [String]
    ) {
        var json: JSONValue = [
            "summary": plan.json, "patch": patch, "needsUpdate": .bool(needsUpdate),
            "generation": .integer(Int64(cluster.generation)),
        ]
        json["aborts"] = aborts.map { .string($0.citation) }
        json["reverts"] = JSONValue(reverts)
        self.json = json
    }

    public var plan: PlanSummary { PlanSummary(json: json["summary"] ?? [:]) }
    public var clusterKey: ObjectKey { EdgeCluster.key(namespace: plan.namespace, name: plan.clusterName) }
    /// Whether the hub creates an update for the revert. It does not if the reverted update never started.
    public var needsUpdate: Bool { json["needsUpdate"] == true }

    /// What the confirmation of the revert does, in sentences.
    public var consequences: [String] {
        let changes = json["reverts"]?.stringList ?? []
        let later = changes.dropFirst().map { "The later change \($0) is reverted too." }
        guard needsUpdate else {
            return ["No host has changed yet, so \(changes.first ?? "the change") is only cancelled."] + later
        }
        let abort = json["aborts"]?.stringValue.map {
            "The update \($0) is aborted. Hosts that it has not reached stay as they are."
        }
        return [abort].compactMap(\.self) + later + ["The revert is approved, and starts when the site receives it."]
    }

    /// What a user confirms, as one line.
    public var terms: String { ([plan.record.toRevision] + consequences).joined(separator: " ") }

    /// - Throws: `UserFacingError` unless these are the ``terms`` that the user has seen.
    public func require(terms shown: String) throws {
        if terms == shown { return }
        throw UserFacingError("the revert is no longer the one that was shown", hint: "review it again")
    }

    /// Writes the reverted spec together with its approval.
    ///
    /// - Throws: `UserFacingError` if the cluster has changed since the plan; `forbidden` unless the user may approve.
    public func apply(allowingDowntime: Bool, ignoringWindows: Bool, with client: any ResourceClient) async throws {
        var patch = json["patch"] ?? [:]
        patch["spec", "revertApproval"] = [
            "revision": .string(plan.record.toRevision), "downtime": allowingDowntime ? true : .null,
            "outsideWindows": ignoringWindows ? true : .null,
        ]
        // The update may be approved and started at any moment, and nobody has seen the plan of the way back.
        if !needsUpdate { patch["spec", "revertApproval"] = .null }
        _ = try await client.amendSpec(of: clusterKey, by: "corbel-revert") { live in
            if json["generation"] == .integer(Int64(live.generation)) { return patch }
            throw UserFacingError("\(live.name) has changed in the meantime", hint: "review the revert again")
        }
    }
}
