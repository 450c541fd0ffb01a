public import CorbelAPI

/// A cluster's user data as a host applies it: cloud-init's own keys once per system, `stages` at every boot.
///
/// cloud-init's keys set up a fresh system. The keys under `stages` are yip's, which run every time their stage is
/// reached.
public struct UserData: Sendable, Hashable {
    /// The steps of cloud-init's own keys.
    public let perInstance: StagePlan
    /// The steps under `stages`.
    public let perBoot: StagePlan

    /// - Parameter document: The parsed text, in the forms that ``StagePlan`` reads.
    /// - Throws: ``StatusError`` (`Invalid`) that names each invalid field by its path, without its value.
    public init(_ document: JSONValue) throws {
        let problems = Self.problems(of: document)
        if !problems.isEmpty { throw StatusError.invalid(GroupKind("", "UserData"), "", problems) }
        var own = document
        own["stages"] = nil
        perInstance = try StagePlan.parse(own)
        perBoot = try StagePlan.parse(document["stages"].map { ["stages": $0] } ?? [:])
    }

    /// Returns the errors in a document, by path. User data is secret, so no error repeats a value.
    public static func problems(of document: JSONValue) -> [FieldError] {
        StagePlan.problems(in: document, at: "userData").map { FieldError($0.reason, $0.field, $0.detail) }
    }
}
