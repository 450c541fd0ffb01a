public import CorbelAPI

/// The steps of a document's `stages`, in the format of Kairos' yip, by stage.
///
/// This type reads the stages of a profile, which are not secret. ``UserData`` reads whole documents.
public struct StagePlan: Sendable, Hashable {
    var stages: [StageName: [StageStep]] = [:]

    public init() {}

    /// Creates the plan that lets the owners of public keys log in as root. Entries that are no keys are left out.
    public init(administratorKeys keys: [String]) {
        let valid = keys.flatMap(SSHKey.lines).filter(SSHKey.isValid)
        guard !valid.isEmpty else { return }
        stages[.boot] = [StageStep(actions: [.authorize("spec.sshAuthorizedKeys", valid, for: "root")])]
    }

    /// Returns the plan without the users, passwords, groups, sudo rules and SSH keys that `others` do not give too.
    public func limitingAccess(to others: [StagePlan]) -> StagePlan {
        let later = others.flatMap { $0.stages.values.joined() }.flatMap(\.actions)
        // A password or a rule of sudo that was replaced counts as removed.
        let replaced = stages.values.joined().flatMap(\.actions).flatMap { action in
            action.grants.filter { grant in
                [.password, .sudo].contains(grant.kind)
                    && !later.contains { $0.grants == [grant] && $0.input == action.input }
            }
        }
        let allowed = Set(later.flatMap(\.grants)).subtracting(replaced)
        var plan = self
        plan.stages = stages.mapValues { steps in
            steps.map { step in
                var step = step
                step.actions = step.actions.compactMap { $0.limitingAccess(to: allowed) }
                return step
            }
        }
        return plan
    }

    /// Reads the `stages` of a document.
    ///
    /// - Parameter path: The path of the document, for error messages.
    /// - Throws: ``StatusError`` (`Invalid`) that names each invalid field by its path.
    public static func parse(_ document: JSONValue, at path: String = "") throws -> StagePlan {
        let (plan, parser) = read(document, at: path)
        if !parser.errors.isEmpty { throw StatusError.invalid(GroupKind("", "Stages"), "", parser.errors) }
        return plan
    }

    /// Returns the errors in a document, each with its path; empty if ``parse(_:at:)`` accepts it.
    public static func problems(in document: JSONValue, at path: String = "") -> [FieldError] {
        read(document, at: path).parser.errors
    }

    /// Returns what has no effect in a document, or may not have the intended one, each with its path and the reason.
    public static func warnings(in document: JSONValue, at path: String = "") -> [String] {
        read(document, at: path).parser.warnings
    }

    /// Returns a document without the stages that this release does not know, and a newer hub may have accepted.
    public static func withoutUnknownStages(_ document: JSONValue) -> JSONValue {
        guard let stages = document["stages"]?.objectValue else { return document }
        let names = StageName.allCases.flatMap(\.keys)
        var known = document
        known["stages"] = .object(stages.compactMapValues { names.contains($0) ? $1 : nil })
        return known
    }

    /// Returns the steps of a stage: those under `.before`, under its name, and under `.after`, in this order.
    public func steps(for stage: StageName) -> [StageStep] { stages[stage] ?? [] }

    private static func read(_ json: JSONValue, at path: String) -> (plan: StagePlan, parser: CloudConfigParser) {
        var parser = CloudConfigParser(isSecret: false)
        let document = FieldReader(json: json, path: path)
        parser.checkKeys(of: document, ["name", "stages"])
        let plan = parser.stages(of: document)
        return (plan, parser)
    }
}
