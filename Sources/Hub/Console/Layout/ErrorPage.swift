import CorbelAPI
import HTML
import Reports
import WebUI

/// Explains why a page or an action has failed.
struct ErrorPage: Page {
    let section: Section? = nil
    /// The status of the response.
    let code: Int
    private let message: String
    private let hint: String
    /// The page that this one links to.
    private let back: String

    init(_ error: any Error, back: String) {
        self.back = back
        switch error {
        case let error as StatusError: (code, message, hint) = (error.code, error.message, Self.hint(for: error))
        case let error as UserFacingError: (code, message, hint) = (409, error.message, error.hint)
        case let error as FormError:
            (code, message, hint) = (422, error.problems.map(\.message).joined(separator: " "), "")
        default: (code, message, hint) = (500, "unexpected error: \(error)", "")
        }
    }

    var title: String {
        switch code {
        case 403: "Not allowed"
        case 404: "Not found"
        default: "The request failed"
        }
    }

    var content: HTML {
        HTML.notice(hint, .danger, title: message)
        HTML.row { HTML.button(back == ConsolePath.root ? "Go to the fleet" : "Go back", link: back, icon: .back) }
    }

    private static func hint(for error: StatusError) -> String {
        switch error.reason {
        case .forbidden: "An administrator of the project can give you a role that allows this."
        case .conflict: "Another user has changed it in the meantime. Go back and try again."
        case .notFound: "It may have been deleted, or the address may be wrong."
        default: error.isTransient ? "Try again in a moment." : ""
        }
    }
}
