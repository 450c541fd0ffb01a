public import CorbelAPI

/// How a write treats fields that are unknown or duplicate: the query parameter `fieldValidation`.
public enum FieldValidation: String, Sendable, Hashable, CaseIterable {
    case strict = "Strict"
    case warn = "Warn"
    case ignore = "Ignore"

    /// Parses the parameter, which defaults to `Warn`.
    ///
    /// - Throws: ``FieldErrors`` for any other value.
    public init(parameter: String?) throws(FieldErrors) {
        guard let parameter, !parameter.isEmpty else {
            self = .warn
            return
        }
        guard let known = Self(rawValue: parameter) else {
            throw FieldErrors([
                .notSupported("fieldValidation", .string(parameter), supported: Self.allCases.map(\.rawValue))
            ])
        }
        self = known
    }
}

/// An object without the fields that its schema does not describe.
public struct PrunedObject: Sendable, Hashable {
    public var object: Unstructured
    /// The fields that were dropped, in the order of the object.
    public var unknownFields: [UnknownField]
    /// The paths of duplicate fields.
    public var duplicateFields: [String] = []

    /// One line per field, as clients print them.
    public var warnings: [String] {
        unknownFields.map { "unknown field \"\($0.path)\"" } + duplicateFields.map { "duplicate field \"\($0)\"" }
    }
}

extension ResourceDefinition {
    private static let metadataOnly = Schema.object("", ["metadata": .objectMeta])

    /// Drops the fields that the schema does not describe. In the metadata, and in built-in kinds, nulls and
    /// empty maps count as missing fields, since the programs that write those encode empty fields this way and
    /// do not distinguish them.
    public func prune(_ object: Unstructured) -> PrunedObject {
        let (pruned, unknown) = objectSchema.prune(object.json, at: "")
        var result = pruned.withoutEmptyFields(below: isBuiltIn ? objectSchema : Self.metadataOnly)
        // A null here requests a reset.
        if object.json["metadata", "managedFields"] == .null { result["metadata", "managedFields"] = .null }
        return PrunedObject(object: Unstructured(json: result), unknownFields: unknown)
    }

    /// Drops unknown fields, or rejects the object because of them.
    ///
    /// - Parameter duplicates: The paths of duplicate fields.
    /// - Returns: The object, with ``PrunedObject/warnings`` for the client. There are none if
    ///   `validation` is `ignore`.
    /// - Throws: ``StatusError`` of reason `BadRequest` if `validation` is `strict` and a field is
    ///   unknown or duplicate.
    public func admit(
        _ object: Unstructured, _ validation: FieldValidation, duplicates: [String] = []
    ) throws -> PrunedObject {
        var pruned = prune(object)
        pruned.duplicateFields = duplicates
        switch validation {
        case .warn: break
        case .ignore:
            pruned.unknownFields = []
            pruned.duplicateFields = []
        case .strict:
            guard pruned.warnings.isEmpty else {
                throw StatusError(
                    .badRequest,
                    "\(kind) in version \"\(version)\" cannot be handled as a \(kind): strict decoding error: "
                        + pruned.warnings.joined(separator: ", "), group: group, kind: kind, name: object.name)
            }
        }
        return pruned
    }

    /// Checks the fields of an applied configuration like ``admit(_:_:duplicates:)``. No manager can own a field that
    /// the schema does not describe, so such a field is rejected whatever `validation` is, with kube-apiserver's
    /// message and a suggestion for a misspelled name.
    public func admitApplied(
        _ object: Unstructured, _ validation: FieldValidation, duplicates: [String] = []
    ) throws -> PrunedObject {
        let unknown = prune(object).unknownFields
        guard unknown.isEmpty else {
            let fields = unknown.map { field in
                let similar = field.similar.joined(separator: " or ")
                return ".\(field.path): field not declared in schema"
                    + (similar.isEmpty ? "" : " (did you mean \(similar)?)")
            }.joined(separator: ", ")
            throw StatusError(
                .badRequest,
                "failed to create typed patch object (\(object.namespace)/\(object.name); \(groupVersion), "
                    + "Kind=\(kind)): \(fields)", group: group, kind: kind, name: object.name)
        }
        return try admit(object, validation, duplicates: duplicates)
    }

    /// Returns the object with the defaults of its schema.
    public func applyDefaults(to object: Unstructured) -> Unstructured {
        Unstructured(json: schema.applyDefaults(to: object.json))
    }

    /// Returns the object with the type that the path names if it has none itself. Built-in kinds may omit it, and
    /// the Python client does.
    public func completingType(of object: Unstructured) -> Unstructured {
        guard isBuiltIn, object.json.objectValue != nil else { return object }
        var result = object
        if object.apiVersion.isEmpty { result.json["apiVersion"] = .string(groupVersion.description) }
        if object.kind.isEmpty { result.json["kind"] = .string(kind) }
        return result
    }

    /// Checks that an object has the type that the path names.
    ///
    /// - Throws: ``StatusError`` of reason `BadRequest` if it does not.
    public func requireType(_ object: Unstructured) throws {
        guard object.json.objectValue != nil else {
            throw StatusError(.badRequest, "the body of the request must be an object, not \(object.json.typeName)")
        }
        guard object.apiVersion == groupVersion.description else {
            throw StatusError(
                .badRequest,
                "the API version in the data (\(object.apiVersion)) does not match the expected API version "
                    + "(\(groupVersion))"
            )
        }
        guard object.kind == kind else {
            throw StatusError(
                .badRequest, "the kind in the data (\(object.kind)) does not match the expected kind (\(kind))")
        }
    }
}

extension JSONValue {
    /// Returns the value without empty fields that `schema` describes: nulls and empty maps.
    fileprivate func withoutEmptyFields(below schema: Schema) -> JSONValue {
        guard hasEmptyFields(below: schema) else { return self }
        switch self {
        case .object(let fields) where schema.type == .object:
            return .object(
                fields.compactMapValues { key, value in
                    guard let child = schema.child(key) else { return value }
                    let rest = value.withoutEmptyFields(below: child)
                    return rest.isEmptyField(child) ? nil : rest
                })
        case .array(let elements):
            guard let items = schema.items?.schema else { return self }
            return .array(elements.map { $0.withoutEmptyFields(below: items) })
        default: return self
        }
    }

    private func hasEmptyFields(below schema: Schema) -> Bool {
        switch self {
        case .object(let fields) where schema.type == .object:
            fields.contains { key, value in
                schema.child(key).map { value.isEmptyField($0) || value.hasEmptyFields(below: $0) } ?? false
            }
        case .array(let elements):
            schema.items.map { items in elements.contains { $0.hasEmptyFields(below: items.schema) } } ?? false
        default: false
        }
    }

    private func isEmptyField(_ schema: Schema) -> Bool {
        isNull || (schema.additionalProperties != nil && self == [:])
    }
}
