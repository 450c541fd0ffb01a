import APIMachinery
import CorbelAPI
import HTML
import Planning
import WebUI

/// The first step of a new cluster: its name and labels, and its profiles.
struct NameStep: EditStep {
    static let providerField = "profiles.provider"
    private static let providers = [Choice("", "Registered hosts")] + ProviderType.allCases.map { Choice($0.rawValue) }
    private static let nameField = "profiles.name"
    private static let labelsField = "profiles.labels"
    private let profiles = ProfileStep()
    /// Whether a template has chosen the profiles and the kind of machines.
    private let usesTemplate: Bool

    init(usesTemplate: Bool = false) { self.usesTemplate = usesTemplate }

    var title: String { usesTemplate ? "Name" : profiles.title }
    var prefix: String { profiles.prefix }
    var paths: [String] { ["metadata"] + profiles.paths }

    func fields(for edit: ClusterEdit, _ context: PageContext) async throws -> HTML {
        let form = context.form
        let identity = HTML.card("Cluster") {
            form.text(
                Self.nameField, "Name", hint: "Lower-case letters, digits and hyphens.", placeholder: "shop-1",
                path: "metadata.name", isRequired: true)
            form.text(
                Self.labelsField, "Labels", hint: "For selecting clusters of a fleet. Separate them with commas.",
                placeholder: "region=north", path: "metadata.labels")
            if !usesTemplate {
                form.select(
                    Self.providerField, "Machines", Self.providers,
                    hint: "Use hosts that you have switched on, or have a provider create virtual machines.")
            }
        }
        if usesTemplate { return identity }
        let templates = try await context.list(ClusterTemplate.self, in: edit.cluster.namespace)
        return HTML([Self.card(of: templates), identity, try await profiles.fields(for: edit, context)])
    }

    private static func card(of templates: [ClusterTemplate]) -> HTML {
        guard !templates.isEmpty else { return HTML() }
        let rows = templates.map { template in
            let path = ClusterCreation.path(in: template.namespace, template: template.name)
            return [HTML.link(path, template.name), HTML(text: template.summary ?? "")]
        }
        return HTML.card("Start from a template", subtitle: "A template has the profiles, pools and policies.") {
            HTML.table(["Template", "Description"], rows)
        }
    }

    func apply(to edit: inout ClusterEdit, _ context: PageContext) async throws {
        let name = try context.form.required(Self.nameField)
        if let problem = Schema.name("").validate(.string(name), old: nil, at: "name").first {
            throw FormError("The name \(problem.detail).", field: Self.nameField)
        }
        guard try await context.find(EdgeCluster.self, in: edit.cluster.namespace, name: name) == nil else {
            throw FormError("The project already has a cluster \(name).", field: Self.nameField)
        }
        edit.cluster.name = name
        let labels = try LabelLines.labels(in: Self.labelsField, of: context.form)
        if !labels.isEmpty { edit.cluster.labels.merge(labels) { $1 } }
        if !usesTemplate { try await profiles.apply(to: &edit, context) }
    }
}
