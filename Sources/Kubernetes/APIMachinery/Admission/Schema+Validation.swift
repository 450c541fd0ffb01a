public import CorbelAPI

extension Schema {
    /// Returns the errors in a value, in the order of its fields, up to a hundred.
    ///
    /// Unchanged values are valid, even if they are older than a rule. Otherwise an object could no longer be updated
    /// or deleted once a rule has become stricter. As in Kubernetes, this applies to a value as a whole: if anything
    /// in an object changes, its missing fields are errors again, and if a list without keys changes, so are all of
    /// its invalid elements.
    ///
    /// Source: "Validation ratcheting" of Kubernetes' documentation.
    ///
    /// - Parameters:
    ///   - old: The value that is replaced, with its defaults, to compare immutable fields with; `nil` for a new one.
    ///   - path: The path of the value, such as `spec`; empty for a whole object.
    public func validate(_ value: JSONValue, old: JSONValue?, at path: String) -> [FieldError] {
        Array(validate(value, old: old, at: .root(path), Patterns()).prefix(Self.problemLimit))
    }

    /// The maximum number of errors to find. A large object could otherwise have enough errors to exhaust the memory.
    static let problemLimit = 100

    private func validate(
        _ value: JSONValue, old: JSONValue?, at path: @autoclosure () -> FieldPath, _ patterns: Patterns
    ) -> [FieldError] {
        if value == old { return [] }
        if value.isNull {
            if isNullable || type == .any { return [] }
            return [mistyped(value, at: path())] + immutabilityErrors(nil, old: old, at: path())
        }
        let changes = immutabilityErrors(value, old: old, at: path())
        switch (type, value) {
        case (.object, .object(let fields)):
            return changes + objectErrors(fields, old: old, at: path(), patterns)
        case (.array, .array(let elements)):
            return changes + arrayErrors(elements, old: old, at: path(), patterns)
        case (.string, .string(let text)): return changes + stringErrors(text, at: path(), patterns)
        case (.integer, _) where value.wholeNumber != nil: return changes + numberErrors(value, at: path())
        case (.number, .integer), (.number, .double): return changes + numberErrors(value, at: path())
        case (.boolean, .bool), (.any, _): return changes
        case (.intOrString, .string(let text)): return changes + stringErrors(text, at: path(), patterns)
        case (.intOrString, .integer): return changes + numberErrors(value, at: path())
        default: return changes + [mistyped(value, at: path())]
        }
    }

    private func mistyped(_ value: JSONValue, at path: @autoclosure () -> FieldPath) -> FieldError {
        let expected = type == .intOrString ? "integer or string" : type.rawValue
        return FieldError(
            .typeInvalid, path().description, value: value, "must be of type \(expected), not \(value.typeName)")
    }
}

// Objects.
extension Schema {
    private func objectErrors(
        _ fields: JSONObject, old: JSONValue?, at path: @autoclosure () -> FieldPath, _ patterns: Patterns
    ) -> [FieldError] {
        let missing = required.lazy.filter { fields[$0] == nil }
        var errors = missing.sorted().map { FieldError.required(path()[$0].description) }
        for (key, value) in fields where errors.count < Self.problemLimit {
            if let reason = unsupportedKeys[key] { errors.append(.forbidden(path()[key].description, reason)) }
            guard let child = child(key) else { continue }
            errors += child.validate(value, old: old?[key], at: path()[key], patterns)
        }
        for (key, previous) in old?.objectValue ?? [:] where fields[key] == nil {
            errors += properties[key]?.immutabilityErrors(nil, old: previous, at: path()[key]) ?? []
        }
        return errors
    }

    /// Returns errors for immutable fields that change. Removing an object removes the immutable fields within it.
    private func immutabilityErrors(
        _ value: JSONValue?, old: JSONValue?, at path: @autoclosure () -> FieldPath
    ) -> [FieldError] {
        guard let old, !old.isNull else { return [] }
        if isImmutable {
            return value == old ? [] : [.invalid(path().description, value ?? .null, "field is immutable")]
        }
        guard value == nil, let fields = old.objectValue else { return [] }
        return fields.flatMap { key, previous in
            properties[key]?.immutabilityErrors(nil, old: previous, at: path()[key]) ?? []
        }
    }
}

