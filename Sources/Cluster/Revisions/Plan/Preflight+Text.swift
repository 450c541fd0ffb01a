public import CorbelAPI

// Machine-readable and human-readable forms.
extension Preflight {
    /// `[{severity, reason, host?, message, remedy}]`.
    public var json: JSONValue { .array(findings.map(\.json)) }

    /// Returns a forecast's JSON with the `findings` added. The rehearsal starts from a cluster without them, so the
    /// change is not safe if there are any.
    public func completing(_ forecast: JSONValue) -> JSONValue {
        var completed = forecast
        completed["findings"] = json
        if !findings.isEmpty { completed["safe"] = false }
        return completed
    }

    /// The human-readable form; empty if nothing was found.
    public var text: String {
        guard !findings.isEmpty else { return "" }
        let lines = findings.flatMap { ["    \($0.line)", "        \($0.remedy)"] }
        return ([awaitsApproval ? "Before you approve:" : "Before its hosts can join:"] + lines).joined(separator: "\n")
            + "\n"
    }
}

extension Preflight.Finding {
    /// One line, such as `blocks: the reconciliation of berlin rests`.
    public var line: String { "\(severity == .blocks ? "blocks" : "risk"): \(message)" }

    fileprivate var json: JSONValue {
        var json: JSONValue = [
            "severity": .string(severity.rawValue), "reason": .string(reason), "message": .string(message),
            "remedy": .string(remedy),
        ]
        json["host"] = host.map { .string($0) }
        return json
    }

    /// Reads an entry of a forecast's `findings`.
    init?(json: JSONValue) {
        guard let severity = json["severity"]?.stringValue.flatMap(Preflight.Severity.init) else { return nil }
        self.init(
            severity: severity, reason: json["reason"]?.stringValue ?? "", host: json["host"]?.stringValue,
            message: json["message"]?.stringValue ?? "", remedy: json["remedy"]?.stringValue ?? "")
    }
}
