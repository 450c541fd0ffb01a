import Accounts
import ClusterControllers
import CorbelAPI
import HTML
import WebUI

/// The external registries of packs: of all tenants in the system console, and of the user's own under Settings.
struct RegistryPages: Sendable {
    /// `.registries` or `.settings`.
    let section: Section

    private var path: String { section.isSystem ? section.path : SettingsTab.registries.path }
    private var breadcrumbs: [PageLink] { section.isSystem ? [] : [SettingsTab.registries.link] }

    var routes: [Route] {
        [
            .page(path, list), .form(path + "/new", page: creationForm, submit: create),
            .form(path + "/:project/:name", page: editForm, submit: save),
            .action(path + "/:project/:name/sync", sync),
            .form(path + "/:project/:name/delete", page: confirmDeletion, submit: delete),
        ]
    }

    private func link(_ registry: PackRegistry) -> String {
        path + ConsolePath.of([registry.namespace, registry.name])
    }

    private func projectName(_ namespace: String) -> String {
        section.isSystem ? namespace : TenantName.shortName(namespace)
    }

    private func read(_ context: PageContext) async throws -> PackRegistry {
        if section.isSystem { try await context.requireSystemAdministrator() }
        return try await context.read(PackRegistry.self)
    }

    /// Returns the projects in which the user can add a registry here.
    private func projects(_ context: PageContext) async throws -> [String] {
        guard section.isSystem else { return await context.projects(allowing: "create", PackRegistry.self) }
        try await context.requireSystemAdministrator()
        return try await context.listing(Namespace.self, in: nil).items.map(\.name).filter(TenantName.isProject)
    }

    // MARK: The list

    private func list(_ context: PageContext) async throws -> any Page {
        let writable = Set(try await projects(context))
        var registries = try await context.listing(PackRegistry.self, in: section.isSystem ? nil : context.project)
        if !section.isSystem { registries.items.removeAll { TenantName(ofProject: $0.namespace) != context.tenant } }
        let empty = HTML.emptyState(
            "No registries", "Add a Helm repository or an OCI registry to use its charts and packs in profiles.",
            icon: .pack)
        let table = registries.table(
            context.query, search: "Search registries", text: { "\($0.namespace) \($0.name) \($0.url)" }, empty: empty,
            columns: columns(writable, now: context.now))
        let subtitle = "The hub reads each catalogue every hour, and imports a pack when a cluster first needs it."
        var page = BasicPage("Registries", section: section, subtitle: subtitle) { table }
        if !section.isSystem { page = await context.settingsPage(subtitle) { table } }
        if !writable.isEmpty { page.actions = .creationButton("Add registry", in: path) }
        page.isLive = true
        return page
    }

    private func columns(_ writable: Set<String>, now: Timestamp) -> [TableColumn<PackRegistry>] {
        [
            TableColumn("Name", sortedBy: \.name) { HTML([HTML(text: $0.name), .detail($0.url)]) },
            TableColumn("Project", sortedBy: \.namespace) { HTML(text: projectName($0.namespace)) },
            TableColumn("Status") { status(of: $0) },
            TableColumn("Last sync") { HTML.moment($0.lastSyncTime, now: now) },
            TableColumn("Packs", isTrailing: true) { HTML(text: String($0.packCount)) },
            TableColumn("", isTrailing: true) { writable.contains($0.namespace) ? buttons(of: $0) : HTML() },
        ]
    }

    private func status(of registry: PackRegistry) -> HTML {
        guard let ready = registry.condition(.ready), registry.observedGeneration == registry.generation else {
            return .badge("Syncing", .progress)
        }
        if ready.status == .isTrue { return .badge("Synced", .success) }
        return HTML([.badge("Failed", .danger), .detail(ready.message)])
    }

    private func buttons(of registry: PackRegistry) -> HTML {
        HTML.row {
            HTML.button("Sync now", post: link(registry) + "/sync", style: .small)
            HTML.button("Edit", link: link(registry), style: .small)
        }
    }

    private func sync(_ context: PageContext) async throws -> Outcome {
        let registry = try await read(context)
        _ = try await syncRequest(of: registry, at: context.now).perform(with: context.client)
        return .redirect(path, notice: "The hub reads the catalogue of \(registry.name) in a few seconds.")
    }

    private func syncRequest(of registry: PackRegistry, at now: Timestamp) -> Write {
        let annotations = JSONValue([Annotation.syncRequested: now.rfc3339Micro])
        return .patch(registry.key, ["metadata": ["annotations": annotations]])
    }

    // MARK: Adding and editing

