public import CorbelAPI
public import Reports
import Revisions

extension PlanDraft {
    /// Returns why the plan of `manifests` refuses them, so that `corbel apply` can, too.
    ///
    /// The result is empty if no plan can be made: the user may apply objects without being allowed to plan, and the
    /// apply itself reports an invalid object. Clusters may be applied before the objects that they refer to.
    ///
    /// - Parameter warn: Receives the text of what blocks each new cluster, which no approval would show.
    public static func refusals(
        of manifests: [Manifest], applier: ObjectApplier, planning: any PlanningService, images: ImageCatalog,
        now: Timestamp, warn: (String) -> Void
    ) async throws -> [UserFacingError] {
        let kinds = [EdgeCluster.groupKind, ClusterProfile.groupKind, Pack.groupKind, Secret.groupKind]
        guard manifests.contains(where: { kinds.contains($0.object.groupKind) }) else { return [] }
        do {
            let draft = try await PlanDraft(
                manifests: manifests, cluster: nil, applier: applier, planning: planning, images: images, now: now)
            for plan in draft.report.clusters where plan.plan.fromRevision == nil || plan.provisioning != nil {
                for finding in plan.preflight?.content?.findings ?? []
                where finding.severity == .blocks && finding.reason != .objectRefused {
                    warn(
                        "warning: \(plan.plan.clusterName) will be provisioned, but will not work until this is fixed: "
                            + "\(finding.message)\n    \(finding.remedy)\n")
                }
            }
            return draft.report.failed.filter { !$0.lacksObjects }.map(\.failure)
        } catch is UserFacingError {
            return []
        } catch let error as StatusError where !error.isTransient {
            return []
        }
    }
}
