import CorbelAPI
import Effects
import HTML
import WebUI

/// Asks for a password or a token, or links to the identity provider. It looks the same for every tenant but `default`,
/// whether or not the tenant exists.
struct SignInPage: Page {
    let form: FormState
    let tenant: TenantName
    /// The page to open after signing in.
    let destination: String
    /// The user who is already signed in, if any.
    let user: String?
    /// Whether the hub has no administrator yet.
    let needsSetup: Bool
    /// The name of the identity provider of `default`, if there is one.
    let provider: String?
    /// Why the last attempt failed.
    let error: String?
    /// The key of the second factor that the user has to add; empty if there is none to add.
    let newKey: String

    let section: Section? = nil
    let isStandalone = true

    var title: String { tenant == .default ? "Sign in" : "Sign in to \(tenant)" }

    var content: HTML {
        if let user { HTML.paragraph("You are signed in as `\(user)`. To switch users, sign in as another one.") }
        if let error { HTML.notice(error, .danger) }
        if needsSetup {
            HTML.paragraph("This hub has no administrator yet.")
            HTML.button("Set up the administrator", link: ConsolePath.setup, style: .primary)
        }
        if let providerLabel { HTML.button(providerLabel, link: providerPath) }
        passwordForm
        HTML.disclosure("Sign in to another tenant") { tenantForm }
        HTML.disclosure("Sign in with a token", isOpen: form.isChecked("token")) { tokenForm }
    }

    private var providerLabel: String? {
        tenant == .default ? provider.map { "Sign in with \($0)" } : "Sign in with single sign-on"
    }

    private var providerPath: String {
        ConsolePath.provider + "?" + FormEncoding.encode([("tenant", tenant.rawValue), ("to", destination)])
    }

    private var passwordForm: HTML {
        form.render(
            submit: "Sign in", style: needsSetup ? .normal : .primary, action: ConsolePath.signIn, showsYAML: false
        ) {
            HTML.hidden("to", destination)
            HTML.hidden("tenant", tenant.rawValue)
            if !newKey.isEmpty {
                HTML.hidden("key", newKey)
                HTML.paragraph(
                    "You need a second factor. Enter this key in an authenticator app, as a time-based key (TOTP). "
                        + "Then sign in again with the code that the app shows.")
                HTML.codeBlock(newKey)
            }
            form.text("user", "User", isRequired: true, autocomplete: "username")
            form.text("password", "Password", kind: .password, isRequired: true, autocomplete: "current-password")
            form.text(
                "code", "One-time code", hint: newKey.isEmpty ? "Only if you have a second factor." : "From the app.",
                autocomplete: "one-time-code")
        }
    }

    private var tenantForm: HTML {
        HTML("form", .class("form"), Attribute("action", ConsolePath.signIn)) {
            HTML.hidden("to", destination)
            FormState().text("tenant", "Tenant", placeholder: TenantName.default.rawValue)
            HTML.row { HTML("button", .class(ButtonStyle.normal.rawValue)) { "Continue" } }
        }
    }

    private var tokenForm: HTML {
        let hint = "An API key, or what `corbel token` prints on the hub's machine."
        return HTML("form", .class("form"), Attribute("method", "post"), Attribute("action", ConsolePath.signIn)) {
            HTML.hidden("to", destination)
            form.text("token", "Token", kind: .password, hint: hint, isRequired: true)
            HTML.row { HTML("button", .class(ButtonStyle.normal.rawValue)) { "Use the token" } }
        }
    }
}
