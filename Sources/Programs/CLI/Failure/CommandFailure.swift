import CorbelAPI
import Effects
import Reports
import YAML

/// The reason why a command failed, in one sentence, and advice on what to do next.
struct CommandFailure: Error, Hashable {
    var message: String
    /// Empty if there is no advice.
    var hint: String
    /// Whether no connection to the server was established.
    var isAboutConnection = false

    init(_ message: String, hint: String = "") {
        self.message = Self.oneLine(message)
        self.hint = Self.oneLine(hint)
    }

    /// Creates the failure to report for any error that ends a command.
    init(diagnosing error: any Error) {
        switch error {
        case let failure as CommandFailure: self = failure
        case let refusal as Refusal: self.init(refusal.message, hint: refusal.hint)
        case let error as StatusError: self.init(error.message)
        case let error as EffectError: self.init(error.message, hint: Self.hint(for: error))
        case let error as YAMLError: self.init("invalid YAML: \(error)")
        case is CancellationError: self = .interrupted
        default: self.init("\(error)")
        }
    }

    /// Creates the failure for a request that a server has refused, with advice for that case.
    init(answer error: StatusError) { self.init(error.message, hint: Self.hint(for: error)) }

    /// Returns a failure to connect to a server.
    static func connection(_ message: String, hint: String) -> CommandFailure {
        var failure = CommandFailure(message, hint: hint)
        failure.isAboutConnection = true
        return failure
    }

    /// Returns the failure for a cluster that does not exist.
    static func noCluster(_ name: String, in namespace: String) -> CommandFailure {
        CommandFailure("there is no cluster \"\(name)\" in the namespace \(namespace)", hint: clusterHint)
    }

    /// Returns the failure for an update that no longer continues because it was aborted.
    static func aborted(_ update: ClusterUpdate) -> CommandFailure {
        CommandFailure(
            "the update \(update.name) was aborted",
            hint: "run `corbel plan \(update.clusterName) -n \(update.namespace)` to see whether the change is still "
                + "requested, and how to continue")
    }

    static let clusterHint = "run `corbel get edgeclusters -A` to list the clusters"

    static let interrupted = CommandFailure(
        "interrupted",
        hint: "changes that the server has accepted continue; run `corbel explain NAME` to see their progress")

    /// `error: …`, followed by a line with the hint.
    var text: String { "error: \(message)\n" + (hint.isEmpty ? "" : "hint: \(hint)\n") }

    private static func oneLine(_ text: String) -> String {
        text.split(whereSeparator: \.isNewline).joined(separator: "; ")
    }

    private static func hint(for error: StatusError) -> String {
        switch error.reason {
        case .unauthorized: "the server does not accept these credentials; use another kubeconfig with --kubeconfig"
        case .forbidden: "if you lack a permission, ask the project's administrator for it"
        case .notFound:
            "run `corbel get \(error.kind.isEmpty ? "KIND" : error.kind) -A` to see what exists, or choose another "
                + "namespace with -n"
        case .conflict:
            "it was changed in the meantime, or another manager owns the field: review it, then repeat the command"
        case .invalid, .badRequest: "correct the fields named in the message, then repeat the command"
        case .serviceUnavailable, .timeout, .tooManyRequests:
            "repeat the command in a moment, or run `corbel check` for details"
        case .internalError: "see the log of `corbel serve` for details"
        default: ""
        }
    }

    private static func hint(for error: EffectError) -> String {
        switch error.code {
        case .notFound: "check the path"
        case .permission: "check the owner and the mode of the file"
        case .noSpace: "free some space, then repeat the command"
        default: ""
        }
    }
}
