import CorbelAPI
import Digests
import HTML
import Planning
import WebUI

/// Starts a FleetRollout in two steps: the first shows the pending updates, and the second approves exactly those.
enum RolloutForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let projects = await context.projects(allowing: "create", FleetRollout.self)
        let choices = Choice.projects(projects)
        let clusters = HTML([
            form.select("project", "Project", choices, value: context.project ?? "", path: "metadata.namespace"),
            form.text("name", "Name", path: "metadata.name", isRequired: true),
            form.text("selector", "Clusters", hint: "A label selector, such as `region=north`. If empty, all."),
        ])
        // `submit` has reported any error already.
        let pending = try? await selection(context).pendingUpdates()
        return BasicPage("New rollout", section: .rollouts) {
            form.render(submit: pending == nil ? "Review" : "Start rollout", cancel: RolloutPages.path) {
                if let pending {
                    HTML.card("Changes to approve") { HTML.bullets(pending.preview) }
                    HTML.hidden("reviewed", digest(of: pending.names, form))
                }
                HTML.card("Rollout") { clusters }
                HTML.card("Pace") { pace(form) }
            }
        }
    }

    private static func pace(_ form: FormState) -> HTML {
        let defaults = FleetRollout(name: "")
        return HTML([
            form.text(
                "waves", "Waves", value: defaults.waveSizes, hint: "How many clusters are updated after each wave.",
                path: "spec.waves"),
            form.text("soak", "Soak time", value: defaults.soak.goNotation, path: "spec.soak"),
            form.text("failures", "Tolerated failures", value: "0", kind: .number, path: "spec.maxFailures"),
            form.text("concurrent", "Clusters at a time", value: "100", kind: .number, path: "spec.maxConcurrent"),
            form.checkbox("manual", "Wait for approval between waves"),
            form.checkbox("downtime", "Approve downtime too"),
        ])
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let form = context.form
        var rollout = FleetRollout(namespace: try form.required("project"), name: try form.required("name"))
        rollout.namedUpdates = try await selection(context).pendingUpdates().names
        rollout.waveSizes = form["waves"]
        // The API server validates the text.
        rollout.json[path: FleetRollout.fields.soak.path] = .string(form["soak"])
        rollout.maxFailures = try form.integer("failures") ?? 0
        if let limit = try form.integer("concurrent") { rollout.maxConcurrent = limit }
        rollout.approvedWaves = form.isChecked("manual") ? 1 : nil
        rollout.allowsDowntime = form.isChecked("downtime")
        guard !form["reviewed"].isEmpty else { return .again }
        guard form["reviewed"] == digest(of: rollout.namedUpdates, form) else {
            throw FormError("The updates are no longer those that were shown. Review them again.")
        }
        return Submission([.create(rollout)], then: .redirect(RolloutPages.link(rollout)))
    }

    private static func selection(_ context: PageContext) throws -> FleetSelection {
        FleetSelection(
            client: context.client, namespace: try context.form.required("project"), names: [],
            selector: context.form["selector"])
    }

    private static func digest(of updates: [String], _ form: FormState) -> String {
        SHA256Digest.hexadecimal(of: Array("\(form["project"]) \(updates.joined(separator: " "))".utf8))
    }
}