// Arrays.
extension Schema {
    private func arrayErrors(
        _ elements: [JSONValue], old: JSONValue?, at path: @autoclosure () -> FieldPath, _ patterns: Patterns
    ) -> [FieldError] {
        var errors: [FieldError] = []
        if let maxItems, elements.count > maxItems {
            errors.append(
                FieldError(
                    .tooMany, path().description, value: JSONValue(elements.count),
                    "must have at most \(maxItems) items")
            )
        }
        if let minItems, elements.count < minItems {
            errors.append(
                .invalid(path().description, JSONValue(elements.count), "must have at least \(minItems) items"))
        }
        guard let items = items?.schema else { return errors }
        let previous = previousElements(old)
        for (index, element) in elements.enumerated() where errors.count < Self.problemLimit {
            let old = previous.isEmpty ? nil : elementKey(element).flatMap { previous[$0] }
            errors += items.validate(element, old: old, at: path()[index], patterns)
        }
        return errors.count < Self.problemLimit ? errors + identityErrors(elements, at: path()) : errors
    }

    /// Returns the key that identifies an element of a keyed list.
    private func elementKey(_ element: JSONValue) -> JSONObject? {
        guard case .map(let keys) = listType else { return nil }
        return element.listKey(keys, items: items?.schema)
    }

    private func previousElements(_ old: JSONValue?) -> [JSONObject: JSONValue] {
        let keyed = (old?.arrayValue ?? []).compactMap { element in elementKey(element).map { ($0, element) } }
        return Dictionary(keyed, uniquingKeysWith: { first, _ in first })
    }

    /// Returns errors for elements that cannot be told apart, or that lack a key.
    ///
    /// - Parameter requiringKeys: Whether to report missing keys that the schema of the elements requires, which
    ///   validation reports by itself.
    private func identityErrors(
        _ elements: [JSONValue], requiringKeys: Bool = false, at path: @autoclosure () -> FieldPath
    ) -> [FieldError] {
        var errors: [FieldError] = []
        switch listType {
        case .atomic: break
        case .set:
            var seen: Set<JSONValue> = []
            for (index, element) in elements.enumerated() where errors.count < Self.problemLimit {
                if seen.insert(element).inserted { continue }
                errors.append(FieldError(.duplicate, path()[index].description, value: element, ""))
            }
        case .map(let keys):
            var seen: Set<JSONObject> = []
            for (index, element) in elements.enumerated() where errors.count < Self.problemLimit {
                guard let key = elementKey(element) else {
                    let reported = requiringKeys ? [] : items?.schema.required ?? []
                    errors += missingKeys(keys.filter { !reported.contains($0) }, of: element, at: path()[index])
                    continue
                }
                if seen.insert(key).inserted { continue }
                errors.append(FieldError(.duplicate, path()[index].description, value: .object(key), ""))
            }
        }
        return errors
    }

    /// Returns up to a hundred errors for elements that cannot be told apart, in lists at any depth of an object.
    func identityProblems(in object: JSONValue) -> [FieldError] {
        Array(identityProblems(in: object, at: .root("")).prefix(Self.problemLimit))
    }

    private func identityProblems(in value: JSONValue, at path: @autoclosure () -> FieldPath) -> [FieldError] {
        var problems: [FieldError] = []
        switch value {
        case .object(let fields):
            for (key, field) in fields where problems.count < Self.problemLimit {
                problems += child(key)?.identityProblems(in: field, at: path()[key]) ?? []
            }
        case .array(let elements):
            problems = identityErrors(elements, requiringKeys: true, at: path())
            guard let items = items?.schema else { break }
            for (index, element) in elements.enumerated() where problems.count < Self.problemLimit {
                problems += items.identityProblems(in: element, at: path()[index])
            }
        default: break
        }
        return problems
    }

