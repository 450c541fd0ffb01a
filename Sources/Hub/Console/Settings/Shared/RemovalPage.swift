import HTML
import WebUI

/// Shows what follows from deleting or revoking something, and asks for the confirmation.
struct RemovalPage: Page {
    /// Its first word is the label of the button, such as "Delete".
    let title: String
    let section: Section?
    /// Where "Cancel" leads.
    let back: String
    let consequences: [String]
    let form: FormState
    /// What the user has to type first, if much is lost.
    var typedName: String?
    /// Why the API would refuse, and what to do first.
    var blocker: String?

    var content: HTML {
        if let blocker {
            HTML.notice(blocker, .warning, title: "This is not possible yet")
            HTML.row { HTML.button("Back", link: back) }
        } else {
            confirmation
        }
    }

    private var confirmation: HTML {
        form.render(submit: String(title.prefix { $0 != " " }), style: .danger, cancel: back, showsYAML: false) {
            HTML.consequences(consequences) {
                if let typedName { form.confirmation(of: typedName) }
            }
        }
    }
}
