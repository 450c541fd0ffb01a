import CorbelAPI
public import Reports
import Revisions

/// Whether a change may be stored, according to its plan. The API server and `corbel apply` both act on it.
public struct Verdict: Sendable, Hashable {
    /// Why the change is refused; empty if it is not.
    public var errors: [UserFacingError] = []
    /// What its author should know. A missing profile, pack or Secret is no error, because it may arrive later.
    public var warnings: [String] = []

    public init() {}

    public init(of report: PlanReport) {
        warnings = report.objects.flatMap(\.warnings)
        for failed in report.failed {
            let mayPass = failed.lacksObjects || failed.failure.isTransient
            if mayPass { warnings.append(failed.failure.message) } else { errors.append(failed.failure) }
        }
        for plan in report.clusters {
            let name = plan.plan.clusterName
            if plan.hasChanges { warnings += plan.plan.warnings.map { "\(name): \($0.message)" } }
            // Where an approval follows, the finding blocks that instead.
            warnings += plan.evictions.map { "\(name): \($0)" }
            let needsApproval = (plan.plan.hasChanges || !plan.membership.isEmpty) && plan.plan.fromRevision != nil
            for finding in plan.preflight?.findings ?? [] where finding.reason == .agentCapabilityMissing {
                let problem = UserFacingError("\(name): \(finding.message)", hint: finding.remedy)
                if needsApproval { warnings.append(problem.message) } else { errors.append(problem) }
            }
            for finding in plan.preflight?.findings ?? []
            where finding.reason == .imageNotTrusted && (!needsApproval || plan.provisioning != nil) {
                warnings.append("\(name): \(finding.message); \(finding.remedy)")
            }
            // No approval shows what blocks a new cluster.
            guard plan.plan.fromRevision == nil || plan.provisioning != nil else { continue }
            let ofContent = plan.preflight?.content?.findings ?? []
            for finding in plan.preflight?.findings ?? []
            where finding.reason == .addressConflict && finding.host == nil && !ofContent.contains(finding) {
                let problem = UserFacingError("\(name): \(finding.message)", hint: finding.remedy)
                if finding.severity == .blocks { errors.append(problem) } else { warnings.append(problem.message) }
            }
            for finding in ofContent
            where finding.severity == .blocks && finding.reason != .objectRefused {
                // Unlike an image or an object that is missing, nothing that arrives later makes an address usable.
                if finding.reason == .addressConflict, plan.plan.fromRevision == nil {
                    errors.append(UserFacingError("\(name): \(finding.message)", hint: finding.remedy))
                    continue
                }
                warnings.append(
                    "\(name) will be provisioned, but will not work until this is fixed: \(finding.message); "
                        + finding.remedy)
            }
        }
    }
}
