import CorbelAPI
import HTML
import Planning
import Reports
import Revisions
import WebUI

/// Reverts an update: shows the plan of the way back, and then restores the cluster's profiles and variables.
enum RevertForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let update = try await context.read(ClusterUpdate.self)
        do {
            let (revert, plan) = try await prepare(context)
            return confirmation(of: update, revert, plan, context)
        } catch let reason as UserFacingError {
            return refusal(of: update, reason)
        }
    }

    private static func refusal(of update: ClusterUpdate, _ reason: UserFacingError) -> any Page {
        let path = ConsolePath.update(update)
        let layers = ConsolePath.cluster(update.namespace, update.clusterName) + "/layers"
        let breadcrumbs = update.breadcrumbs + [PageLink(update.name, path)]
        return BasicPage("This update cannot be reverted", section: .fleet, breadcrumbs: breadcrumbs) {
            HTML.notice(reason.hint, .warning, title: reason.message)
            HTML.paragraph(
                "To undo an edit of a profile, open the profile from the cluster's layers and edit it again.")
            HTML.button("Show the layers", link: layers)
        }
    }

    private static func confirmation(
        of update: ClusterUpdate, _ revert: RevertRequest, _ plan: ClusterPlan, _ context: PageContext
    ) -> any Page {
        let (path, needsUpdate) = (ConsolePath.update(update), revert.needsUpdate(plan))
        let profiles = revert.cluster.profiles.map { "`\($0.name) \($0.version)`" }.joined(separator: ", ")
        let consequences = [
            "The cluster's spec gets the profiles and variables of `\(revert.targetRevision)` again: \(profiles).",
            needsUpdate
                ? "The hub creates an update with the plan below. No host changes until it is approved."
                : "No host has changed yet, so the change is only cancelled.",
        ]
        let breadcrumbs = update.breadcrumbs + [PageLink(update.name, path)]
        return BasicPage("Revert the update?", section: .fleet, breadcrumbs: breadcrumbs) {
            context.form.render(submit: "Revert update", style: .danger, cancel: path) {
                HTML.hidden("digest", plan.revision.digest)
                HTML.consequences(consequences)
                if needsUpdate { PlanView(plan).html }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (revert, plan) = try await prepare(context)
        guard context.form["digest"] == plan.revision.digest else {
            throw UserFacingError("the revert is no longer the one that was shown", hint: "review it again")
        }
        let notice =
            revert.needsUpdate(plan)
            ? "The previous spec is restored. Its update appears here in a moment, and needs your approval."
            : "The change is cancelled."
        return Submission([.display(revert.cluster)]) { _ in
            try await revert.apply(with: context.client)
            return .redirect(ConsolePath.cluster(revert.cluster) + "/updates", notice: notice)
        }
    }

    private static func prepare(_ context: PageContext) async throws -> (RevertRequest, ClusterPlan) {
        let revert = try await RevertRequest(
            of: context.parameter("name"), in: context.parameter("project"), context.client, planning: context.planning)
        return (revert, try await revert.plan())
    }
}
