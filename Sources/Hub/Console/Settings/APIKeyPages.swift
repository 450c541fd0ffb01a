import Accounts
import CorbelAPI
import HTML
import WebUI
import YAML

/// API keys: those of all users for administrators, and creating and revoking one for everybody.
enum APIKeyPages {
    private static let tab = SettingsTab.apiKeys

    static let routes: [Route] = [
        .page(tab.path, list), .form(tab.path + "/new", page: creationForm, submit: create),
        .form(tab.path + "/:name/revoke", page: confirmRevocation, submit: revoke),
    ]

    static let empty = HTML.emptyState("No API keys", "Create one for `corbel`, `kubectl` or a pipeline.", icon: .key)

    private static let validities = [7, 30, 90, 365].map { Choice(String($0), "\($0) days") }

    /// Returns the list from which the user has come.
    private static func parent(_ context: PageContext) async -> PageLink {
        await context.may("list", APIKey.self, in: context.tenant.systemNamespace) ? tab.link : SettingsTab.account.link
    }

    private static func list(_ context: PageContext) async throws -> any Page {
        let namespace = context.tenant.systemNamespace
        let user = TableColumn<APIKey>("User", sortedBy: \.user) { HTML(text: $0.user) }
        let isRevocable = await context.may("delete", APIKey.self, in: namespace)
        let table = try await context.listing(APIKey.self, in: namespace).table(
            context.query, search: "Search API keys", text: { "\($0.name) \($0.user) \($0.purpose)" }, empty: empty,
            columns: [user] + columns(now: context.now, isRevocable: isRevocable))
        var page = await context.settingsPage("An API key can do everything that its user can.") { table }
        page.actions = .creationButton("Create API key", in: tab.path)
        return page
    }

    static func columns(now: Timestamp, isRevocable: Bool) -> [TableColumn<APIKey>] {
        [
            TableColumn("Purpose") { HTML([HTML(text: $0.purpose), .detail($0.name)]) },
            TableColumn("Last used") { HTML.moment($0.lastUsed, now: now) },
            TableColumn("Expires") { expiry(of: $0, now: now) },
            TableColumn("", isTrailing: true) {
                isRevocable ? HTML.button("Revoke", link: tab.path(to: $0.name, "revoke"), style: .small) : HTML()
            },
        ]
    }

    private static func expiry(of key: APIKey, now: Timestamp) -> HTML {
        guard let end = key.expires, end > now else { return .badge("Expired", .neutral) }
        return HTML(text: String(end.rfc3339.prefix(10)))
    }

    // MARK: Creating

    private static func creationForm(_ context: PageContext) async throws -> any Page {
        let (form, parent) = (context.form, await parent(context))
        let choosesUser = await context.may("create", APIKey.self, in: context.tenant.systemNamespace)
        let hint = "For a pipeline, create a user of its own with only the roles that it needs."
        return form.page("Create API key", below: [parent], showsYAML: false) {
            form.text("purpose", "Purpose", placeholder: "Deployments from CI", isRequired: true)
            if choosesUser { form.text("user", "User", value: context.ownName, hint: hint, isRequired: true) }
            form.select("validity", "Valid for", validities, value: "90")
        }
    }

    private static func create(_ context: PageContext) async throws -> Submission {
        let (purpose, user) = (try context.form.required("purpose"), context.form.nonEmpty("user"))
        guard let days = try context.form.integer("validity"), (1...365).contains(days) else {
            throw FormError("Choose from 1 to 365 days.", field: "validity")
        }
        let endpoint = try await context.services.endpoint()
        let project = context.project ?? context.projects.first ?? context.tenant.namespace(ofProject: "default")
        return Submission([]) { _ in
            let key = try await context.accounts(of: context.tenant).createAPIKey(
                for: user == context.ownName ? nil : user, purpose: purpose, validity: .seconds(days * 86_400))
            let kubeconfig = key.kubeconfig(
                server: endpoint.url, caBundle: endpoint.ca, user: user ?? context.ownName, namespace: project)
            return .page(page(showing: key, kubeconfig: kubeconfig.yamlText, parent: await parent(context)))
        }
    }

    private static func page(showing key: IssuedToken, kubeconfig: String, parent: PageLink) -> BasicPage {
        let usage = "Save it as a file that only you can read, and set `KUBECONFIG` to its path."
        let warning = "The hub cannot show it again. It expires on \(key.expires.dateAndTime)."
        return BasicPage("Your new API key", section: .settings, breadcrumbs: [parent]) {
            HTML.notice(warning, .attention, title: "Copy it now")
            HTML.card("API key") { HTML.codeBlock(key.token) }
            HTML.card("Kubeconfig", subtitle: usage) { HTML.codeBlock(kubeconfig) }
            HTML.row { HTML.button("Done", link: parent.path, style: .primary) }
        }
    }

    // MARK: Revoking

    private static func confirmRevocation(_ context: PageContext) async throws -> any Page {
        let name = context.parameter("name")
        var key = try await context.find(APIKey.self, in: context.tenant.systemNamespace, name: name)
        if key == nil { key = try await context.accounts(of: context.tenant).apiKeys().first { $0.name == name } }
        guard let key else { throw StatusError.notFound(APIKey.definition.groupResource, name) }
        let consequences = [
            "Whatever uses the key \"\(key.purpose)\" of `\(key.user)` is refused from now on. This cannot be undone.",
            key.lastUsed.map { "It was last used at \($0)." } ?? "It has never been used.",
        ]
        return RemovalPage(
            title: "Revoke the API key", section: .settings, back: await parent(context).path,
            consequences: consequences, form: context.form)
    }

    private static func revoke(_ context: PageContext) async throws -> Submission {
        Submission([]) { _ in
            try await context.accounts(of: context.tenant).revokeAPIKey(context.parameter("name"))
            return .redirect(await parent(context).path, notice: "The API key is revoked.")
        }
    }
}
