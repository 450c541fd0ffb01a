/// An error in one field: its path, its value and what is allowed.
public struct FieldError: Sendable, Hashable {
    /// The kind of error, with the values of Kubernetes' `field.ErrorType`.
    public enum Reason: String, Sendable, Hashable {
        case required = "FieldValueRequired"
        case invalid = "FieldValueInvalid"
        case notSupported = "FieldValueNotSupported"
        case duplicate = "FieldValueDuplicate"
        case forbidden = "FieldValueForbidden"
        case tooLong = "FieldValueTooLong"
        case tooMany = "FieldValueTooMany"
        case typeInvalid = "FieldValueTypeInvalid"
        case notFound = "FieldValueNotFound"
    }

    public var reason: Reason
    /// The path of the field, such as `spec.pools[0].name`.
    public var field: String
    /// The value found; `nil` if there was none, or if it must not be repeated.
    public var value: JSONValue?
    /// What is allowed, phrased to end a sentence.
    public var detail: String

    public init(_ reason: Reason, _ field: String, value: JSONValue? = nil, _ detail: String) {
        self.reason = reason
        self.field = field
        self.value = value
        self.detail = detail
    }

    public static func required(_ field: String, _ detail: String = "") -> FieldError {
        FieldError(.required, field, detail)
    }

    public static func invalid(_ field: String, _ value: JSONValue, _ detail: String) -> FieldError {
        FieldError(.invalid, field, value: value, detail)
    }

    /// Returns the error for a text that is none of the `supported` ones.
    public static func notSupported(_ field: String, _ value: JSONValue, supported: [String]) -> FieldError {
        let texts = supported.map { JSONValue.string($0).encodedText }.joined(separator: ", ")
        return FieldError(.notSupported, field, value: value, "supported values: \(texts)")
    }

    public static func forbidden(_ field: String, _ detail: String) -> FieldError {
        FieldError(.forbidden, field, detail)
    }

    /// Returns the errors for fields other than `names` in the object at `path`, if there is one. A misspelt name
    /// would otherwise silently leave the default in place.
    public static func unknownFields(in json: JSONValue, at path: [String] = [], besides names: [String]) -> [Self] {
        guard let value = json[path: path] else { return [] }
        guard let object = value.objectValue else {
            return [.invalid(path.joined(separator: "."), value, "must be an object")]
        }
        return object.filter { !names.contains($0.key) }.map { name, value in
            let field = (path + [name]).joined(separator: ".")
            return .invalid(field, value, "unknown field; expected one of: \(names.joined(separator: ", "))")
        }
    }

    var cause: StatusError.Cause {
        StatusError.Cause(reason: reason.rawValue, message: sentence, field: field)
    }

    private var sentence: String {
        let shown = value.map { ": \($0.excerpt)" } ?? ""
        let tail = detail.isEmpty ? "" : ": \(detail)"
        return words + shown + tail
    }

    private var words: String {
        switch reason {
        case .required: "Required value"
        case .invalid, .typeInvalid: "Invalid value"
        case .notSupported: "Unsupported value"
        case .duplicate: "Duplicate value"
        case .forbidden: "Forbidden"
        case .tooLong: "Too long"
        case .tooMany: "Too many"
        case .notFound: "Not found"
        }
    }
}

extension FieldError: CustomStringConvertible {
    public var description: String { "\(field): \(sentence)" }
}

extension JSONValue {
    /// The encoding, truncated to fit into an error message.
    fileprivate var excerpt: String {
        let text = encodedText
        return text.count <= 80 ? text : text.prefix(77) + "..."
    }
}
