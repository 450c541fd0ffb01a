import Accounts
import CorbelAPI
import HTML
import WebUI

/// The local users of the tenant.
enum UserPages {
    private static let tab = SettingsTab.users

    static let routes: [Route] = [
        .page(tab.path, list), .form(tab.path + "/new", page: creationForm, submit: create),
        .form(tab.path + "/:name/edit", page: editForm, submit: save),
        .form(tab.path + "/:name/password", page: passwordForm, submit: setPassword),
        .action(tab.path + "/:name/unlock", unlock),
        .form(tab.path + "/:name/delete", page: confirmDeletion, submit: delete),
    ]

    private static func list(_ context: PageContext) async throws -> any Page {
        let (namespace, now) = (context.tenant.systemNamespace, context.now)
        let users = try await context.listing(User.self, in: namespace)
        let columns: [TableColumn<User>] = [
            TableColumn("Name", sortedBy: \.name) { name(of: $0) },
            TableColumn("Status") { status(of: $0, at: now).badge },
            TableColumn("Second factor") { HTML.value($0.hasSecondFactor ? "Yes" : nil) },
            TableColumn(
                "Last sign-in", sortedBy: { $0.lastSignIn?.microseconds ?? 0 },
                cell: {
                    HTML.moment($0.lastSignIn, now: now)
                }),
            TableColumn("Created") { HTML.moment($0.creationTimestamp, now: now) },
        ]
        let table = users.table(
            context.query, search: "Search users", text: { "\($0.name) \($0.displayName)" },
            empty: .emptyState("No users", "Create one, or set up single sign-on.", icon: .users), columns: columns)
        let subtitle = "These users sign in with a password. Those of single sign-on need no entry here."
        var page = await context.settingsPage(subtitle) { table }
        if await context.may("create", User.self, in: namespace) {
            page.actions = .creationButton("Create user", in: tab.path)
        }
        return page
    }

    private static func name(of user: User) -> HTML {
        HTML([.link(tab.path(to: user.name, "edit"), user.name), .detail(user.displayName)])
    }

    private static func status(of user: User, at now: Timestamp) -> DisplayStatus {
        if user.isDisabled { return DisplayStatus(.neutral, "Disabled") }
        if let end = user.lockedUntil, user.isLocked(at: now) {
            return DisplayStatus(.attention, "Locked", detail: "Too many wrong passwords. The lock ends at \(end).")
        }
        return user.passwordChanged == nil ? DisplayStatus(.warning, "No password") : DisplayStatus(.success, "Active")
    }

    // MARK: Creating and editing

    private static func creationForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let hint = "Lower-case letters, digits, hyphens and dots. It cannot be changed."
        return form.page("Create user", below: [tab.link]) {
            form.text("name", "User name", hint: hint, path: "metadata.name", isRequired: true)
            form.text("displayName", "Full name", path: "spec.displayName")
            form.newPasswordFields()
        }
    }

    private static func create(_ context: PageContext) async throws -> Submission {
        let (name, password) = (try context.form.required("name"), try context.form.newPassword())
        var user = User(namespace: context.tenant.systemNamespace, name: name)
        user.displayName = context.form["displayName"]
        return Submission([.create(user)]) { _ in
            do {
                try await context.accounts(of: context.tenant).setPassword(password, of: name)
            } catch let error as StatusError {
                // The user exists now, so this form could not be submitted again.
                let notice = "\(name) was created without a password: \(error.message)."
                return .redirect(tab.path(to: name, "password"), notice: notice)
            }
            return .redirect(tab.path(to: name, "edit"), notice: "\(name) can sign in. Grant a role next.")
        }
    }

    private static func editForm(_ context: PageContext) async throws -> any Page {
        let (user, form) = (try await context.readAccount(User.self), context.form)
        let isOwn = user.name == context.ownName
        let hint = "Ends the user's sessions, and suspends the API keys."
        let fields = HTML([
            form.text("displayName", "Full name", value: user.displayName, path: "spec.displayName"),
            isOwn ? HTML() : form.checkbox("disabled", "Disabled", isOn: user.isDisabled, hint: hint),
        ])
        let teams = try await teams(of: user, context)
        let roles = try await RolePages.card(of: .user, user.name, teams: teams, context)
        var page = BasicPage(user.name, section: .settings, breadcrumbs: [tab.link]) {
            form.render(submit: "Save", cancel: tab.path, editing: user) { HTML.card("User") { fields } }
            roles
        }
        page.status = status(of: user, at: context.now)
        if await context.may("update", User.self, in: user.namespace) { page.actions = buttons(of: user, context) }
        return page
    }

    private static func teams(of user: User, _ context: PageContext) async throws -> [String] {
        try await context.list(Team.self, in: user.namespace).filter { $0.members.contains(user.name) }.map(\.name)
    }

    @HTMLBuilder private static func buttons(of user: User, _ context: PageContext) -> HTML {
        if user.isLocked(at: context.now) {
            HTML.button("Unlock", post: tab.path(to: user.name, "unlock"), icon: .lock)
        }
        if user.name == context.ownName {
            HTML.button("Change password", link: AccountPages.passwordPath, icon: .key)
        } else {
            HTML.button("Set password", link: tab.path(to: user.name, "password"), icon: .key)
            if user.hasSecondFactor {
                HTML.button("Remove second factor", link: tab.path(to: user.name, "second-factor"))
            }
            HTML.button("Delete", link: tab.path(to: user.name, "delete"), style: .danger, icon: .trash)
        }
    }

    private static func save(_ context: PageContext) async throws -> Submission {
        let (user, form) = (try await context.readAccount(User.self), context.form)
        let write = try form.edit(user) {
            $0.displayName = form["displayName"]
            $0.isDisabled = form.isChecked("disabled")
        }
        return Submission([write], then: .redirect(tab.path, notice: "The user \(user.name) is saved."))
    }

    // MARK: Passwords

    private static func passwordForm(_ context: PageContext) async throws -> any Page {
        let (user, form) = (try await context.readAccount(User.self), context.form)
        let parent = PageLink(user.name, tab.path(to: user.name, "edit"))
        let subtitle = "This ends the user's sessions, revokes the API keys and lifts a lock."
        return form.page("Set password", below: [tab.link, parent], subtitle: subtitle, showsYAML: false) {
            form.newPasswordFields()
        }
    }

    private static func setPassword(_ context: PageContext) async throws -> Submission {
        let (name, password) = (context.parameter("name"), try context.form.newPassword())
        return Submission([]) { _ in
            try await context.accounts(of: context.tenant).setPassword(password, of: name)
            return .redirect(tab.path(to: name, "edit"), notice: "The password of \(name) is set.")
        }
    }

    private static func unlock(_ context: PageContext) async throws -> Outcome {
        let name = context.parameter("name")
        try await context.accounts(of: context.tenant).unlock(name)
        return .redirect(tab.path(to: name, "edit"), notice: "\(name) is unlocked.")
    }

    // MARK: Deleting

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        let user = try await context.readAccount(User.self)
        let consequences = [
            "The user's sessions end, and the API keys stop working.",
            "Roles and teams that name `\(user.name)` stay, and would apply to a new user of that name.",
            "To refuse the user only for some time, disable the user instead.",
        ]
        return RemovalPage(
            title: "Delete the user \(user.name)", section: .settings, back: tab.path(to: user.name, "edit"),
            consequences: consequences, form: context.form)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let user = try await context.readAccount(User.self)
        return Submission([.delete(user.key)], then: .redirect(tab.path, notice: "The user \(user.name) is deleted."))
    }
}
