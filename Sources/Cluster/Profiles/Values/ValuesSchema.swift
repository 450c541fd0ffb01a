import CorbelAPI
import Revisions

/// Validates values against a pack's JSON schema (https://json-schema.org/draft/2020-12/json-schema-validation).
struct ValuesSchema {
    private static let supported: Set = [
        "type", "properties", "required", "items", "enum", "const", "pattern", "minimum", "maximum",
    ]
    /// The keywords that describe a value and demand nothing of it.
    private static let annotations: Set = [
        "$schema", "$id", "$comment", "title", "description", "default", "examples", "deprecated", "format",
    ]
    private static let errorLimit = 50

    private(set) var errors: [FieldError] = []
    /// The keywords that apply to a value, but were not checked.
    private(set) var unchecked: Set<String> = []
    private var patternSteps = Pattern.stepLimit

    init(_ schema: JSONValue, values: JSONValue) { check(values, against: schema, at: ValuePath()) }

    private mutating func check(_ value: JSONValue, against schema: JSONValue, at path: ValuePath) {
        // A null removes a value, and that of a sensitive variable is not known here.
        guard errors.count < Self.errorLimit, !value.isNull, value.stringValue?.hasPlaceholder != true else { return }
        let keywords = schema.objectValue?.keys ?? []
        unchecked.formUnion(keywords.filter { !Self.supported.contains($0) && !Self.annotations.contains($0) })
        if let requirement = Self.unmetRequirement(of: schema, by: value) {
            let shown = value.isScalar ? value : .string(value.typeName)
            return errors.append(.invalid(path.description, shown, requirement))
        }
        if let pattern = schema["pattern"]?.stringValue, let text = value.stringValue {
            let matches = (try? Pattern(pattern))?.matches(text, steps: &patternSteps)
            if matches == nil { unchecked.insert("pattern") }
            // The value is not shown, since patterns are mostly for passwords.
            let demand = pattern == "." ? "must not be empty" : "must match \(pattern)"
            if matches == false { errors.append(FieldError(.invalid, path.description, demand)) }
        }
        for (index, element) in (value.arrayValue ?? []).enumerated() {
            check(element, against: schema["items"] ?? [:], at: path.index(index))
        }
        guard let fields = value.objectValue else { return }
        for name in schema["required"]?.stringList ?? [] where fields[name]?.isNull != false {
            errors.append(.required(path.field(name).description, "must be set"))
        }
        for (name, property) in schema["properties"]?.objectValue ?? [:] {
            check(fields[name] ?? .null, against: property, at: path.field(name))
        }
    }

    private static func unmetRequirement(of schema: JSONValue, by value: JSONValue) -> String? {
        let types = schema["type"].map { $0.stringList ?? [$0.interpolated] } ?? [value.typeName]
        let isNumber = types.contains("number") && value.doubleValue != nil
        guard types.contains(value.typeName) || isNumber || (types.contains("integer") && value.intValue != nil) else {
            return "must be of type \(types.joined(separator: " or "))"
        }
        if let allowed = schema["const"].map({ [$0] }) ?? schema["enum"]?.arrayValue,
            !allowed.map(\.withWholeNumbersAsIntegers).contains(value.withWholeNumbersAsIntegers)
        {
            return "must be \(allowed.map(\.encodedText).joined(separator: " or "))"
        }
        guard let number = value.doubleValue else { return nil }
        if let limit = schema["minimum"], number < limit.doubleValue ?? number {
            return "must be at least \(limit.encodedText)"
        }
        if let limit = schema["maximum"], number > limit.doubleValue ?? number {
            return "must be at most \(limit.encodedText)"
        }
        return nil
    }
}
