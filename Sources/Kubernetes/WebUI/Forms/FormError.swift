public import CorbelAPI

/// Problems with what was typed. A form's `submit` throws it, and the form comes back with each at its field.
public struct FormError: Error, Hashable {
    public struct Problem: Sendable, Hashable {
        /// The name of a form's field or the path of an object's, such as `spec.pools[0].name`; empty for neither.
        public var field: String
        public var message: String
        /// Whether the summary above the form names the field. The names of a form's own fields mean nothing to users.
        public var isNamedInSummary: Bool

        public init(field: String, message: String, isNamedInSummary: Bool = true) {
            self.field = field
            self.message = message
            self.isNamedInSummary = isNamedInSummary
        }

        /// Returns whether the problem is about this field, or about a part of it.
        public func concerns(_ path: String) -> Bool {
            !path.isEmpty && (field == path || field.hasPrefix(path + ".") || field.hasPrefix(path + "["))
        }
    }

    public var problems: [Problem]

    public init(_ problems: [Problem]) { self.problems = problems }

    /// - Parameter field: The name of a field of the form.
    public init(_ message: String, field: String = "") {
        problems = [Problem(field: field, message: message, isNamedInSummary: false)]
    }

    /// Creates a problem for each field that the API has rejected.
    public init(causesOf error: StatusError) {
        problems = error.causes.map { Problem(field: $0.field, message: $0.message) }
    }

    /// Throws the errors in the words of the API, if there are any.
    public static func require(none errors: [FieldError]) throws {
        guard !errors.isEmpty else { return }
        throw FormError(causesOf: .invalid(EdgeHost.groupKind, "", errors))
    }
}
