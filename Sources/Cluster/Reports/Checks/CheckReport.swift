public import CorbelAPI

/// A group of related checks.
public struct CheckGroup: Sendable, Hashable {
    public var name: String
    public var checks: [CheckResult]

    public init(name: String, checks: [CheckResult]) {
        self.name = name
        self.checks = checks
    }

    /// The level of the worst result.
    public var level: CheckResult.Level {
        [CheckResult.Level.failure, .warning].first { level in checks.contains { $0.level == level } } ?? .ok
    }
}

/// The results of all checks.
public struct CheckReport: Sendable, Hashable {
    public var groups: [CheckGroup]

    public init(groups: [CheckGroup]) { self.groups = groups }

    /// Reads ``json``. A result that this release does not know counts as a failure.
    public init(json: JSONValue) {
        groups = (json["groups"]?.arrayValue ?? []).map { group in
            let checks = (group["checks"]?.arrayValue ?? []).map { check in
                func text(_ key: String) -> String { check[key]?.stringValue ?? "" }
                return CheckResult(
                    level: CheckResult.Level(rawValue: text("result")) ?? .failure, name: text("name"),
                    message: text("message"), hint: text("hint"))
            }
            return CheckGroup(name: group["name"]?.stringValue ?? "", checks: checks)
        }
    }

    public var hasPassed: Bool { !groups.contains { $0.level == .failure } }

    /// `{passed, groups: [{name, checks: [{name, result: Passed|Warning|Failed, message?, hint?}]}]}`.
    public var json: JSONValue {
        let groups = groups.map { group -> JSONValue in
            ["name": .string(group.name), "checks": .array(group.checks.map(Self.json))]
        }
        return ["passed": .bool(hasPassed), "groups": .array(groups)]
    }

    private static func json(_ check: CheckResult) -> JSONValue {
        var json: JSONValue = ["name": .string(check.name), "result": .string(check.level.rawValue)]
        if !check.message.isEmpty { json["message"] = .string(check.message) }
        if !check.hint.isEmpty { json["hint"] = .string(check.hint) }
        return json
    }

    public var text: String {
        let parts = groups.map { group in
            let title = "\(group.name)\n\(String(repeating: "-", count: group.name.count))\n"
            return title + group.checks.map(Self.text).joined()
        }
        // A large fleet's report fills many screens, so the last line names the groups with problems.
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
        return "\(check.level.mark) \(check.name)\(message)\(hint)\n"
    }
}
