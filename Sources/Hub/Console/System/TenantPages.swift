import APIMachinery
import APIServer
import Accounts
import CorbelAPI
import HTML
import WebUI

/// The tenants, with their limits and their usage.
enum TenantPages {
    private static let path = Section.tenants.path

    static let routes: [Route] = [
        .page(path, list), .form(path + "/new", page: creationForm, submit: create),
        .form(path + "/:name/edit", page: editForm, submit: save),
        .form(path + "/:name/administrator", page: administratorForm, submit: addAdministrator),
        .form(path + "/:name/delete", page: confirmDeletion, submit: delete),
    ]

    private static func link(_ name: String, _ action: String) -> String {
        ConsolePath.of(["system", "tenants", name, action])
    }

    private static func read(_ context: PageContext) async throws -> Tenant {
        try await context.requireSystemAdministrator()
        return try await context.read(Tenant.self, name: context.parameter("name"))
    }

    private static func list(_ context: PageContext) async throws -> any Page {
        try await context.requireSystemAdministrator()
        let tenants = try await context.listing(Tenant.self, in: nil)
        var columns: [TableColumn<Tenant>] = [TableColumn("Name", sortedBy: \.name) { name(of: $0) }]
        for limit in Tenant.Limit.allCases {
            columns.append(TableColumn(limit.title, sortedBy: { $0[usage: limit] }) { usage(limit, of: $0) })
        }
        columns.append(TableColumn("Created") { HTML.moment($0.creationTimestamp, now: context.now) })
        let subtitle = "A tenant has its own projects, users and hosts, and sees nothing of the others."
        var page = BasicPage("Tenants", section: .tenants, subtitle: subtitle) {
            tenants.table(context.query, search: "Search tenants", text: \.name, empty: HTML(), columns: columns)
        }
        page.actions = .creationButton("Create tenant", in: path)
        return page
    }

    private static func name(of tenant: Tenant) -> HTML {
        if tenant.isDeleting { return HTML.row { HTML([HTML(text: tenant.name), .badge("Deleting", .progress)]) } }
        return HTML([.link(link(tenant.name, "edit"), tenant.name), .detail(tenant.displayName ?? "")])
    }

    private static func usage(_ limit: Tenant.Limit, of tenant: Tenant) -> HTML {
        let used = tenant[usage: limit]
        guard let allowed = tenant[limit: limit] else { return HTML(text: String(used)) }
        return used < allowed ? HTML(text: "\(used) of \(allowed)") : .badge("\(used) of \(allowed)", .warning)
    }

    // MARK: Creating and editing

    private static func limitFields(of tenant: Tenant, _ form: FormState) -> HTML {
        let limits = Tenant.Limit.allCases.map { limit in
            form.text(
                limit.rawValue, limit.title, value: tenant[limit: limit].map { String($0) } ?? "", kind: .number,
                hint: tenant.uid.isEmpty ? "" : "\(tenant[usage: limit]) in use",
                placeholder: limit == .uploads ? "\(Tenant.defaultUploadLimit)" : "No limit",
                path: "spec.limits.\(limit.rawValue)")
        }
        return HTML.card("Limits", subtitle: "Lowering a limit deletes nothing.") { HTML.fieldRow { HTML(limits) } }
    }

    private static func displayNameField(of tenant: Tenant, _ form: FormState) -> HTML {
        form.text("displayName", "Display name", value: tenant.displayName ?? "", path: "spec.displayName")
    }

    private static func fill(_ tenant: inout Tenant, from form: FormState) throws {
        tenant.displayName = form.nonEmpty("displayName")
        for limit in Tenant.Limit.allCases {
            let value = try form.integer(limit.rawValue)
            if value != tenant[limit: limit] { tenant[limit: limit] = value }
        }
    }

    private static func creationForm(_ context: PageContext) async throws -> any Page {
        try await context.requireSystemAdministrator()
        let (form, blank) = (context.form, Tenant(name: ""))
        let hint = "Users enter it when they sign in. It cannot be changed."
        let name = form.text("name", "Name", hint: hint, path: "metadata.name", isRequired: true)
        return BasicPage("Create tenant", section: .tenants) {
            form.render(submit: "Create tenant", cancel: path) {
                HTML.card("Tenant") { HTML([name, displayNameField(of: blank, form)]) }
                HTML.card("First administrator") { administratorFields(form) }
                limitFields(of: blank, form)
            }
        }
    }