    private func creationForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let choices = try await projects(context).map { Choice($0, projectName($0)) }
        let identity = HTML([
            form.select("project", "Project", choices, value: context.project ?? "", path: "metadata.namespace"),
            form.text("name", "Name", path: "metadata.name", isRequired: true),
        ])
        return BasicPage("Add registry", section: section, breadcrumbs: breadcrumbs) {
            form.render(submit: "Add registry", cancel: path) { fields(of: PackRegistry(name: ""), identity, form) }
        }
    }

    private func editForm(_ context: PageContext) async throws -> any Page {
        let (registry, form) = (try await read(context), context.form)
        let subtitle = "Project \(projectName(registry.namespace))"
        var page = BasicPage(registry.name, section: section, breadcrumbs: breadcrumbs, subtitle: subtitle) {
            form.render(submit: "Save", cancel: path, editing: registry) { fields(of: registry, HTML(), form) }
        }
        page.actions = .button("Delete", link: link(registry) + "/delete", style: .danger, icon: .trash)
        return page
    }

    private func fields(of registry: PackRegistry, _ identity: HTML, _ form: FormState) -> HTML {
        let location = HTML([
            identity,
            form.text(
                "url", "URL", value: registry.url, hint: "`https://` for a Helm repository, `oci://` for a registry.",
                path: "spec.url", isRequired: true),
            form.textArea(
                "repositories", "Charts and packs", value: registry.repositories.joined(separator: "\n"), rows: 3,
                hint: "What the catalogue lists, one per line. If empty, a Helm repository lists all.",
                path: "spec.repositories"),
        ])
        let credentials = HTML([
            form.text("username", "User name"),
            form.text("password", "Password or token", kind: .password, autocomplete: "new-password"),
            registry.secretName == nil ? HTML() : form.checkbox("anonymous", "Connect without credentials"),
        ])
        let stored = registry.secretName.map { "Leave them empty to keep those in the Secret `\($0)`." }
        let connection = HTML([
            form.text("proxy", "HTTP proxy", value: registry.proxy ?? "", path: "spec.proxy"),
            form.caBundleField(registry.caBundle),
        ])
        return HTML([
            HTML.card("Registry") { location },
            HTML.card("Credentials", subtitle: stored ?? "Only for a private registry.") { credentials },
            HTML.card("Connection") { connection },
        ])
    }

    private func create(_ context: PageContext) async throws -> Submission {
        let form = context.form
        var registry = PackRegistry(namespace: try form.required("project"), name: try form.required("name"))
        let secret = try fill(&registry, from: form)
        return submission(.create(registry), secret, of: registry, at: context.now)
    }

    private func save(_ context: PageContext) async throws -> Submission {
        let registry = try await read(context)
        var secret: Secret?
        let write = try context.form.edit(registry) { secret = try fill(&$0, from: context.form) }
        return submission(write, secret, of: registry, at: context.now)
    }

    /// - Returns: The Secret with new credentials; `nil` if there are none.
    private func fill(_ registry: inout PackRegistry, from form: FormState) throws -> Secret? {
        registry.url = form["url"]
        registry.repositories = form.words("repositories")
        registry.proxy = form.nonEmpty("proxy")
        registry.caBundle = form.nonEmpty("caBundle")
        if form.isChecked("anonymous") { registry.secretName = nil }
        guard !(form["username"] + form["password"]).isEmpty else { return nil }
        guard !form.isChecked("anonymous") else {
            throw FormError("Leave the user name and the password empty, or clear this.", field: "anonymous")
        }
        let entries = ["username": try form.required("username"), "password": try form.required("password")]
        let name = registry.secretName ?? "registry-\(registry.name)"
        registry.secretName = name
        return Secret(namespace: registry.namespace, name: name, entries: entries)
    }

    /// The registry is written first, so that no Secret changes for one that is refused. Its first sync may therefore
    /// lack the credentials, and is repeated.
    private func submission(
        _ write: Write, _ secret: Secret?, of registry: PackRegistry, at now: Timestamp
    ) -> Submission {
        let further: [Write] = secret.map { [.apply($0), syncRequest(of: registry, at: now)] } ?? []
        return Submission([write] + further, then: .redirect(path, notice: "The registry \(registry.name) is saved."))
    }

    // MARK: Deleting

    private func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let registry = try await read(context)
        var consequences = [
            "Its charts and packs (\(registry.packCount)) leave the catalogue.",
            "Packs that the hub has imported stay. A profile that needs another one from here cannot be resolved.",
        ]
        if let secret = registry.secretName { consequences.append("The Secret `\(secret)` stays.") }
        return RemovalPage(
            title: "Delete the registry \(registry.name)", section: section, back: link(registry),
            consequences: consequences, form: context.form)
    }

    private func delete(_ context: PageContext) async throws -> Submission {
        let registry = try await read(context)
        return Submission([.delete(registry.key)], then: .redirect(path, notice: "\(registry.name) is deleted."))
    }
}
