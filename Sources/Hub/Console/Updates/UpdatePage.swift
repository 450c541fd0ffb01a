import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// One update. Before its approval, the page leads from the impact through the changes and the rehearsal to the
/// decision. Afterwards, the rollout comes first.
struct UpdatePage: Page {
    let section: Section? = .fleet

    private let review: UpdateReview
    private let form: FormState
    private let now: Timestamp

    init(_ review: UpdateReview, form: FormState = FormState(), now: Timestamp) {
        self.review = review
        self.form = form
        // A site's clock may be ahead of the hub's, and reported times must not appear to be in the future.
        self.now = max(now, review.update.latestReportTime ?? now)
    }

    private var update: ClusterUpdate { review.update }
    private var approval: ApprovalForm { ApprovalForm(update: update) }

    var title: String { update.title }
    var breadcrumbs: [PageLink] { update.breadcrumbs }
    var subtitle: String { "Update `\(update.name)` of \(update.clusterName). \(update.byline)" }
    var status: DisplayStatus? { DisplayStatus(update) }
    var isLive: Bool { !update.isFinal }

    var actions: HTML {
        let path = ConsolePath.update(update)
        for action in RolloutAction.allCases where review.mayDecide && action.isAvailable(for: update) {
            action.button(for: update)
        }
        if review.mayRevert { HTML.button("Revert", link: path + "/revert", icon: .history) }
        if review.mayDecide, update.needsDecision { HTML.button("Go to approval", link: "#approval", style: .primary) }
    }

    var content: HTML {
        if let notice = review.site.notice(now: now) { HTML.notice(notice) }
        if update.archiveDigest != nil {
            HTML.notice("The changes are not shown: the hub's registry lacks their archive, or you may not read it.")
        }
        halt
        // Without the form, nothing else would say why a submission was refused.
        if !approval.isNeeded || !review.mayDecide { form.summary }
        if update.needsDecision {
            plan.html
            rehearsal
            HTML("div", Attribute("id", "approval")) { decision }
        } else {
            decision
            RolloutView(update: update, cluster: review.cluster, waits: waits, now: now).html
            plan.html
            if !update.isFinal { rehearsal }
        }
    }

    private var plan: PlanView {
        let recorded = update.awaitsApproval ? ForecastRecord(of: update)?.findings ?? [] : []
        return PlanView(
            plan: update.plan, findings: review.preflight?.findings ?? recorded, window: window,
            contentCheck: update.forecast?.contentCheck, endOfLife: review.preflight?.endOfLife,
            fallback: review.preflight?.fallback)
    }

    /// The maintenance window that the update waits for, or would wait for.
    private var window: String? {
        update.awaitsWindow ? update.condition(.approved)?.message : review.preflight?.window?.text
    }

    private var rehearsal: HTML { RehearsalView(update: update, preflight: review.preflight, now: now).html }

    private var halt: HTML {
        guard let reason = update.haltReason else { return HTML() }
        let remedy = update.isAborted ? nil : update.haltRemedy
        return HTML.notice(reason, .danger, title: "The rollout has halted") {
            if let log = update.layerRollout?.failedPod?.log, !log.isEmpty {
                HTML.paragraph("\(update.failedLogTitle):")
                HTML("pre", Attribute("tabindex", "0")) { HTML.code(log.joined(separator: "\n")) }
            }
            if let remedy { HTML.paragraph("The halt ends when \(remedy).") }
        }
    }

    private var decision: HTML {
        guard approval.isNeeded else { return HTML() }
        let text = update.needsDecision ? "The approval covers exactly the changes above." : window ?? ""
        return HTML.card(approval.title, subtitle: text, tone: .attention) {
            if review.mayDecide {
                approval.render(form, hasWindow: window != nil)
            } else {
                HTML.paragraph("Your role does not allow approvals. Ask an administrator of the project.")
            }
        }
    }

    /// The waits, except for a pending approval and a halt, which the top of the page shows.
    private var waits: [RecordedWait] {
        if update.awaitsApproval { return [] }
        return UpdateWaits(update: update, site: review.site).all.filter { $0.message != update.haltReason }
    }
}