    private func missingKeys(
        _ keys: [String], of element: JSONValue, at path: @autoclosure () -> FieldPath
    ) -> [FieldError] {
        guard element.objectValue != nil else { return [] }
        let properties = items?.schema.properties
        return keys.filter { element[$0] == nil && properties?[$0]?.defaultValue == nil }.map {
            .required(path()[$0].description, "it identifies the elements of the list")
        }
    }
}

// Scalars.
extension Schema {
    /// The maximum length in bytes of a text that is matched against a pattern. Matching may take
    /// more than linear time.
    static let patternInputLimit = 64 << 10

    private func stringErrors(
        _ text: String, at path: @autoclosure () -> FieldPath, _ patterns: Patterns
    ) -> [FieldError] {
        if format == "uri", text.contains("@"), ServerURL(text) == nil {
            // The value is left out: it may have a password.
            return [FieldError(.invalid, path().description, "must be a URL without a user name or a password")]
        }
        // Counting takes time, and no text has more characters than bytes.
        let length = minLength == nil && text.utf8.count <= maxLength ?? .max ? 0 : text.unicodeScalars.count
        if let maxLength, length > maxLength {
            return [
                FieldError(
                    .tooLong, path().description, "may not be more than \(maxLength) characters, has \(length)")
            ]
        }
        var errors: [FieldError] = []
        if let minLength, length < minLength {
            errors.append(.invalid(path().description, .string(text), "must have at least \(minLength) characters"))
        }
        if !allowedValues.isEmpty && !allowedValues.contains(text) {
            errors.append(.notSupported(path().description, .string(text), supported: allowedValues))
        }
        if format == "date-time" && !Self.isTime(text) {
            errors.append(
                .invalid(
                    path().description, .string(text), "must be an RFC 3339 time, such as 2026-01-31T12:00:00Z"))
        }
        errors += patternErrors(text, at: path(), patterns)
        guard errors.isEmpty, format == "uri", ServerURL(text) == nil else { return errors }
        let form = "must be a URL with a host name or an address, a port from 1 to 65535, and no user name"
        return [.invalid(path().description, .string(text), form)]
    }

    /// Whether the text is a time as in Kubernetes, without RFC 3339's lower-case letters and leap seconds. Go
    /// programs cannot parse either, and fail to read a whole list because of one such time.
    private static func isTime(_ text: String) -> Bool {
        let isPlain = !text.utf8.contains { $0 == UInt8(ascii: "t") || $0 == UInt8(ascii: "z") }
        return isPlain && !text.dropFirst(17).hasPrefix("60") && Timestamp(rfc3339: text) != nil
    }

    private func patternErrors(
        _ text: String, at path: @autoclosure () -> FieldPath, _ patterns: Patterns
    ) -> [FieldError] {
        guard let pattern else { return [] }
        guard text.utf8.count <= Self.patternInputLimit else {
            return [FieldError(.tooLong, path().description, "may not be more than \(Self.patternInputLimit) bytes")]
        }
        switch patterns.matches(pattern, text) {
        case true?: return []
        case false?:
            let meaning = patternMeaning.map { "must be \($0)" } ?? "should match '\(pattern)'"
            return [.invalid(path().description, .string(text), meaning)]
        case nil:
            let meaning = "the pattern '\(pattern)' of its schema is not a valid regular expression"
            return [.invalid(path().description, .string(text), meaning)]
        }
    }

    private func numberErrors(_ value: JSONValue, at path: @autoclosure () -> FieldPath) -> [FieldError] {
        guard let number = value.doubleValue else { return [] }
        func invalid(_ what: String) -> [FieldError] { [.invalid(path().description, value, "must be \(what)")] }
        switch (minimum, maximum) {
        case (let low?, let high?) where number < Double(low) || number > Double(high):
            return invalid("between \(low) and \(high), inclusive")
        case (let low?, _) where number < Double(low): return invalid("at least \(low)")
        case (_, let high?) where number > Double(high): return invalid("at most \(high)")
        default: return []
        }
    }
}
