import CorbelAPI
import HTML
import WebUI

/// The projects of the user's tenant.
enum ProjectPages {
    private static let tab = SettingsTab.projects

    static let routes: [Route] = [
        .page(tab.path, list), .form(tab.path + "/new", page: creationForm, submit: create),
        .form(tab.path + "/:name/delete", page: confirmDeletion, submit: delete),
    ]

    private static func list(_ context: PageContext) async throws -> any Page {
        let clusters = counts(try await context.clusters().map(\.namespace))
        let hosts = counts(try await context.hosts().map(\.namespace))
        let manages = await context.may("create", Namespace.self)
        let columns: [TableColumn<String>] = [
            TableColumn("Name", sortedBy: { $0 }, cell: { name(of: $0) }),
            TableColumn("Clusters", sortedBy: { clusters[$0] ?? 0 }, cell: { HTML(text: String(clusters[$0] ?? 0)) }),
            TableColumn("Hosts", sortedBy: { hosts[$0] ?? 0 }, cell: { HTML(text: String(hosts[$0] ?? 0)) }),
            TableColumn("", isTrailing: true) { manages ? deleteButton($0) : HTML() },
        ]
        let next = manages ? "Create one to add hosts and clusters." : "Ask an administrator for a role in one."
        let table = Listing(items: context.projects).table(
            context.query, search: "Search projects", text: { $0 },
            empty: .emptyState("No projects", next, icon: .folder), columns: columns)
        var page = await context.settingsPage("A project has its own hosts, clusters, profiles and roles.") { table }
        if manages { page.actions = .creationButton("Create project", in: tab.path) }
        return page
    }

    private static func counts(_ namespaces: [String]) -> [String: Int] {
        namespaces.reduce(into: [:]) { $0[$1, default: 0] += 1 }
    }

    private static func name(of project: String) -> HTML {
        let name = TenantName.shortName(project)
        let fleet = PageQuery(path: ConsolePath.root, [("project", project)]).url
        return HTML([.link(fleet, name), .detail(name == project ? "" : "Namespace `\(project)`")])
    }

    private static func deleteButton(_ project: String) -> HTML {
        if Namespace.standardNames.contains(project) { return HTML() }
        return .button("Delete", link: tab.path(to: project, "delete"), style: .small)
    }

    private static func creationForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let hint = "Lower-case letters, digits and single hyphens. It cannot be changed."
        return form.page("Create project", below: [tab.link]) {
            form.text("name", "Name", hint: hint, path: "metadata.name", isRequired: true)
        }
    }

    private static func create(_ context: PageContext) async throws -> Submission {
        let name = try context.form.required("name")
        let namespace = context.tenant.namespace(ofProject: name)
        // A system administrator could otherwise create the project in another tenant by accident.
        guard !name.contains("--") else { throw FormError("The name must not contain `--`.", field: "name") }
        let outcome = Outcome.redirect(tab.path, notice: "The project \(name) is created.")
        return Submission([.create(Namespace(name: namespace))], then: outcome)
    }

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let project = try await context.read(Namespace.self, name: context.parameter("name")).name
        let clusters = try await context.clusters(in: project).count
        let hosts = try await context.hosts(in: project).count
        let consequences = [
            "Its hosts (\(hosts)) lose their access to the hub. Their disks are not erased.",
            "Its profiles, packs, images, registries, Secrets, registration tokens and roles are deleted.",
            "Only a backup of the whole hub can bring them back.",
        ]
        let name = TenantName.shortName(project)
        return RemovalPage(
            title: "Delete the project \(name)", section: .settings, back: tab.path, consequences: consequences,
            form: context.form, typedName: name,
            blocker: clusters > 0 ? "Delete its clusters (\(clusters)) first, and wait until they are gone." : nil)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let project = context.parameter("name")
        let name = TenantName.shortName(project)
        try context.form.requireConfirmation(of: name)
        let outcome = Outcome.redirect(tab.path, notice: "The project \(name) is being deleted.")
        return Submission([.delete(Namespace.key(name: project))], then: outcome)
    }
}
