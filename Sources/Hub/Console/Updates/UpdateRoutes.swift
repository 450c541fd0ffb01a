import APIServer
import CorbelAPI
import HTML
import Reports
import WebUI

/// The page of an update, and the decisions about it.
enum UpdateRoutes {
    private static let pattern = "/updates/:project/:name"

    static let all: [Route] = [
        .form(pattern, page: { UpdatePage(try await UpdateReview($0), form: $0.form, now: $0.now) }, submit: approve),
        .action(pattern + "/pause") { try await perform(.pause, $0) },
        .action(pattern + "/resume") { try await perform(.resume, $0) },
        .page(pattern + "/abort", abortPage),
        .action(pattern + "/abort") { try await perform(.abort, $0) },
        .form(pattern + "/revert", page: RevertForm.page, submit: RevertForm.submit),
    ]

    private static func approve(_ context: PageContext) async throws -> Submission {
        let patch: @Sendable (ClusterUpdate) throws -> JSONValue? = {
            try ApprovalForm(update: $0).patch(context.form, by: context.user.name, now: context.now)
        }
        let update = try await context.read(ClusterUpdate.self)
        var preview = ClusterUpdate(namespace: update.namespace, name: update.name)
        preview.json["spec"] = try patch(update)?["spec"]
        return Submission([.display(preview)]) { _ in
            // The plan is compared again with the very revision of the object that is patched.
            try await context.amend(ClusterUpdate.self, in: update.namespace, name: update.name, patch)
            return .redirect(ConsolePath.update(update), notice: "The change is approved.")
        }
    }

    private static func perform(_ action: RolloutAction, _ context: PageContext) async throws -> Outcome {
        let (namespace, name) = (context.parameter("project"), context.parameter("name"))
        let update = try await context.amend(ClusterUpdate.self, in: namespace, name: name) { update in
            try requireUnfinished(update)
            return action.patch(update)
        }
        return .redirect(ConsolePath.update(update), notice: action.effect(on: update))
    }

    private static func requireUnfinished(_ update: ClusterUpdate) throws {
        guard update.isFinal else { return }
        throw UserFacingError("the update is \(update.phase.rawValue) and can no longer be changed")
    }

    private static func abortPage(_ context: PageContext) async throws -> any Page {
        let update = try await context.read(ClusterUpdate.self)
        try requireUnfinished(update)
        let (path, label) = (ConsolePath.update(update), RolloutAction.abort.label(for: update))
        var consequences = [RolloutAction.abort.effect(on: update)]
        if update.updatedHosts > 0 { consequences.append("\(update.completion), and they keep the new revision.") }
        consequences += [
            "The update cannot be resumed afterwards.",
            "The cluster's spec still asks for the change, so the cluster is out of sync until you revert the update "
                + "or make another change.",
        ]
        let breadcrumbs = update.breadcrumbs + [PageLink(update.title, path)]
        return BasicPage("\(label) the update?", section: .fleet, breadcrumbs: breadcrumbs) {
            context.form.render(submit: "\(label) update", style: .danger, cancel: path, showsYAML: false) {
                HTML.consequences(consequences)
            }
        }
    }
}
