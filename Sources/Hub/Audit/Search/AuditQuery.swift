public import CorbelAPI

/// The conditions of a search in the audit log. A record has to meet all that are not empty.
public struct AuditQuery: Sendable, Hashable {
    /// The allowed values of ``limit``.
    public static let limits = 1...500

    /// Whose records are searched; `nil` for the whole log.
    public var tenant: TenantName?
    /// Part of the user, the path, the object's name, the address or the reason, in any case.
    public var text = ""
    /// The full or short name of the user, or of the impersonated user.
    public var user = ""
    /// Whether to leave out the requests that hosts have made themselves, and those for plans.
    public var excludesRoutine = false
    public var verb = ""
    /// A kind, such as `EdgeCluster`, or its resource, such as `edgeclusters`.
    public var kind = ""
    /// A namespace.
    public var project = ""
    public var outcome: AuditEntry.Outcome?
    public var since: Timestamp?
    public var until: Timestamp?
    /// The maximum number of records in a page.
    public var limit = 50
    /// ``AuditResults/continueToken`` of the previous page.
    public var continueToken = ""

    public init() {}

    /// Reads a query from the parameters of a URL.
    ///
    /// - Parameter parameter: Returns the value of a parameter; `nil` if it is absent or empty.
    /// - Throws: `badRequest`, naming the parameter.
    public init(parameter: (String) -> String?) throws {
        func parsed<Value>(_ name: String, _ expected: String, _ parse: (String) -> Value?) throws -> Value? {
            guard let text = parameter(name) else { return nil }
            guard let value = parse(text) else {
                throw StatusError(.badRequest, "\(name): \"\(text.prefix(100))\" is not \(expected)")
            }
            return value
        }
        let time = "a time such as 2026-03-01T12:00:00Z"
        tenant = parameter("tenant").map { TenantName($0) }
        text = parameter("text") ?? ""
        user = parameter("user") ?? ""
        excludesRoutine =
            try parsed("routine", "include or exclude") { ["include": false, "exclude": true][$0] } ?? false
        verb = parameter("verb") ?? ""
        kind = parameter("kind") ?? ""
        project = parameter("project") ?? ""
        outcome = try parsed("outcome", "succeeded, denied or failed") { AuditEntry.Outcome(rawValue: $0) }
        since = try parsed("since", time) { Timestamp(rfc3339: $0) }
        until = try parsed("until", time) { Timestamp(rfc3339: $0) }
        let count: Int? = try parsed("limit", "a number from 1 to \(Self.limits.upperBound)") { text in
            Int(text).flatMap { Self.limits.contains($0) ? $0 : nil }
        }
        if let count { limit = count }
        continueToken = parameter("continue") ?? ""
    }

    /// The query as the parameters of a URL.
    public var parameters: [(name: String, value: String)] {
        let all: [(name: String, value: String?)] = [
            ("tenant", tenant?.rawValue), ("text", text), ("user", user), ("verb", verb), ("kind", kind),
            ("project", project), ("outcome", outcome?.rawValue), ("since", since?.rfc3339), ("until", until?.rfc3339),
            ("limit", String(limit)), ("continue", continueToken), ("routine", excludesRoutine ? "exclude" : nil),
        ]
        return all.map { (name: $0.name, value: $0.value ?? "") }.filter { !$0.value.isEmpty }
    }

    /// Returns a function that gives a record as the reader sees it, or `nil` if it does not match. It ignores `since`.
    func selector() -> (AuditEntry) -> AuditEntry? {
        let kind = kind.lowercased()
        let resource = ResourceRegistry.hub.definitions.first { $0.kind.lowercased() == kind }?.plural ?? kind
        let text = Array(text.lowercased().utf8)
        return { record in
            // The conditions apply to what the reader sees. Otherwise they would tell what is hidden.
            var visible: AuditEntry? = record
            if let tenant { visible = record.shown(to: tenant) }
            guard let entry = visible, matches(entry), resource.isEmpty || entry.resource == resource else {
                return nil
            }
            if text.isEmpty { return entry }
            let fields = [entry.user, entry.impersonatedUser ?? "", entry.path, entry.name, entry.source, entry.reason]
            return fields.contains { $0.lowercased().utf8.firstRange(of: text) != nil } ? entry : nil
        }
    }

    private func matches(_ entry: AuditEntry) -> Bool {
        if let outcome, entry.outcome != outcome { return false }
        let isPlan = entry.outcome == .succeeded && entry.path.hasPrefix("/plan/")
        if excludesRoutine, isPlan || EdgeHost.key(userName: entry.user) != nil { return false }
        if let until, let time = entry.time, time > until { return false }
        guard verb.isEmpty || entry.verb == verb, project.isEmpty || entry.namespace == project else { return false }
        let users = [entry.user, entry.impersonatedUser ?? ""]
        return user.isEmpty || users.contains { $0 == user || TenantName.shortName(ofUser: $0) == user }
    }
}
