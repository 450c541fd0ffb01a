import Accounts
import CorbelAPI
import HTML
import ResourceClient
import WebUI

/// The OpenID Connect provider of the tenant.
enum SingleSignOnPages {
    private static let tab = SettingsTab.singleSignOn

    static let routes: [Route] = [
        .form(tab.path, page: form, submit: save), .form(tab.path + "/delete", page: confirmDeletion, submit: delete),
    ]

    private static func find(_ context: PageContext) async throws -> IdentityProvider? {
        try await context.client.find(IdentityProvider(of: context.tenant).key).map { IdentityProvider($0) }
    }

    private static func form(_ context: PageContext) async throws -> any Page {
        let (stored, form) = (try await find(context), context.form)
        var provider = stored ?? IdentityProvider(of: context.tenant)
        if stored == nil {
            let path = IdentityProvider.callbackPath(of: context.tenant)
            provider.redirectURL = try await context.services.endpoint().url + path
        }
        let cards = HTML([
            HTML.card("Provider") { clientFields(of: provider, form) },
            HTML.card("Claims") { claimFields(of: provider, form) },
        ])
        let subtitle = "Users of an OpenID Connect provider can sign in. They have no role until you grant one."
        var page = await context.settingsPage(subtitle) {
            form.render(submit: stored == nil ? "Turn on" : "Save", editing: stored) { cards }
        }
        if stored != nil { page.actions = .button("Turn off", link: tab.path + "/delete", style: .danger) }
        return page
    }

    private static func clientFields(of provider: IdentityProvider, _ form: FormState) -> HTML {
        let secretHint = provider.secretName == nil ? "A public client has none." : "Leave it empty to keep it."
        return HTML([
            form.text(
                "issuer", "Issuer URL", value: provider.issuerURL, kind: .url, hint: "Exactly as in its ID tokens.",
                path: "spec.issuerURL", isRequired: true),
            form.text("client", "Client ID", value: provider.clientID, path: "spec.clientID", isRequired: true),
            form.text("secret", "Client secret", kind: .password, hint: secretHint, autocomplete: "new-password"),
            provider.secretName == nil ? HTML() : form.checkbox("public", "The client has no secret"),
            form.text(
                "redirect", "Redirect URL", value: provider.redirectURL, kind: .url,
                hint: "Register it with the provider. It must have the name under which users open the console.",
                path: "spec.redirectURL", isRequired: true),
            form.caBundleField(provider.caBundle),
        ])
    }

    private static func claimFields(of provider: IdentityProvider, _ form: FormState) -> HTML {
        let required = provider.requiredClaims.map { "\($0.key)=\($0.value)" }.sorted().joined(separator: "\n")
        return HTML([
            form.text(
                "usernameClaim", "User name claim", value: provider.usernameClaim,
                hint: "Choose one that users cannot change.", path: "spec.usernameClaim", isRequired: true),
            form.text(
                "groupsClaim", "Groups claim", value: provider.groupsClaim, hint: "Teams can include these groups.",
                path: "spec.groupsClaim"),
            form.text(
                "scopes", "Scopes besides openid", value: provider.extraScopes.joined(separator: " "),
                placeholder: "email groups", path: "spec.extraScopes"),
            form.textArea(
                "required", "Required claims", value: required, rows: 2, hint: "`claim=value`, one per line.",
                path: "spec.requiredClaims"),
        ])
    }

    private static func save(_ context: PageContext) async throws -> Submission {
        let form = context.form
        let stored = try await find(context)
        var provider = stored ?? IdentityProvider(of: context.tenant)
        try fill(&provider, from: form)
        var writes: [Write] = [try stored.map { try form.edit($0) { $0 = provider } } ?? .create(provider)]
        if let name = provider.secretName, let secret = form.nonEmpty("secret") {
            let entries = [IdentityProvider.secretEntry: secret]
            writes.append(.apply(Secret(namespace: provider.namespace, name: name, entries: entries)))
        }
        let notice = "Single sign-on is saved. Try it in a private window."
        return Submission(writes, then: .redirect(tab.path, notice: notice))
    }

    private static func fill(_ provider: inout IdentityProvider, from form: FormState) throws {
        provider.issuerURL = form["issuer"]
        provider.clientID = form["client"]
        provider.redirectURL = form["redirect"]
        provider.caBundle = form.nonEmpty("caBundle")
        provider.usernameClaim = form["usernameClaim"]
        provider.groupsClaim = form["groupsClaim"]
        provider.extraScopes = form.words("scopes")
        try provider.requireClaims(form.distinctLines("required"))
        if form.isChecked("public") { provider.secretName = nil }
        guard !form["secret"].isEmpty else { return }
        guard !form.isChecked("public") else {
            throw FormError("Leave the secret empty, or clear this.", field: "public")
        }
        provider.secretName = provider.secretName ?? IdentityProvider.defaultSecretName
    }

    private static func confirmDeletion(_ context: PageContext) async throws -> any Page {
        guard let provider = try await find(context) else { throw StatusError.noSuchPage }
        var consequences = [
            "The users of \(provider.issuerURL) can no longer sign in, and their sessions end.",
            "Their roles and teams stay, and would apply to users of the same names at the next provider.",
        ]
        if context.ownName.hasPrefix(IdentityProvider.namePrefix) {
            consequences.append("You are one of them. Make sure that an administrator with a password exists.")
        }
        return RemovalPage(
            title: "Remove single sign-on", section: .settings, back: tab.path, consequences: consequences,
            form: context.form)
    }

    private static func delete(_ context: PageContext) async throws -> Submission {
        let key = IdentityProvider(of: context.tenant).key
        let secret = try await context.find(Secret.self, in: key.namespace, name: IdentityProvider.defaultSecretName)
        // The Secret is deleted first, because the user's session may end with the provider.
        let writes = [secret?.key, key].compactMap(\.self).map(Write.delete)
        return Submission(writes, then: .redirect(tab.path, notice: "Single sign-on is off."))
    }
}
