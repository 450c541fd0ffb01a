import CorbelAPI
import HTML
import Planning
import Reports
import Revisions
import WebUI

/// The plan of a change to a cluster, or why the change is refused.
struct EditReview {
    private let edit: ClusterEdit
    private var plan: ClusterPlan?
    private var refusals: [UserFacingError] = []
    /// The fields that the API server has rejected in the dry run.
    private(set) var fieldProblems: [FormError.Problem] = []

    init(of edit: ClusterEdit, _ context: PageContext) async throws {
        self.edit = edit
        guard edit.hasChanges else { return }
        do {
            let draft = try await PlanDraft(
                edit: edit, client: context.client, planning: context.planning, images: context.images,
                now: context.now)
            plan = draft.report.clusters.first
            refusals = draft.report.failed.map(\.failureBelowPlan)
        } catch let error as UserFacingError {
            refusals = [error]
        } catch let error as StatusError {
            refusals = [UserFacingError(error.message)]
            guard error.reason == .invalid else { return }
            fieldProblems = FormError(causesOf: error).problems
        }
    }

    /// Whether there is a change, and nothing refuses it.
    var isAccepted: Bool { plan != nil && refusals.isEmpty }

    /// Whether the API server has rejected one of these fields.
    func concerns(_ paths: [String]) -> Bool { fieldProblems.contains { paths.contains(where: $0.concerns) } }

    var html: HTML {
        guard edit.hasChanges else { return .notice("Nothing would change. Go back to make a change.") }
        let machines: [HTML] = (plan?.providerActions ?? []).map { HTML.notice($0) }
        return HTML(refusals.map(Self.notice) + machines + [plan.map(details) ?? HTML()])
    }

    private static func notice(of refusal: UserFacingError) -> HTML {
        let problems = refusal.lines.dropFirst().map { String($0.drop(while: \.isWhitespace)) }
        return HTML.notice(refusal.lines.first ?? refusal.message, .danger, title: "The change is refused") {
            if !problems.isEmpty { HTML.bullets(problems) }
            HTML.detail(refusal.hint)
        }
    }

    private func details(of plan: ClusterPlan) -> HTML {
        let view = PlanView(plan)
        guard let original = edit.original else { return view.html }
        // Otherwise, the rest of the plan is that of a pending update, which this change neither causes nor approves.
        let isOwn = plan.plan.hasChanges && plan.revision.name != original.latestRevision
        var planned = original
        for key in ["profiles", "variables", "pools"] {
            planned.spec[key] = edit.cluster.spec[key]
        }
        var parts = isOwn ? [] : view.findings.map(PlanView.notice)
        if isOwn, !original.runsDesiredRevision {
            parts.append(.notice("An earlier change has not been rolled out yet. This plan includes it.", .attention))
        }
        if original.pools != edit.cluster.pools { parts.append(members(in: plan)) }
        if planned.editableText != edit.cluster.editableText || !isOwn && original.pools == edit.cluster.pools {
            parts.append(changes(from: original, needsUpdate: isOwn))
        }
        return HTML(parts + (isOwn ? [view.html] : []))
    }

    private func changes(from original: EdgeCluster, needsUpdate: Bool) -> HTML {
        let diff = DiffView(
            from: original.editableText, to: edit.cluster.editableText, oldTitle: "Current", newTitle: "Pending")
        var subtitle = needsUpdate ? "What the plan below does not list takes effect at once." : "It needs no update."
        if original.spec["certificates"] != edit.cluster.spec["certificates"] {
            subtitle += " A renewal of certificates restarts the API server of each control-plane host in turn."
        }
        return .card("Changes", subtitle: subtitle) { diff.html }
    }

    private func members(in plan: ClusterPlan) -> HTML {
        let rows = plan.membership.map { change -> [HTML] in
            let badge: HTML = change.joins ? .badge("Joins", .progress) : .badge("Leaves", .warning)
            return [HTML(text: change.host), badge, HTML(text: change.pool)]
        }
        let unchanged = "No host joins or leaves now."
        return HTML.card("Members") {
            rows.isEmpty ? HTML.paragraph(unchanged) : HTML.table(["Host", "Change", "Pool"], rows)
        }
    }
}
