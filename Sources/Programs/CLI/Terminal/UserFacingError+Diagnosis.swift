import CorbelAPI
import Effects
import Reports
import YAML

extension UserFacingError {
    /// Creates the failure to report for any error that ends a command.
    init(diagnosing error: any Error) {
        switch error {
        case let failure as UserFacingError: self = failure
        case let error as StatusError: self.init(error.message)
        case let error as EffectError: self.init(error.message, hint: Self.hint(for: error))
        case let error as YAMLError: self.init("invalid YAML: \(error)")
        case is CancellationError: self = .interrupted
        default: self.init("\(error)")
        }
    }

    static let interrupted = UserFacingError(
        "interrupted",
        hint: "changes that the server has accepted continue; run `corbel explain NAME` to see their progress")

    /// `error: …`, followed by a line with the hint.
    var text: String {
        let body = lines.isEmpty ? message : lines.joined(separator: "\n")
        return "error: \(body)\n" + (hint.isEmpty ? "" : "hint: \(hint)\n")
    }

    private static func hint(for error: EffectError) -> String {
        switch error.code {
        case .notFound: "check the path"
        case .permission: "check the owner and the mode of the file"
        case .noSpace: "free some space, then try again"
        default: ""
        }
    }
}
