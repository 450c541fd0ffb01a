public import CorbelAPI
import Reports
public import ResourceClient
import Revisions

/// Asks the hub for a plan or a check of stored objects. As for a ``ChangeRequest``, the hub works it out with the
/// permissions of the user, so the result does not depend on the client's release.
public enum PlanQuery: Sendable {
    /// The current findings about an update: an ``UpdateFindings``.
    case findings(update: String)
    /// What a new cluster needs: a `CheckReport`.
    case prerequisites(cluster: String?)
    /// The revert of an update, or of a cluster's latest change: a ``RevertPlan``.
    case revert(String)
    /// The next step of a cluster's rotation: a ``PlanSummary``.
    case rotation(cluster: String, goal: CARotation)
    /// A new cluster, or a new spec of a cluster: a ``ChangePlan``.
    case edit(EdgeCluster)

    var json: JSONValue {
        switch self {
        case .findings(let update): ["query": "findings", "name": .string(update)]
        case .prerequisites(let cluster): ["query": "prerequisites", "name": cluster.map { .string($0) } ?? .null]
        case .revert(let name): ["query": "revert", "name": .string(name)]
        case .rotation(let cluster, let goal): ["query": "rotation", "name": .string(cluster), "goal": goal.json]
        case .edit(let cluster): ["query": "edit", "name": .string(cluster.name), "cluster": cluster.json]
        }
    }

    /// - Throws: `badRequest` for an unknown query.
    public init(json: JSONValue) throws {
        switch (json["query"]?.stringValue, json["name"]?.stringValue) {
        case ("findings", let name?): self = .findings(update: name)
        case ("prerequisites", let name): self = .prerequisites(cluster: name)
        case ("revert", let name?): self = .revert(name)
        case ("rotation", let name?): self = .rotation(cluster: name, goal: CARotation(json: json["goal"] ?? [:]))
        case ("edit", _?): self = .edit(EdgeCluster(json: json["cluster"] ?? [:]))
        default:
            throw StatusError(
                .badRequest, "query: must be findings, prerequisites, revert, rotation or edit, with a name")
        }
    }

    /// The kind that a user must be allowed to list, to make the query at all.
    public var subject: ResourceDefinition {
        switch self {
        case .findings, .revert: ClusterUpdate.definition
        case .prerequisites: ClusterProfile.definition
        case .rotation, .edit: EdgeCluster.definition
        }
    }

    /// Answers the query, at the hub.
    ///
    /// - Throws: `UserFacingError` if there is no such plan.
    public func response(
        in namespace: String, client: any ResourceClient, planning: any PlanningService, images: ImageCatalog,
        now: Timestamp
    ) async throws -> JSONValue {
        switch self {
        case .findings(let name):
            let update = ClusterUpdate(try await client.get(ClusterUpdate.key(namespace: namespace, name: name)))
            var checks = UpdatePreflight(client: client, images: images)
            return UpdateFindings(of: update, after: try await checks.check(update, now: now)).json
        case .prerequisites(let name):
            let groups = try await FleetChecker(client: client, now: now)
                .prerequisites(ofCluster: name, in: namespace, planning: planning, images: images)
            return CheckReport(groups: groups).json
        case .revert(let name):
            return try await RevertRequest(of: name, in: namespace, client, planning: planning, now: now).summary.json
        case .rotation(let name, let goal):
            let cluster = EdgeCluster(try await client.get(EdgeCluster.key(namespace: namespace, name: name)))
            let request = RotationRequest(of: cluster, toward: goal)
            return PlanSummary(try await request.plan(client, planning, images: images, now: now)).json
        case .edit(var cluster):
            cluster.namespace = namespace
            var edit = ClusterEdit(creating: cluster)
            if let stored = try await client.find(EdgeCluster.self, namespace: namespace, name: cluster.name) {
                edit = ClusterEdit(changing: stored)
                edit.cluster.spec = cluster.spec
            }
            let draft = try await PlanDraft(edit: edit, client: client, planning: planning, images: images, now: now)
            return ChangePlan(draft.report, saved: nil, notes: []).json
        }
    }
}
