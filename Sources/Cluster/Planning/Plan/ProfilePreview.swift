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
    /// Why an API server would refuse objects of the layers. Only the first cluster is checked.
    public var refusals: [String] = []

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
            previews.append(try await preview(try await snapshot.input(for: cluster), checksObjects: previews.isEmpty))
        }
        return previews
    }

    /// Plans a made-up cluster with a profile that no cluster uses, and returns what the plan finds in the profile's
    /// layers. The findings are only hints, since a real cluster has other variables and other profiles.
    ///
    /// - Returns: `nil` if the project lacks a pack, or a base profile for an add-on profile.
    /// - Throws: `forbidden` if the user may not plan.
    public static func sampleFindings(
        of profile: ClusterProfile, client: any ResourceClient, planning: any PlanningService
    ) async throws -> [String]? {
        try await sampleFindings(of: profile, in: PlanSnapshot(client, planning: planning, clusters: [], with: profile))
    }

    static func sampleFindings(of profile: ClusterProfile, in snapshot: PlanSnapshot) async throws -> [String]? {
        guard let input = snapshot.sampleInput(for: profile) else { return nil }
        func isOwn(_ message: String) -> Bool {
            profile.layers.contains { layer in [":", ","].contains { message.contains("layer \(layer.name)\($0)") } }
        }
        let preview = try await preview(input, checksObjects: true)
        guard case .invalid(let problems, _) = preview.effect else {
            return preview.warnings.map(\.message).filter(isOwn) + preview.refusals
        }
        return problems.contains(where: isOwn) ? problems.filter(isOwn) : nil
    }

    private static func preview(_ input: PlanInput, checksObjects: Bool) async throws -> ProfilePreview {
        let cluster = input.cluster
        do {
            let plan = try await input.plan()
            let isNew = plan.plan.hasChanges && plan.revision.name != cluster.latestRevision
            let findings =
                checksObjects && isNew ? try await input.planning.check(plan.revision, of: cluster).findings : []
            return ProfilePreview(
                cluster: cluster.name, effect: isNew ? .update(plan.plan) : .unchanged, warnings: plan.plan.warnings,
                refusals: findings.filter { $0.reason == .objectRefused }.map(\.message))
        } catch let error as UserFacingError {
            let listed = error.lines.dropFirst().map { String($0.drop(while: \.isWhitespace)) }
            let only = String(error.message.trimmingPrefix("\(cluster.name) cannot be planned: "))
            let refuses = !input.lacksObjects && EdgeClusterSummary(cluster).validationError == nil
            return ProfilePreview(
                cluster: cluster.name, effect: .invalid(problems: listed.isEmpty ? [only] : listed, refuses: refuses))
        }
    }
}
