import Accounts
import CorbelAPI
import HTML
import WebUI

/// Adds and removes the user's own second factor, and removes that of another user.
enum SecondFactorPages {
    static let path = ConsolePath.account + "/second-factor"

    static let routes: [Route] = [
        .form(path, page: ownForm, submit: changeOwn),
        .form(SettingsTab.users.path + "/:name/second-factor", page: confirmRemoval, submit: remove),
    ]

    private static func ownForm(_ context: PageContext) async throws -> any Page {
        let form = context.form
        let proposed = try await context.accounts(of: context.tenant).proposeSecondFactor(of: context.ownName)
        // After a mistake, the app has the first key already.
        let key = proposed.map { form["key"].isEmpty ? $0 : form["key"] }
        let title = key == nil ? "Remove second factor" : "Add second factor"
        let subtitle =
            key == nil
            ? "You have a second factor. Without it, your password is enough to sign in."
            : "Signing in will also need a one-time code. This ends your other sessions. Your API keys stay."
        return form.page(title, below: [SettingsTab.account.link], subtitle: subtitle, showsYAML: false) {
            if let key {
                HTML.hidden("key", key)
                HTML.paragraph("Enter this key in an authenticator app, as a time-based key (TOTP):")
                HTML.codeBlock(key)
            }
            form.text("code", "One-time code", isRequired: true, autocomplete: "one-time-code")
            form.text("current", "Password", kind: .password, isRequired: true, autocomplete: "current-password")
        }
    }

    private static func changeOwn(_ context: PageContext) async throws -> Submission {
        let (key, code, current) = (context.form["key"], context.form["code"], context.form.verbatim("current"))
        return Submission([]) { _ in
            let accounts = context.accounts(of: context.tenant)
            if key.isEmpty {
                try await accounts.removeSecondFactor(of: context.ownName, code: code, current: current)
            } else {
                try await accounts.addSecondFactor(of: context.ownName, key: key, code: code, current: current)
            }
            return .redirect(ConsolePath.account, notice: "Your second factor is \(key.isEmpty ? "removed" : "added").")
        }
    }

    private static func confirmRemoval(_ context: PageContext) async throws -> any Page {
        let name = try await context.readAccount(User.self).name
        return RemovalPage(
            title: "Remove the second factor of \(name)", section: .settings,
            back: SettingsTab.users.path(to: name, "edit"),
            consequences: ["The user's sessions end.", "The password is then enough to sign in."], form: context.form)
    }

    private static func remove(_ context: PageContext) async throws -> Submission {
        let name = context.parameter("name")
        return Submission([]) { _ in
            try await context.accounts(of: context.tenant).removeSecondFactor(of: name)
            return .redirect(SettingsTab.users.path(to: name, "edit"), notice: "\(name) has no second factor now.")
        }
    }
}
