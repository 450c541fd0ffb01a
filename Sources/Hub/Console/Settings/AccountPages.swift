import APIServer
import Accounts
import CorbelAPI
import HTML
import WebUI

/// The user's own password, API keys and sessions.
enum AccountPages {
    static let passwordPath = ConsolePath.account + "/password"

    static let routes: [Route] =
        [
            .page(ConsolePath.account, show), .form(passwordPath, page: passwordForm, submit: changePassword),
        ] + SecondFactorPages.routes

    private static func show(_ context: PageContext) async throws -> any Page {
        let accounts = context.accounts(of: context.tenant)
        let keys = try await context.unlessForbidden(else: []) { try await accounts.apiKeys() }
        let sessions = try await context.unlessForbidden(else: []) { try await accounts.sessions() }
        // Users of single sign-on, of certificates and of `corbel token` have neither a password nor API keys.
        let isLocal = !keys.isEmpty || sessions.contains { !$0.userUID.isEmpty }
        let keyTable = HTML.table(
            keys, empty: APIKeyPages.empty, columns: APIKeyPages.columns(now: context.now, isRevocable: true))
        let sessionTable = HTML.table(
            sessions, empty: SessionPages.empty, columns: SessionPages.columns(context, from: .account, mayEnd: true))
        let create = HTML.button("Create API key", link: SettingsTab.apiKeys.path(to: "new"), style: .small)
        let factor = isLocal ? try? await secondFactor(context) : nil
        var page = await context.settingsPage("Your password, your API keys and your sessions.") {
            HTML.card("You") { facts(context, secondFactor: factor) }
            if isLocal { HTML.card("API keys", actions: create) { keyTable } }
            HTML.card("Sessions") { sessionTable }
        }
        if isLocal {
            page.actions = HTML([
                .button("Change password", link: passwordPath, icon: .key),
                .button("Second factor", link: SecondFactorPages.path, icon: .lock),
            ])
        }
        return page
    }

    /// Users may be unable to read their own User, but the hub proposes a key only to those who have none.
    private static func secondFactor(_ context: PageContext) async throws -> String {
        try await context.accounts(of: context.tenant).proposeSecondFactor(of: context.ownName) == nil ? "On" : "Off"
    }

    private static func facts(_ context: PageContext, secondFactor: String?) -> HTML {
        let teams = context.user.groups.filter { $0 != UserInfo.authenticatedGroup }
        return HTML.facts {
            HTML.fact("User", context.ownName)
            HTML.fact("Tenant", context.tenant.rawValue)
            HTML.fact("Teams") { teams.isEmpty ? HTML.dash : HTML.tags(teams.map(TenantName.shortName(ofUser:))) }
            if let secondFactor { HTML.fact("Second factor", secondFactor) }
        }
    }

    private static func passwordForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let subtitle = "This ends your other sessions. Your API keys stay."
        return form.page("Change password", below: [SettingsTab.account.link], subtitle: subtitle, showsYAML: false) {
            form.text(
                "current", "Current password", kind: .password, isRequired: true, autocomplete: "current-password")
            form.newPasswordFields()
        }
    }

    private static func changePassword(_ context: PageContext) async throws -> Submission {
        let (password, current) = (try context.form.newPassword(), context.form.verbatim("current"))
        return Submission([]) { _ in
            try await context.accounts(of: context.tenant).setPassword(password, of: context.ownName, current: current)
            return .redirect(ConsolePath.account, notice: "Your password is changed.")
        }
    }
}