    private static func create(_ context: PageContext) async throws -> Submission {
        var tenant = Tenant(name: try context.form.required("name"))
        try fill(&tenant, from: context.form)
        guard tenant[limit: .users] != 0 else { throw FormError("The administrator is a user.", field: "users") }
        return try submission([.create(tenant)], withAdministratorOf: tenant.tenantName, context)
    }

    private static func editForm(_ context: PageContext) async throws -> any Page {
        let (tenant, form) = (try await read(context), context.form)
        var page = BasicPage(tenant.name, section: .tenants) {
            form.render(submit: "Save", cancel: path, editing: tenant) {
                HTML.card("Tenant") { displayNameField(of: tenant, form) }
                limitFields(of: tenant, form)
            }
        }
        let delete = HTML.button("Delete", link: link(tenant.name, "delete"), style: .danger, icon: .trash)
        page.actions = HTML([
            .button("Add administrator", link: link(tenant.name, "administrator"), icon: .user),
            tenant.tenantName == .default ? HTML() : delete,
        ])
        return page
    }

    private static func save(_ context: PageContext) async throws -> Submission {
        let tenant = try await read(context)
        let write = try context.form.edit(tenant) { try fill(&$0, from: context.form) }
        return Submission([write], then: .redirect(path, notice: "The tenant \(tenant.name) is saved."))
    }

    // MARK: Administrators

    private static func administratorFields(_ form: FormState) -> HTML {
        HTML([form.text("user", "User name", value: "admin", isRequired: true), form.newPasswordFields()])
    }

    private static func administratorForm(_ context: PageContext) async throws -> any Page {
        let (tenant, form) = (try await read(context), context.form)
        let subtitle = "If the user exists, this enables it, replaces its password and revokes its API keys."
        let parent = PageLink(tenant.name, link(tenant.name, "edit"))
        return form.page("Add administrator", section: .tenants, below: [parent], subtitle: subtitle) {
            administratorFields(form)
        }
    }

    private static func addAdministrator(_ context: PageContext) async throws -> Submission {
        try submission([], withAdministratorOf: try await read(context).tenantName, context)
    }

    /// Checks the administrator's fields before anything is written, so that no tenant is left without one.
    private static func submission(
        _ writes: [Write], withAdministratorOf tenant: TenantName, _ context: PageContext
    ) throws -> Submission {
        let name = try context.form.required("user")
        if let problem = NameSyntax.subdomainProblem(name) { throw FormError(problem, field: "user") }
        // The API would take this for a change of one's own password, and count it as a wrong attempt.
        guard tenant.userName(name) != context.user.name else {
            throw FormError("This is you. Name another user.", field: "user")
        }
        let password = try context.form.newPassword()
        var user = User(namespace: tenant.systemNamespace, name: name)
        user.isDisabled = false
        let grant = RoleGrant(role: RoleGrant.tenantAdministrator, to: .user, name, in: tenant.systemNamespace)
        // The tenant's controller may not have created the namespace yet.
        let account: [Write] = [.apply(Namespace(name: tenant.systemNamespace)), .apply(user), .apply(grant.binding)]
        return Submission(writes + account) { _ in
            try await context.accounts(of: tenant).setPassword(password, of: name)
            return .redirect(path, notice: "\(name) can sign in to the tenant \(tenant).")
        }
    }

    // MARK: Deleting

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let tenant = try await read(context)
        let (clusters, hosts) = (tenant[usage: .clusters], tenant[usage: .hosts])
        let blocker =
            "The tenant has clusters (\(clusters)) or hosts (\(hosts)). Delete its clusters, then its hosts."
            + " Their data is lost."
        let consequences = [
            "Its projects (\(tenant[usage: .projects])) are deleted, with their profiles, packs, images and Secrets.",
            "Its users (\(tenant[usage: .users])), teams and API keys are deleted, and all its sessions end.",
            "Its records stay in the audit log, where only system administrators find them.",
        ]
        return RemovalPage(
            title: "Delete the tenant \(tenant.name)", section: .tenants, back: link(tenant.name, "edit"),
            consequences: consequences, form: context.form, typedName: tenant.name,
            blocker: clusters + hosts > 0 ? blocker : nil)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let tenant = try await read(context)
        try context.form.requireConfirmation(of: tenant.name)
        return Submission([.delete(tenant.key)], then: .redirect(path, notice: "\(tenant.name) is being deleted."))
    }
}

extension Tenant.Limit {
    fileprivate var title: String {
        self == .storageGiB ? "Storage (GiB)" : rawValue.prefix(1).uppercased() + rawValue.dropFirst()
    }
}
