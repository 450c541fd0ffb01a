import CorbelAPI
import Effects
import HTML
import Planning
import WebUI

/// Creates a cluster: profiles, variables, hosts, network, and then the plan.
enum ClusterCreation {
    private static let title = "Create a cluster"

    static func path(in project: String, template: String? = nil) -> String {
        ConsolePath.newCluster + "?project=" + PercentEncoding.encode(project)
            + (template.map { "&template=" + PercentEncoding.encode($0) } ?? "")
    }

    static func page(_ context: PageContext) async throws -> any Page {
        let projects = await candidates(context)
        guard let project = projects.first, projects.count == 1 else { return projectChoice(projects) }
        guard try await context.list(ClusterProfile.self, in: project, limit: 1).isEmpty else {
            return try await flow(context).page(context)
        }
        let text = "A cluster is built from a profile: its operating system, Kubernetes and network. Create one first."
        return BasicPage(title, section: .fleet) {
            HTML.emptyState("This project has no profiles", text, icon: .layers) {
                HTML.button("Go to profiles", link: ConsolePath.profiles, style: .primary)
            }
        }
    }

    static func flow(_ context: PageContext) async throws -> EditFlow {
        let projects = await candidates(context)
        guard let project = projects.first, projects.count == 1 else { throw FormError("Choose a project first.") }
        var start = EdgeCluster(namespace: project, name: "")
        var steps: [any EditStep] = [NameStep(), VariableStep(), NewHostsStep(), NetworkStep()]
        if let name = context.query["template"] {
            let template = try await context.read(ClusterTemplate.self, in: project, name: name)
            start = template.draft(named: "")
            steps = [NameStep(usesTemplate: true), VariableStep(), TemplateSiteStep(template: template)]
        }
        return EditFlow(
            title: title, start: ClusterEdit(creating: start), steps: steps, action: "Create the cluster",
            consequences: [
                "Each host installs the profile's OS image, which may reboot it, and then joins the cluster.",
                "The cluster's name and address ranges cannot be changed later.",
            ], destination: (nil, "The cluster is being created."))
    }

    /// Returns the selected project or, if the user may not create a cluster there, all in which the user may.
    private static func candidates(_ context: PageContext) async -> [String] {
        let allowed = await context.projects(allowing: "create", EdgeCluster.self)
        return context.project.flatMap { allowed.contains($0) ? [$0] : nil } ?? allowed
    }

    private static func projectChoice(_ projects: [String]) -> any Page {
        let rows = projects.prefix(500).map { [HTML.link(path(in: $0), TenantName.shortName($0))] }
        let text = "Ask an administrator for the role `edit` in a project."
        return BasicPage(title, section: .fleet) {
            if rows.isEmpty {
                HTML.emptyState("You may not create clusters", text, icon: .lock)
            } else {
                HTML.card("Choose a project", subtitle: "A cluster uses the profiles and hosts of its project.") {
                    HTML.table(["Project"], rows)
                }
            }
        }
    }
}
