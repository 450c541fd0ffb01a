public import CorbelAPI
import Reports
public import ResourceClient
public import Revisions

/// What a changed profile would do to one cluster that uses it.
public struct ProfilePreview: Sendable {
    public enum Effect: Sendable {
        /// The cluster would get an update with this plan.
        case update(UpdatePlan)
        case unchanged
        /// The cluster could not be resolved any more. `corbel apply` refuses such a change, unless the cluster only
        /// lacks objects or was invalid before.
        case invalid(problems: [String], refuses: Bool)
    }

    public var cluster: String
    public var effect: Effect
    public var warnings: [Finding] = []

    /// Plans the named clusters of the profile's project with `profile` in place of the stored one. Writes nothing.
    ///
    /// - Throws: `forbidden` if the user may not plan.
    public static func previews(
        of profile: ClusterProfile, clusters: [String], client: any ResourceClient, planning: any PlanningService
    ) async throws -> [ProfilePreview] {
        guard !clusters.isEmpty else { return [] }
        let snapshot = try await PlanSnapshot(client, planning: planning, clusters: clusters, with: profile)
        var previews: [ProfilePreview] = []
        for cluster in snapshot.clusters {
            previews.append(try await preview(try await snapshot.input(for: cluster)))
        }
        return previews
    }

    private static func preview(_ input: PlanInput) async throws -> ProfilePreview {
        let cluster = input.cluster
        do {
            let plan = try await input.plan()
            let isNew = plan.plan.hasChanges && plan.revision.name != cluster.latestRevision
            return ProfilePreview(
                cluster: cluster.name, effect: isNew ? .update(plan.plan) : .unchanged, warnings: plan.plan.warnings)
        } catch let error as UserFacingError {
            let listed = error.lines.dropFirst().map { String($0.drop(while: \.isWhitespace)) }
            let only = String(error.message.trimmingPrefix("\(cluster.name) cannot be planned: "))
            let refuses = !input.lacksObjects && EdgeClusterSummary(cluster).validationError == nil
            return ProfilePreview(
                cluster: cluster.name, effect: .invalid(problems: listed.isEmpty ? [only] : listed, refuses: refuses))
        }
    }
}
