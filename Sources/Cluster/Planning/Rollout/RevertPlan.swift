public import CorbelAPI
import Reports
public import ResourceClient

/// A ``RevertRequest`` that the hub has planned for a client.
public struct RevertPlan: Sendable {
    let json: JSONValue

    init(json: JSONValue) { self.json = json }

    init(_ plan: PlanSummary, patch: JSONValue, needsUpdate: Bool) {
        json = ["summary": plan.json, "patch": patch, "needsUpdate": .bool(needsUpdate)]
    }

    public var plan: PlanSummary { PlanSummary(json: json["summary"] ?? [:]) }
    public var clusterKey: ObjectKey { EdgeCluster.key(namespace: plan.namespace, name: plan.clusterName) }
    /// Whether the hub creates an update for the revert. It does not if the reverted update never started.
    public var needsUpdate: Bool { json["needsUpdate"] == true }

    /// Writes the reverted spec.
    public func apply(with client: any ResourceClient) async throws {
        try await Self.apply(json["patch"] ?? [:], to: clusterKey, with: client)
    }

    static func apply(_ patch: JSONValue, to cluster: ObjectKey, with client: any ResourceClient) async throws {
        _ = try await client.amendSpec(of: cluster, by: "corbel-revert") { _ in patch }
    }

    /// Checks that the plan, which the user has reviewed, contains every host of `update` with the same revision.
    ///
    /// - Throws: `UserFacingError` if the cluster has changed in the meantime.
    public func check(_ update: ClusterUpdate) throws {
        let shown = Set(plan.record.hosts.map { [$0.name, $0.fromRevision] })
        let unseen = update.plan.hosts.filter { !shown.contains([$0.name, $0.fromRevision]) }
        guard !unseen.isEmpty else { return }
        let names = unseen.map(\.name).joined(separator: ", ")
        // Repeating the command would undo the revert.
        throw UserFacingError(
            "restored the previous spec, but did not approve \(update.name): the plan did not show its changes to "
                + names,
            hint: "review and approve it with `corbel approve \(update.name) -n \(update.namespace)`")
    }
}
