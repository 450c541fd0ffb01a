import CorbelAPI
import HTML
import WebUI

/// The teams of the tenant.
enum TeamPages {
    private static let tab = SettingsTab.teams

    static let routes: [Route] = [
        .page(tab.path, list), .form(tab.path + "/new", page: creationForm, submit: create),
        .form(tab.path + "/:name/edit", page: editForm, submit: save),
        .form(tab.path + "/:name/delete", page: confirmDeletion, submit: delete),
    ]

    private static func list(_ context: PageContext) async throws -> any Page {
        let namespace = context.tenant.systemNamespace
        let columns: [TableColumn<Team>] = [
            TableColumn("Name", sortedBy: \.name) { HTML.link(tab.path(to: $0.name, "edit"), $0.name) },
            TableColumn("Members") { abridged($0.members) },
            TableColumn("Provider's groups") { abridged($0.providerGroups) },
        ]
        let table = try await context.listing(Team.self, in: namespace).table(
            context.query, search: "Search teams", text: { ([$0.name] + $0.members).joined(separator: " ") },
            empty: .emptyState("No teams", "Create one to grant roles to several users at once.", icon: .users),
            columns: columns)
        var page = await context.settingsPage("The members of a team have its roles.") { table }
        if await context.may("create", Team.self, in: namespace) {
            page.actions = .creationButton("Create team", in: tab.path)
        }
        return page
    }

    private static func abridged(_ names: [String]) -> HTML {
        if names.isEmpty { return .dash }
        return HTML([.tags(Array(names.prefix(8))), .detail(names.count > 8 ? "and \(names.count - 8) more" : "")])
    }

    private static func fields(of team: Team, _ form: FormState) -> HTML {
        HTML([
            form.textArea(
                "members", "Members", value: team.members.joined(separator: "\n"),
                hint: "One per line: `ada` for a user, `oidc:ada@example.com` for a user of single sign-on.",
                path: "spec.members"),
            form.textArea(
                "groups", "Groups of the identity provider", value: team.providerGroups.joined(separator: "\n"),
                rows: 3, hint: "One per line. Their members belong to the team.", path: "spec.providerGroups"),
        ])
    }

    private static func fill(_ team: inout Team, from form: FormState) {
        team.members = form.distinctLines("members")
        team.providerGroups = form.distinctLines("groups")
    }

    private static func creationForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        return form.page("Create team", below: [tab.link]) {
            form.text("name", "Name", hint: "It cannot be changed.", path: "metadata.name", isRequired: true)
            fields(of: Team(name: ""), form)
        }
    }

    private static func create(_ context: PageContext) async throws -> Submission {
        var team = Team(namespace: context.tenant.systemNamespace, name: try context.form.required("name"))
        fill(&team, from: context.form)
        let notice = "The team \(team.name) is created. Grant it a role next."
        return Submission([.create(team)], then: .redirect(tab.path(to: team.name, "edit"), notice: notice))
    }

    private static func editForm(_ context: PageContext) async throws -> any Page {
        let (team, form) = (try await context.readAccount(Team.self), context.form)
        let roles = try await RolePages.card(of: .group, team.name, context)
        var page = BasicPage(team.name, section: .settings, breadcrumbs: [tab.link]) {
            form.render(submit: "Save", cancel: tab.path, editing: team) {
                HTML.card("Team") { fields(of: team, form) }
            }
            roles
        }
        if await context.may("delete", Team.self, in: team.namespace) {
            page.actions = .button("Delete", link: tab.path(to: team.name, "delete"), style: .danger, icon: .trash)
        }
        return page
    }

    private static func save(_ context: PageContext) async throws -> Submission {
        let team = try await context.readAccount(Team.self)
        let write = try context.form.edit(team) { fill(&$0, from: context.form) }
        return Submission([write], then: .redirect(tab.path, notice: "The team \(team.name) is saved."))
    }

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let team = try await context.readAccount(Team.self)
        let consequences = [
            "Its members lose the team's roles. The users themselves stay.",
            "Roles that name `\(team.name)` stay, and would apply to a new team of that name.",
        ]
        return RemovalPage(
            title: "Delete the team \(team.name)", section: .settings, back: tab.path(to: team.name, "edit"),
            consequences: consequences, form: context.form)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let team = try await context.readAccount(Team.self)
        return Submission([.delete(team.key)], then: .redirect(tab.path, notice: "The team \(team.name) is deleted."))
    }
}
