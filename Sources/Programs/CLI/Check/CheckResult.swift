import CorbelAPI

/// The result of a single check.
struct CheckResult: Sendable, Hashable {
    enum Level: String, Sendable, Hashable {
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

    var level: Level
    /// What is expected to hold.
    var what: String
    /// What was found.
    var message: String
    /// What to do about it.
    var hint: String

    static func ok(_ what: String, _ message: String = "") -> CheckResult {
        CheckResult(level: .ok, what: what, message: message, hint: "")
    }

    static func warning(_ what: String, _ message: String, hint: String) -> CheckResult {
        CheckResult(level: .warning, what: what, message: message, hint: hint)
    }

    static func failure(_ what: String, _ message: String, hint: String) -> CheckResult {
        CheckResult(level: .failure, what: what, message: message, hint: hint)
    }
}

/// A group of related checks.
struct CheckGroup: Sendable, Hashable {
    var name: String
    var checks: [CheckResult]

    /// The level of the worst result.
    var level: CheckResult.Level {
        [CheckResult.Level.failure, .warning].first { level in checks.contains { $0.level == level } } ?? .ok
    }
}

/// The results of all checks.
struct CheckReport: Sendable, Hashable {
    var groups: [CheckGroup]

    var hasPassed: Bool { !groups.contains { $0.level == .failure } }

    /// `{passed, groups: [{name, checks: [{what, result: Passed|Warning|Failed, message?, hint?}]}]}`.
    var json: JSONValue {
        let groups = groups.map { group -> JSONValue in
            ["name": .string(group.name), "checks": .array(group.checks.map(Self.json))]
        }
        return ["passed": .bool(hasPassed), "groups": .array(groups)]
    }

    private static func json(_ check: CheckResult) -> JSONValue {
        var json: JSONValue = ["what": .string(check.what), "result": .string(check.level.rawValue)]
        if !check.message.isEmpty { json["message"] = .string(check.message) }
        if !check.hint.isEmpty { json["hint"] = .string(check.hint) }
        return json
    }

    var text: String {
        let parts = groups.map { group in
            let title = "\(group.name)\n\(String(repeating: "-", count: group.name.count))\n"
            return title + group.checks.map(Self.text).joined()
        }
        // The checks of a large fleet take many screens, so the end says where to look.
        let warned = names(at: .warning)
        return parts.joined(separator: "\n") + "\nResult: "
            + (hasPassed ? "passed" : "failed: \(names(at: .failure))")
            + (warned.isEmpty ? "\n" : "; needs attention: \(warned)\n")
    }

    private func names(at level: CheckResult.Level) -> String {
        groups.filter { $0.level == level }.map(\.name).joined(separator: ", ")
    }

    private static func text(_ check: CheckResult) -> String {
        let message = check.message.isEmpty ? "" : "\n    \(check.message)"
        let hint = check.hint.isEmpty ? "" : "\n    hint: \(check.hint)"
        return "\(check.level.mark) \(check.what)\(message)\(hint)\n"
    }
}
