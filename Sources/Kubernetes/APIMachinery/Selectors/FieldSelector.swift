public import CorbelAPI

/// A condition on fields: all requirements must hold.
///
/// Source: "Field Selectors" of Kubernetes' documentation.
public struct FieldSelector: Sendable, Hashable {
    public struct Requirement: Sendable, Hashable {
        public var path: [String]
        public var isEqual: Bool
        public var value: String
    }

    public private(set) var requirements: [Requirement]

    private init(_ requirements: [Requirement]) { self.requirements = requirements }

    public static let everything = FieldSelector([])

    /// Selects the object of that name. The name is not unescaped, because the name of a role may contain any
    /// character.
    public init(name: String) {
        self.init([Requirement(path: ["metadata", "name"], isEqual: true, value: name)])
    }

    /// Parses a selector from a query string, such as `metadata.name=x,involvedObject.uid!=y`. Commas, equals signs
    /// and backslashes within a value are escaped with a backslash.
    ///
    /// - Throws: ``StatusError`` of reason `BadRequest` if the text is malformed, or if the kind cannot be
    ///   selected by a field.
    public init(parsing text: String, for definition: ResourceDefinition) throws {
        let supported = Set(definition.supportedFieldLabels)
        requirements = try Self.terms(of: text).filter { !$0.isEmpty }.map { term in
            let requirement = try Self.requirement(term)
            guard supported.contains(requirement.path) else {
                let label = requirement.path.joined(separator: ".")
                throw StatusError(
                    .badRequest, "field label not supported: \(label)", group: definition.group, kind: definition.kind)
            }
            return requirement
        }
    }

    public func matches(_ object: Unstructured) -> Bool {
        requirements.allSatisfy { Self.values(of: object, at: $0.path).contains($0.value) == $0.isEqual }
    }

    /// Returns the texts that a selector compares for a supported field: one, unless it is a `ComputedField`.
    public static func values(of object: Unstructured, at path: [String]) -> [String] {
        if path == ["source"], object.hasKind(Event.groupKind) { return [Event(object).reporter] }
        if path.count == 1, let field = ComputedField(rawValue: path[0]) { return field.values(in: object) }
        return [object.json[path: path].selectableText]
    }

    /// Returns the value that the field at `path` must have, if the selector requires one. If the name is known, a
    /// list reads only one object.
    public func exactValue(of path: [String]) -> String? {
        requirements.first { $0.isEqual && $0.path == path }?.value
    }

    /// Splits at unescaped commas.
    private static func terms(of text: String) -> [String] {
        var terms = [""]
        var isEscaped = false
        for character in text {
            if character == "," && !isEscaped {
                terms.append("")
            } else {
                terms[terms.count - 1].append(character)
            }
            isEscaped = character == "\\" && !isEscaped
        }
        return terms
    }

    private static func requirement(_ term: String) throws -> Requirement {
        guard let sign = term.firstIndex(of: "=") else { throw malformed(term) }
        let isUnequal = term[..<sign].hasSuffix("!")
        let label = isUnequal ? term[..<sign].dropLast() : term[..<sign]
        var value = term[term.index(after: sign)...]
        if !isUnequal && value.hasPrefix("=") { value = value.dropFirst() }
        guard !label.isEmpty, let value = unescape(value) else { throw malformed(term) }
        let path = label.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
        return Requirement(path: path, isEqual: !isUnequal, value: value)
    }

    private static func unescape(_ value: Substring) -> String? {
        var result = ""
        var characters = value.makeIterator()
        while let character = characters.next() {
            switch character {
            case "=": return nil
            case "\\":
                guard let escaped = characters.next(), "\\,=".contains(escaped) else { return nil }
                result.append(escaped)
            default: result.append(character)
            }
        }
        return result
    }

    private static func malformed(_ term: String) -> StatusError {
        StatusError(
            .badRequest,
            "invalid field selector \"\(term)\": it must be field=value, field==value or field!=value, "
                + "with '\\' before every ',', '=' and '\\' in the value")
    }
}

extension ResourceDefinition {
    fileprivate var supportedFieldLabels: [[String]] {
        let common = isNamespaced ? [["metadata", "name"], ["metadata", "namespace"]] : [["metadata", "name"]]
        return common + selectableFields
            + ComputedField.allCases.filter { $0.kinds.contains(groupKind) }.map { [$0.rawValue] }
    }
}

extension JSONValue? {
    /// A field's value as a selector compares it; empty for a missing field.
    fileprivate var selectableText: String {
        switch self {
        case nil, .null?: ""
        case .string(let text)?: text
        case let value?: value.encodedText
        }
    }
}
