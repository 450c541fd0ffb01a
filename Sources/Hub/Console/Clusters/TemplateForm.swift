import CorbelAPI
import HTML
import Planning
import WebUI

/// Saves a cluster as a template, as `corbel template create` does.
enum TemplateForm {
    static func page(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let cluster = try await context.read(EdgeCluster.self)
        let subtitle = "It gets the cluster's profiles, pools, policies and labels, but not its hosts or its endpoint."
        let variables = cluster.variables.keys.sorted().map { Choice($0) }
        return BasicPage("Save as template", section: .fleet, breadcrumbs: [PageLink(to: cluster)], subtitle: subtitle)
        {
            form.render(submit: "Save the template", cancel: ConsolePath.cluster(cluster, page: "settings")) {
                HTML.card {
                    form.text("name", "Name", path: "metadata.name", isRequired: true)
                    form.text("description", "Description", hint: "Which sites it is for.", path: "spec.description")
                    if !variables.isEmpty {
                        form.checkboxes(
                            "variables", "Variables that all sites share", variables,
                            hint: "Each new cluster sets the others.")
                    }
                }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let form = context.form
        let cluster = try await context.read(EdgeCluster.self)
        var template = ClusterTemplate(name: try form.required("name"), like: cluster)
        template.summary = form.nonEmpty("description")
        for name in form.all("variables") { template.clusterSpec["variables", name] = cluster.variables[name] }
        let notice = "The template \(template.name) is saved. Choose it when you create a cluster."
        return Submission([.create(template)], then: .redirect(ConsolePath.cluster(cluster), notice: notice))
    }
}
