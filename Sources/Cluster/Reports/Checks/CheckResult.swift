/// The result of a single check.
public struct CheckResult: Sendable, Hashable {
    public enum Level: String, Sendable, Hashable {
        case ok = "Passed"
        case warning = "Warning"
        case failure = "Failed"

        var mark: String {
            switch self {
            case .ok: "√"
            case .warning: "‼"
            case .failure: "×"
            }
        }
    }

    public var level: Level
    /// The expectation, such as "the cluster is running".
    public var name: String
    /// What was found.
    public var message: String
    /// What to do about it.
    public var hint: String

    public static func ok(_ name: String, _ message: String = "") -> CheckResult {
        CheckResult(level: .ok, name: name, message: message, hint: "")
    }

    public static func warning(_ name: String, _ message: String, hint: String) -> CheckResult {
        CheckResult(level: .warning, name: name, message: message, hint: hint)
    }

    public static func failure(_ name: String, _ message: String, hint: String) -> CheckResult {
        CheckResult(level: .failure, name: name, message: message, hint: hint)
    }
}
