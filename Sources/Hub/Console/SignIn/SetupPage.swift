import CorbelAPI
import HTML
import WebUI

/// Sets the password of the first administrator, with a one-time code.
struct SetupPage: Page {
    let form: FormState

    let title = "Set up the administrator"
    let section: Section? = nil
    let isStandalone = true

    private static let introduction =
        "Choose the password of `\(User.administratorName)`, who may do everything on this hub. "
        + "This also replaces a lost password."
    private static let codeHint =
        "`corbel serve` prints it. For a new one, run `corbel hub setup-code --data-dir DIR` on the hub's machine."

    var content: HTML {
        HTML.paragraph(Self.introduction)
        form.render(submit: "Set the password", cancel: ConsolePath.signIn, showsYAML: false) {
            form.text("code", "One-time code", hint: Self.codeHint, isRequired: true, autocomplete: "one-time-code")
            userName
            form.newPasswordFields("Password")
        }
    }

    /// Tells password managers whose password it is.
    private var userName: HTML {
        HTML(
            "input", Attribute("hidden"), Attribute("autocomplete", "username"),
            Attribute("value", User.administratorName))
    }
}
