import APIMachinery
public import CorbelAPI

/// What a layer needs from every host of its cluster: the value `pack.hostRequirements`.
public struct HostRequirements: Sendable {
    /// The path in a layer's values.
    public static let path = ["pack", "hostRequirements"]
    private static let countLimit = 100
    private static let nameLimit = 64

    private let values: JSONValue

    /// Reads the requirements from a layer's values. ``errors`` lists those that are not valid.
    public init(values: JSONValue) { self.values = values }

    var programs: [String] { names("programs") }
    var kernelModules: [String] { names("kernelModules") }
    var needsKernelHeaders: Bool { self["kernelHeaders"]?.boolValue ?? false }

    var memoryBytes: Int64? {
        let thousandths = ResourceAmounts(json: values[path: Self.path]).thousandths["memory"] ?? 0
        return (0x1p20...0x1p46).contains(thousandths / 1000) ? Int64(thousandths / 1000) : nil
    }

    /// The unknown fields, and the values that are not allowed.
    public var errors: [FieldError] {
        guard values[path: Self.path]?.isNull == false else { return [] }
        let list =
            "must be a list of at most \(Self.countLimit) names without a directory, each of 1 to \(Self.nameLimit) "
            + "letters, digits and the characters . _ + -"
        let rules: [(key: String, isMet: Bool, detail: String)] = [
            ("programs", self["programs"]?.arrayValue?.count == programs.count, list),
            ("kernelModules", self["kernelModules"]?.arrayValue?.count == kernelModules.count, list),
            ("kernelHeaders", self["kernelHeaders"]?.boolValue != nil, "must be true or false"),
            ("memory", memoryBytes != nil, "must be a quantity from 1Mi to 64Ti, such as 8Gi"),
        ]
        let invalid = rules.compactMap { rule -> FieldError? in
            guard let value = self[rule.key], !value.isNull, !rule.isMet else { return nil }
            return .invalid((Self.path + [rule.key]).joined(separator: "."), value, rule.detail)
        }
        return FieldError.unknownFields(in: values, at: Self.path, besides: rules.map { $0.key }) + invalid
    }

    private subscript(key: String) -> JSONValue? { values[path: Self.path + [key]] }

    private func names(_ key: String) -> [String] {
        (self[key]?.arrayValue ?? []).prefix(Self.countLimit).compactMap(\.stringValue).filter(Self.isName)
    }

    private static func isName(_ text: String) -> Bool {
        (1...nameLimit).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._+-".contains($0)) }
    }
}
