import Accounts
import CorbelAPI
import HTML
import WebUI

extension FormState {
    /// Returns the lines of a field that are not blank, each once.
    func distinctLines(_ name: String) -> [String] {
        let lines = verbatim(name).split(separator: "\n").map { line in
            String(line.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
        }
        return Set(lines).subtracting([""]).sorted()
    }

    /// Returns a page with one card of fields. Its title is also the label of its button.
    ///
    /// - Parameter parents: The breadcrumbs. "Cancel" leads to the last one.
    func page(
        _ title: String, section: Section = .settings, below parents: [PageLink], subtitle: String = "",
        showsYAML: Bool = true, @HTMLBuilder fields: () -> HTML
    ) -> BasicPage {
        let card = HTML.card(content: fields)
        return BasicPage(title, section: section, breadcrumbs: parents, subtitle: subtitle) {
            render(submit: title, cancel: parents.last?.path, showsYAML: showsYAML) { card }
        }
    }

    /// Creates the two fields that ``newPassword()`` reads.
    func newPasswordFields(_ label: String = "New password") -> HTML {
        let hint = "At least \(User.passwordLength.lowerBound) characters."
        return HTML([
            text("password", label, kind: .password, hint: hint, isRequired: true, autocomplete: "new-password"),
            text("repeated", "Repeat the password", kind: .password, isRequired: true, autocomplete: "new-password"),
        ])
    }

    /// - Throws: ``FormError`` if the password is not allowed, or was not repeated. "Show YAML" needs none.
    func newPassword() throws -> String {
        let password = verbatim("password")
        if wantsPreview { return password }
        if let problem = AccountAPI.problem(ofPassword: password) {
            throw FormError("The password \(problem.detail).", field: "password")
        }
        guard password == verbatim("repeated") else { throw FormError("The passwords differ.", field: "repeated") }
        return password
    }

    func caBundleField(_ value: String?) -> HTML {
        textArea(
            "caBundle", "CA bundle", value: value ?? "", rows: 4,
            hint: "The CAs to trust in place of the system's, as PEM.", path: "spec.caBundle")
    }
}
