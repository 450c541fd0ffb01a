public import CorbelAPI

/// An error to show to a user: what went wrong, and what to do next. Each is a single line.
public struct UserFacingError: Error, Hashable {
    public var message: String
    /// Empty if there is no advice.
    public var hint: String
    /// Whether no connection to the server was established.
    public var isAboutConnection = false
    /// Whether the same request may succeed later.
    public var isTransient = false
    /// The message with a line for each problem; empty unless it lists several.
    public private(set) var lines: [String] = []

    public init(_ message: String, hint: String = "") {
        self.message = Self.oneLine(message)
        self.hint = Self.oneLine(hint)
    }

    /// Creates an error whose message lists problems after a title, each once.
    public init(_ title: String, problems: [String], hint: String) {
        var seen: Set<String> = []
        let listed = problems.map(Self.oneLine).filter { seen.insert($0).inserted }
        self.init("\(title): \(listed.joined(separator: "; "))", hint: hint)
        if listed.count > 1 { lines = ["\(title):"] + listed.map { "    \($0)" } }
    }

    /// Creates the error for a request that a server has rejected, with a hint that depends on the reason.
    public init(response error: StatusError) {
        self.init(error.message, hint: Self.hint(for: error))
        guard error.reason == .invalid, error.causes.count > 1, !error.name.isEmpty else { return }
        lines =
            ["\(error.kind) \"\(error.name)\" is invalid:"]
            + error.causes.map { "    " + Self.oneLine("\($0.field): \($0.message)") }
    }

    /// Parses what ``json`` has written.
    public init(json: JSONValue) {
        self.init(json["message"]?.stringValue ?? "", hint: json["hint"]?.stringValue ?? "")
        lines = json["lines"]?.stringList ?? []
    }

    /// `{message, hint, lines?}`.
    public var json: JSONValue {
        var json: JSONValue = ["message": .string(message), "hint": .string(hint)]
        if !lines.isEmpty { json["lines"] = JSONValue(lines) }
        return json
    }

    /// Returns a failure to connect to a server.
    public static func connection(_ message: String, hint: String) -> UserFacingError {
        var failure = UserFacingError(message, hint: hint)
        failure.isAboutConnection = true
        return failure
    }

    /// Returns the error for a cluster that does not exist.
    public static func noCluster(_ name: String, in namespace: String) -> UserFacingError {
        UserFacingError("there is no cluster \"\(name)\" in the namespace \(namespace)", hint: clusterHint)
    }

    /// Returns the error for an update that no longer continues because it was aborted.
    public static func aborted(_ update: ClusterUpdate) -> UserFacingError {
        UserFacingError(
            "update \(update.name) was aborted",
            hint: "run `corbel plan \(update.clusterName) -n \(update.namespace)` to see whether the change is still "
                + "requested, and how to continue")
    }

    public static let clusterHint = "run `corbel cluster list -A` to list the clusters"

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
        case .conflict: "resolve the conflict that the message describes, then repeat the command"
        case .invalid, .badRequest: "correct the fields named in the message, then repeat the command"
        case .serviceUnavailable, .timeout, .tooManyRequests:
            "repeat the command in a moment, or run `corbel cluster check` for details"
        case .internalError: "see the log of `corbel serve` for details"
        default: ""
        }
    }
}
