import Accounts
import CorbelAPI
import HTML
import WebUI

/// The built-in roles, and who has which role where.
enum RolePages {
    private static let tab = SettingsTab.roles

    static let routes: [Route] = [
        .page(tab.path, list), .form(tab.path + "/new", page: grantForm, submit: grant),
        .form(tab.path + "/revoke", page: confirmRevocation, submit: revoke),
    ]

    private static let explanations = [
        "view": "Reads everything except Secrets, registration tokens and roles. Has read access to sites.",
        "edit": "Also changes clusters, profiles, hosts and Secrets, approves updates, and administers sites.",
        "admin": "Also grants roles, creates registration tokens, and opens shells on hosts.",
        RoleGrant.tenantAdministrator: "Also manages projects, users, teams and single sign-on. Reads the audit log.",
        "host-shell": "Opens recorded shells on hosts, where a cluster allows them. Grant it beside another role.",
    ]

    private static var roles: [Choice] { RoleGrant.builtInRoles.map { Choice($0, detail: explanations[$0] ?? "") } }

    /// Returns the grants that the user may see: those for the whole tenant, and those in one project or in all.
    private static func grants(in project: String?, _ context: PageContext) async throws -> Listing<RoleGrant> {
        let tenantWide = try await context.list(RoleBinding.self, in: context.tenant.systemNamespace)
        let others = try await context.unlessForbidden(else: Listing<RoleBinding>(items: [])) {
            try await context.listing(RoleBinding.self, in: project)
        }
        let own = others.items.filter { TenantName(ofProject: $0.namespace) == context.tenant }
        return Listing(items: RoleGrant.all(in: tenantWide + own), isTruncated: others.isTruncated)
    }

    /// Returns the namespaces in which the user may grant roles.
    private static func scopes(_ context: PageContext) async -> [String] {
        let system = context.tenant.systemNamespace
        let projects = await context.projects(allowing: "create", RoleBinding.self)
        return await context.may("create", RoleBinding.self, in: system) ? [system] + projects : projects
    }

    private static func scopeName(_ namespace: String) -> String {
        TenantName.isSystemNamespace(namespace) ? "All projects" : TenantName.shortName(namespace)
    }

    private static func list(_ context: PageContext) async throws -> any Page {
        let scopes = await scopes(context)
        let next = scopes.isEmpty ? "Only administrators see who has a role." : "Grant one to a user or a team."
        let table = try await grants(in: context.project, context).table(
            context.query, search: "Search roles", text: { "\($0.subjectName) \($0.role.name) \($0.namespace)" },
            empty: .emptyState("No roles to show", next, icon: .shield), columns: columns(revocableIn: Set(scopes)))
        let explained = HTML(roles.map { HTML.fact($0.value, $0.detail) })
        var page = await context.settingsPage("A role applies to one project, or to all projects of the tenant.") {
            table
            HTML.card("Built-in roles") { HTML.facts { explained } }
        }
        if !scopes.isEmpty { page.actions = .creationButton("Grant role", in: tab.path) }
        return page
    }

    /// Returns a card with the roles of a user or a team, including those of the user's teams.
    static func card(
        of kind: RoleSubject.Kind, _ name: String, teams: [String] = [], _ context: PageContext
    ) async throws -> HTML {
        let tenant = context.tenant
        let groups = teams.map { RoleSubject(.group, tenant.groupName($0)) }
        let subjects = [RoleSubject(kind, tenant.userName(name))] + groups
        let grants = try await grants(in: nil, context).items.filter { subjects.contains($0.subject) }
        let scopes = await scopes(context)
        let link = PageQuery(path: tab.path + "/new", [("kind", kind.rawValue), ("subject", name)]).url
        let button = scopes.isEmpty ? HTML() : HTML.button("Grant role", link: link, style: .small)
        let empty = HTML.emptyState("No roles", "Without a role, `\(name)` sees no project.", icon: .shield)
        let table = HTML.table(grants, query: context.query, empty: empty, columns: columns(revocableIn: Set(scopes)))
        return HTML.card("Roles", actions: button) { table }
    }

