public import CorbelAPI

/// The syntax of labels, wherever they occur.
///
/// Source: "Labels and Selectors" of Kubernetes' documentation.
public enum LabelSyntax {
    /// Returns up to a hundred errors in the keys and values of a map of labels.
    ///
    /// - Parameter path: The path of the map, such as `metadata.labels`.
    public static func problems(of labels: JSONValue?, at path: String) -> [FieldError] {
        var errors: [FieldError] = []
        for (key, value) in labels?.objectValue ?? [:] where errors.count < Schema.problemLimit {
            if let problem = NameSyntax.qualifiedNameProblem(key) {
                errors.append(.invalid(path, .string(key), problem))
            } else if let text = value.stringValue, let problem = NameSyntax.labelValueProblem(text) {
                errors.append(.invalid("\(path)[\(key)]", value, problem))
            }
        }
        return errors
    }
}
