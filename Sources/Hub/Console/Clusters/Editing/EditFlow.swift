import CorbelAPI
import HTML
import Planning
import WebUI

/// Creates or changes a cluster in steps. The last one shows the plan, and only that one applies anything.
///
/// The hub keeps no state between steps. Each page carries what was typed on the others as hidden fields of a form
/// that is posted, so nothing of it is in a URL, and going back loses nothing.
struct EditFlow: Sendable {
    /// The value of a step's own button, such as "Search", after which the same step is shown again.
    static let stayButton = "stay"
    private static let backButton = "back"
    private static let stepField = "_step"
    /// Present only below a plan that refuses nothing.
    private static let acceptedField = "_accepted"

    /// How far the submitted fields lead.
    private struct Position {
        /// An index of `steps`, or their count for the plan.
        var step: Int
        /// The result of the steps before `step`.
        var edit: ClusterEdit
        var problems: [FormError.Problem] = []
    }

    let title: String
    let start: ClusterEdit
    var steps: [any EditStep] = []
    /// The label of the button below the plan.
    let action: String
    var isDestructive = false
    /// What the change means for the site, beyond what the plan lists.
    var consequences: [String] = []
    /// The tab of the cluster that follows the change, and what it then says.
    let destination: (tab: String?, notice: String)

    static func route(
        _ pattern: String, _ flow: @escaping @Sendable (EdgeCluster, PageContext) async throws -> EditFlow
    ) -> Route {
        .form(pattern) { context in
            try await flow(context.read(EdgeCluster.self), context).page(context)
        } submit: { context in
            try await flow(context.read(EdgeCluster.self), context).submit(context)
        }
    }

    func submit(_ context: PageContext) async throws -> Submission {
        let form = context.form
        if let original = start.original { _ = try form.edit(original) { _ in } }
        guard form.wantsPreview || form.pressed.isEmpty && form.isChecked(Self.acceptedField) else { return .again }
        let position = try await advance(to: steps.count, context)
        guard position.problems.isEmpty else { return .again }
        let edit = position.edit
        return Submission(edit.objects.map { Write.display($0) }) { _ in
            try await edit.apply(with: context.client)
            return .redirect(path(of: edit.cluster), notice: destination.notice)
        }
    }

    func page(_ context: PageContext) async throws -> any Page {
        var position = try await advance(to: requestedStep(context.form), context)
        if position.step == steps.count {
            let review = try await EditReview(of: position.edit, context)
            guard let step = steps.firstIndex(where: { review.concerns($0.paths) }) else {
                return page(review, context.form)
            }
            position = try await advance(to: step, context)
            position.problems = review.fieldProblems
        }
        var context = context
        context.form.problems += position.problems
        let fields = try await steps[position.step].fields(for: position.edit, context)
        let submit = position.step == steps.count - 1 ? "Show the plan" : "Next"
        return page(position.step, context.form, submit: submit, style: .primary, fields)
    }

    private func requestedStep(_ form: FormState) -> Int {
        guard let shown = Int(form[Self.stepField]), (0...steps.count).contains(shown) else { return 0 }
        if form.pressed == Self.backButton { return max(shown - 1, 0) }
        return form.pressed.isEmpty && form.conflict == nil ? min(shown + 1, steps.count) : shown
    }

    /// Applies the steps before `target`, and stops at the first whose fields are not valid.
    private func advance(to target: Int, _ context: PageContext) async throws -> Position {
        var position = Position(step: 0, edit: start)
        for step in steps.prefix(target) {
            var edit = position.edit
            do {
                try await step.apply(to: &edit, context)
            } catch let error as FormError {
                position.problems = error.problems
                break
            }
            position = Position(step: position.step + 1, edit: edit)
        }
        return position
    }

    private func page(_ review: EditReview, _ form: FormState) -> any Page {
        guard review.isAccepted else {
            return page(steps.count, form, submit: "Check again", style: .normal, review.html)
        }
        let content = HTML([.consequences(consequences), review.html, .hidden(Self.acceptedField, "yes")])
        return page(steps.count, form, submit: action, style: isDestructive ? .danger : .primary, content)
    }

    private func page(_ step: Int, _ form: FormState, submit: String, style: ButtonStyle, _ content: HTML) -> any Page {
        let back = step > 0 ? form.button("Back", value: Self.backButton, icon: .back) : HTML()
        let cancel = start.original.map(path) ?? ConsolePath.root
        let (project, template) = (start.cluster.namespace, start.cluster.labels[ClusterTemplate.label])
        // The project of a new cluster must not follow a choice in another window.
        let action = start.original == nil ? ClusterCreation.path(in: project, template: template) : nil
        let markup = form.render(
            submit: submit, style: style, cancel: cancel, action: action, editing: start.original,
            showsYAML: step == steps.count, buttons: back
        ) { HTML([carriedFields(of: form, at: step), content]) }
        let breadcrumbs = start.original.map { [PageLink(to: $0)] } ?? []
        let subtitle = "Project " + TenantName.shortName(project) + (template.map { ", template \($0)" } ?? "")
        return BasicPage(title, section: .fleet, breadcrumbs: breadcrumbs, subtitle: subtitle) {
            if !steps.isEmpty { progress(at: step) }
            markup
        }
    }

    private func carriedFields(of form: FormState, at step: Int) -> HTML {
        let others = steps.indices.filter { $0 != step }.map { steps[$0].prefix }
        let carried = (form.fields?.pairs ?? []).filter { field in others.contains { field.name.hasPrefix($0) } }
        return HTML([HTML.hidden(Self.stepField, "\(step)")] + carried.map { HTML.hidden($0.name, $0.value) })
    }

    private func progress(at step: Int) -> HTML {
        let marks = (steps.map(\.title) + ["Plan"]).enumerated().map { index, title in
            HTML.step(title, index < step ? .done : index == step ? .current : .upcoming)
        }
        return HTML.steps(isInline: true) { HTML(marks) }
    }

    private func path(of cluster: EdgeCluster) -> String {
        destination.tab.map { ConsolePath.cluster(cluster, page: $0) } ?? ConsolePath.cluster(cluster)
    }
}