    private static func columns(revocableIn scopes: Set<String>) -> [TableColumn<RoleGrant>] {
        [
            TableColumn("Who", sortedBy: \.subjectName) { HTML([HTML(text: $0.subjectName), .detail(noun(of: $0))]) },
            TableColumn("Role", sortedBy: \.role.name) { HTML.code($0.role.name) },
            TableColumn("Project", sortedBy: \.namespace) { HTML(text: scopeName($0.namespace)) },
            TableColumn("", isTrailing: true) { scopes.contains($0.namespace) ? revokeButton($0) : HTML() },
        ]
    }

    private static func noun(of grant: RoleGrant) -> String {
        switch grant.subject.kind {
        case .user: "user"
        case .group: "team"
        case .serviceAccount: "service account"
        }
    }

    // MARK: Granting

    private static func grantForm(_ context: PageContext) async throws -> any Page {
        let (form, query) = (context.form, context.query)
        let scopes = await scopes(context).map { Choice($0, scopeName($0)) }
        let kinds = [Choice(RoleSubject.Kind.user.rawValue), Choice(RoleSubject.Kind.group.rawValue, "Team")]
        // The first choice would otherwise be the one that grants the most.
        let selected = context.project ?? scopes.first { TenantName.isProject($0.value) }?.value ?? ""
        let hint = "For a user of single sign-on, `oidc:` and the name at the provider."
        return form.page("Grant role", below: [tab.link]) {
            form.radios("kind", "Grant to", kinds, value: query["kind"] ?? kinds[0].value)
            form.text("subject", "Name", value: query["subject"] ?? "", hint: hint, isRequired: true)
            form.select("scope", "Project", scopes, value: selected)
            form.radios("role", "Role", roles, value: "view")
        }
    }

    private static func grant(_ context: PageContext) async throws -> Submission {
        let form = context.form
        let grant = RoleGrant(
            role: try form.required("role"), to: form["kind"] == RoleSubject.Kind.group.rawValue ? .group : .user,
            try form.required("subject"), in: try form.required("scope"))
        guard grant.isTenantWide || grant.role.name != RoleGrant.tenantAdministrator else {
            throw FormError("`\(grant.role.name)` can be granted only for all projects.", field: "scope")
        }
        let notice = "\(grant.subjectName) has the role \(grant.role.name)."
        return Submission([.apply(grant.binding)], then: .redirect(tab.path, notice: notice))
    }

    // MARK: Revoking

    private static func identifier(of grant: RoleGrant) -> String {
        [grant.role.kind, grant.role.name, grant.subject.kind.rawValue, grant.subject.name].joined(separator: "/")
    }

    private static func revokeButton(_ grant: RoleGrant) -> HTML {
        let link = PageQuery(
            path: tab.path + "/revoke", [("scope", grant.namespace), ("grant", identifier(of: grant))])
        return .button("Revoke", link: link.url, style: .small)
    }

    private static func readGrant(_ context: PageContext) async throws -> RoleGrant {
        guard let scope = context.query["scope"] else { throw StatusError.noSuchPage }
        let grants = RoleGrant.all(in: try await context.listing(RoleBinding.self, in: scope).items)
        guard let grant = grants.first(where: { identifier(of: $0) == context.query["grant"] }) else {
            throw StatusError(.notFound, "this role is no longer granted")
        }
        return grant
    }

    private static func confirmRevocation(_ context: PageContext) async throws -> any Page {
        let grant = try await readGrant(context)
        let place = grant.isTenantWide ? "all projects" : "the project `\(scopeName(grant.namespace))`"
        var consequences = [
            "The \(noun(of: grant)) `\(grant.subjectName)` loses `\(grant.role.name)` in \(place). Other roles stay.",
            "Kubeconfigs for sites that were issued with this role work until they expire.",
        ]
        if grant.subject.kind == .user, grant.subjectName == context.ownName {
            consequences.append("This is your own role. You may be unable to grant it again.")
        }
        return RemovalPage(
            title: "Revoke the role \(grant.role.name)", section: .settings, back: tab.path, consequences: consequences,
            form: context.form)
    }

    private static func revoke(_ context: PageContext) async throws -> Submission {
        let grant = try await readGrant(context)
        return Submission([]) { _ in
            try await grant.revoke(using: context.client, by: PageContext.fieldManager)
            return .redirect(tab.path, notice: "\(grant.subjectName) no longer has the role \(grant.role.name).")
        }
    }
}
