import CorbelAPI
import HTML
import WebUI

/// The way to the first cluster: hosts, a profile, and then the cluster.
struct FirstSteps: Sendable {
    private struct Step {
        var title: String
        var text: String
        var button: PageLink
        var isDone: Bool
        var isAllowed: Bool
    }

    private let steps: [Step]

    /// - Parameter hosts: The hosts of the selected project, or of all if none is selected.
    init(hosts: [HostRow], _ context: PageContext) async throws {
        var hasProfile = false
        for project in context.selectedProjects where !hasProfile {
            hasProfile = try await !context.list(ClusterProfile.self, in: project, limit: 1).isEmpty
        }
        steps = [
            Step(
                title: "Add hosts", text: "Boot each machine from the installer. It registers with a token.",
                button: PageLink("Add hosts", ConsolePath.registration),
                isDone: hosts.contains { $0.state != .unapproved && $0.state != .revoked },
                isAllowed: await context.mayCreate(RegistrationToken.self)),
            Step(
                title: "Choose a profile",
                text: "A profile says what a cluster runs: the operating system, Kubernetes and add-ons."
                    + (hasProfile ? "" : " On the hub's machine, `corbel init` adds a first profile and an installer."),
                button: PageLink("Open profiles", ConsolePath.profiles), isDone: hasProfile,
                isAllowed: await context.mayCreate(ClusterProfile.self)),
            Step(
                title: "Create a cluster", text: "Pick the profile and the hosts, and review the plan.",
                button: PageLink("Create cluster", ConsolePath.newCluster), isDone: false,
                isAllowed: await context.mayCreate(EdgeCluster.self)),
        ]
    }

    var card: HTML {
        let current = steps.firstIndex { !$0.isDone }
        let items = steps.enumerated().map { index, step in Self.item(step, isCurrent: index == current) }
        return HTML.card("Get started", subtitle: "There are no clusters yet. Three steps lead to the first.") {
            HTML.steps { HTML(items) }
            if !steps.contains(where: \.isAllowed) {
                HTML.notice("Your role does not allow these steps. Ask an administrator of the project.")
            }
        }
    }

    private static func item(_ step: Step, isCurrent: Bool) -> HTML {
        let state: StepState = step.isDone ? .done : isCurrent ? .current : .upcoming
        let button = HTML.button(step.button.title, link: step.button.path, style: isCurrent ? .primary : .normal)
        return HTML.step(step.title, state) {
            HTML.paragraph(step.text)
            if step.isAllowed { HTML.row { button } }
        }
    }
}
