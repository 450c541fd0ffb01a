public import CorbelAPI
import Reports
public import ResourceClient
import Revisions

/// The next step of a cluster's `CARotation`. The spec requests one step at a time, so a rotation that a user has
/// stopped does not become a part of the cluster's other updates.
public struct RotationRequest: Sendable {
    /// The point that all hosts have reached.
    public let reached: CARotation
    public let goal: CARotation
    private let cluster: EdgeCluster

    public init(of cluster: EdgeCluster, toward goal: CARotation) {
        self.cluster = cluster
        self.goal = goal
        reached = cluster.currentSettings?.caRotation ?? CARotation()
    }

    /// Continues the cluster's rotation, or starts the next one.
    ///
    /// - Throws: `UserFacingError` if there is no such cluster, or if it does not run yet.
    public init(
        of name: String, in namespace: String, until step: CARotation.Step, _ client: any ResourceClient
    ) async throws {
        guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: name) else {
            throw UserFacingError.noCluster(name, in: namespace)
        }
        guard cluster.currentRevision != nil else {
            throw UserFacingError("\(name) is still being created, and gets new keys anyway")
        }
        let reached = cluster.currentSettings?.caRotation ?? CARotation()
        var generation = reached.step == .complete ? cluster.caRotation.generation : reached.generation
        if reached.step == .complete, generation <= reached.generation {
            // The site still has the keys of a rotation that was reverted, and they may have been stolen since.
            let options = ListOptions(namespace: namespace, ofCluster: name)
            let revisions = try await client.list(ClusterRevision.groupKind, options).items
            generation = (revisions.map { ClusterRevision($0).settings.caRotation.generation }.max() ?? 0) + 1
        }
        self.init(of: cluster, toward: CARotation(generation: generation, step: step))
    }

    /// Whether the request starts a rotation after one that has completed.
    public var startsAnother: Bool {
        reached.generation > 0 && reached.step == .complete && cluster.caRotation.generation <= reached.generation
    }

    /// The point that this request takes the cluster to.
    public var next: CARotation { reached.advanced(toward: goal) }

    private var edit: ClusterEdit {
        var edit = ClusterEdit(changing: cluster)
        edit.cluster.caRotation = max(next, cluster.caRotation)
        return edit
    }

    /// Returns the plan of the step.
    ///
    /// - Throws: `UserFacingError` if the cluster cannot take the step, or if another change is pending.
    func plan(
        _ client: any ResourceClient, _ planning: any PlanningService, images: ImageCatalog, now: Timestamp
    ) async throws -> ClusterPlan {
        let report = try await PlanDraft(edit: edit, client: client, planning: planning, images: images, now: now)
            .report
        if let failed = report.failed.first { throw failed.failure }
        guard let plan = report.clusters.first else { throw UserFacingError("\(cluster.name) is being deleted") }
        var alone = plan.embeddedOrigins.first { $0.name == cluster.currentRevision }
        alone?.settings.caRotation = next
        // `--yes` must not approve what somebody else has applied.
        guard alone?.content == plan.embeddedRevision.content else {
            throw UserFacingError(
                "\(cluster.name) has another change that is not rolled out yet",
                hint: "see `corbel plan \(cluster.name) -n \(cluster.namespace)`; approve or revert that change first")
        }
        return plan
    }

    /// Writes the step into the cluster's spec.
    public func apply(with client: any ResourceClient) async throws {
        if edit.hasChanges { try await edit.apply(with: client) }
    }
}
