import CorbelAPI
import HTML
import Planning
import Reports
import Revisions
import WebUI

/// Reverts an update: one confirmation of the plan of the way back aborts the update, reverts it and approves that.
enum RevertForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let update = try await context.read(ClusterUpdate.self)
        let path = ConsolePath.update(update)
        let breadcrumbs = update.breadcrumbs + [PageLink(update.title, path)]
        do {
            let revert = try await prepare(context)
            return BasicPage("Revert the update?", section: .fleet, breadcrumbs: breadcrumbs, subtitle: update.citation)
            {
                context.form.render(submit: "Revert update", style: .danger, cancel: path) {
                    fields(revert, context.form)
                }
            }
        } catch let reason as UserFacingError {
            return BasicPage("This update cannot be reverted", section: .fleet, breadcrumbs: breadcrumbs) {
                HTML.notice(reason.message.asSentence, .warning) { HTML.paragraph(reason.hint.asSentence) }
                HTML.row { HTML.button("Back to the update", link: path, icon: .back) }
            }
        }
    }

    @HTMLBuilder private static func fields(_ revert: RevertRequest, _ form: FormState) -> HTML {
        let plan = revert.plan
        let needsUpdate = revert.summary.needsUpdate
        HTML.hidden("terms", revert.summary.terms)
        HTML.consequences(revert.summary.consequences) {
            if needsUpdate, let downtime = plan.plan.downtime {
                form.checkbox("downtime", "I approve the downtime: \(downtime)", isRequired: true)
            }
            if needsUpdate, plan.preflight?.window != nil {
                form.checkbox("outsideWindows", "It is urgent: hosts may go down outside the maintenance windows")
            }
        }
        if needsUpdate { PlanView(plan).html }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let revert = try await prepare(context)
        let form = context.form
        try revert.summary.require(terms: form["terms"])
        guard revert.plan.plan.downtime == nil || !revert.summary.needsUpdate || form.isChecked("downtime") else {
            throw UserFacingError("the revert causes downtime, which must be approved too")
        }
        let notice = revert.summary.needsUpdate ? "The revert is approved." : "The change is cancelled."
        return Submission([.display(revert.cluster)]) { _ in
            try await revert.summary.apply(
                allowingDowntime: form.isChecked("downtime"), ignoringWindows: form.isChecked("outsideWindows"),
                with: context.client)
            return .redirect(ConsolePath.cluster(revert.cluster), notice: notice)
        }
    }

    private static func prepare(_ context: PageContext) async throws -> RevertRequest {
        try await RevertRequest(
            of: context.parameter("name"), in: context.parameter("project"), context.client, planning: context.planning,
            now: context.now)
    }
}
