import CorbelAPI
import HTML
import Reports

/// Explains why a page or an action has failed.
struct ErrorPage: Page {
    let title = "The request failed"
    let section: Section? = nil
    let isLive = false
    var message: String
    var hint = ""
    /// The page that this one links to.
    let back: String

    init(_ error: StatusError, back: String) {
        self.back = back
        message = error.message
        switch error.reason {
        case .forbidden: hint = "An administrator of the project can give you a role that allows this."
        case .conflict: hint = "Another user has changed it in the meantime. Go back and try again."
        case .notFound: hint = "It may have been deleted."
        default: break
        }
    }

    init(_ error: UserFacingError, back: String) { (message, hint, self.back) = (error.message, error.hint, back) }

    var content: HTML {
        HTML("section", .class("card danger")) {
            HTML("h1") { title }
            HTML("p") { message }
            if !hint.isEmpty { HTML("p") { hint } }
            HTML("p") { HTML.link(back, back == ConsolePath.root ? "Go to the clusters" : "Back to the current state") }
        }
    }
}
