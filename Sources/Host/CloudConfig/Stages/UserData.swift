public import CorbelAPI

/// A cloud-config document as a host applies it: cloud-init's keys, and yip's under `stages`. It may contain secrets.
public struct UserData: Sendable, Hashable {
    /// The steps of cloud-init's other keys, which set up a fresh system.
    public let perInstance: StagePlan
    /// The steps of `stages`, `hostname` and `bootcmd`, which run every time that their stage is reached.
    public let perBoot: StagePlan

    /// All steps of the document.
    public var plans: [StagePlan] { [perInstance, perBoot] }

    /// - Parameter document: The parsed text.
    /// - Throws: ``StatusError`` (`Invalid`) that names each invalid field by its path, without its value.
    public init(_ document: JSONValue) throws {
        var parser = CloudConfigParser(isSecret: true)
        let plans = parser.userData(FieldReader(json: document, path: "userData"))
        if !parser.errors.isEmpty {
            throw StatusError.invalid(GroupKind("", "UserData"), "", parser.errors.map(Self.withoutValue))
        }
        perInstance = plans.perInstance
        perBoot = plans.perBoot
    }

    /// Returns the errors in a document, by path. No error repeats a value.
    public static func problems(of document: JSONValue) -> [FieldError] { check(document, at: "userData").problems }

    /// Returns what has no effect in a document, or may not have the intended one, each with its path and the reason.
    public static func warnings(of document: JSONValue) -> [String] { check(document, at: "userData").warnings }

    /// - Parameter root: What the paths start with.
    static func check(_ document: JSONValue, at root: String) -> (problems: [FieldError], warnings: [String]) {
        var parser = CloudConfigParser(isSecret: true)
        _ = parser.userData(FieldReader(json: document, path: root))
        return (parser.errors.map(withoutValue), parser.warnings)
    }

    private static func withoutValue(_ error: FieldError) -> FieldError {
        FieldError(error.reason, error.field, error.detail)
    }
}
