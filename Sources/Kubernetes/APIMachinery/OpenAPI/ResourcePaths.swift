import CorbelAPI

/// The path items of one kind: every verb that the server supports, with its responses.
///
/// Watches are omitted. Their response is an endless stream, which OpenAPI cannot describe; clients learn of
/// them from discovery.
struct ResourcePaths {
    private let definition: ResourceDefinition
    private let model: String
    private let bodyTypes: [String]

    /// - Parameter bodyTypes: The media types in which the server accepts whole objects.
    init(_ definition: ResourceDefinition, bodyTypes: [String]) {
        self.definition = definition
        self.bodyTypes = bodyTypes
        model = OpenAPI.modelName(of: definition)
    }

    var items: [(path: String, item: JSONValue)] {
        let root = "/\(definition.groupVersion.path)"
        let collection = "\(scopePath)/\(definition.plural)"
        let object = "\(collection)/{name}"
        var items = [(collection, collectionItem), (object, objectItem)]
        if definition.isNamespaced { items.append(("\(root)/\(definition.plural)", allNamespacesItem)) }
        if definition.hasStatus { items.append(("\(object)/status", partItem("Status"))) }
        if definition.hasApprovalSubresource { items.append(("\(object)/approval", partItem("Approval"))) }
        if definition.hasFinalizeSubresource {
            let item: JSONValue = [
                "parameters": pathParameters(named: true), "put": partItem("Finalize")["put"] ?? [:],
            ]
            items.append(("\(object)/finalize", item))
        }
        if definition.scale != nil { items.append(("\(object)/scale", scaleItem)) }
        return items
    }

    /// The path item of a review kind, which clients can only create.
    var reviewItem: (path: String, item: JSONValue) {
        let item: JSONValue = [
            "parameters": pathParameters(named: false),
            "post": writing(operation(.create, ["201": OpenAPI.reference(model)]), body(model)),
        ]
        return ("\(scopePath)/\(definition.plural)", item)
    }

    private var scopePath: String {
        let root = "/\(definition.groupVersion.path)"
        return definition.isNamespaced ? "\(root)/namespaces/{namespace}" : root
    }

    private var allNamespacesItem: JSONValue { ["get": listOperation("ForAllNamespaces")] }

    private var collectionItem: JSONValue {
        var item: JSONValue = ["parameters": pathParameters(named: false), "get": listOperation()]
        if definition.isReadOnly { return item }
        item["post"] = writing(operation(.create, ["201": OpenAPI.reference(model)]), body(model))
        if definition.supportsDeleteCollection {
            let delete = operation(.deleteCollection, ["200": OpenAPI.reference(model + "List")])
            item["delete"] = deleting(delete, Parameters.selection)
        }
        return item
    }

    private var objectItem: JSONValue {
        var item = partItem("")
        if definition.isReadOnly { return item }
        // An object that a finalizer holds still exists and is returned. For one that is gone, there is a Status.
        let result: JSONValue = ["anyOf": [OpenAPI.reference(SharedModels.status), OpenAPI.reference(model)]]
        item["delete"] = deleting(operation(.delete, ["200": result]), [])
        return item
    }

    /// Returns the path item of the object, or of a subresource that writes a part of it.
    private func partItem(_ part: String) -> JSONValue {
        let whole = OpenAPI.reference(model)
        var get = operation(.read, suffix: part, ["200": whole])
        get["parameters"] = [Parameters.pretty]
        var item: JSONValue = ["parameters": pathParameters(named: true), "get": get]
        if definition.isReadOnly { return item }
        item["put"] = writing(operation(.replace, suffix: part, ["200": whole]), body(model))
        // An apply creates a missing object, but not through a subresource.
        let schemas = part.isEmpty ? ["200": whole, "201": whole] : ["200": whole]
        item["patch"] = patching(operation(.patch, suffix: part, schemas), definition.patchTypes)
        return item
    }

    private var scaleItem: JSONValue {
        func part(_ verb: Verb) -> JSONValue {
            var operation = operation(verb, suffix: "Scale", ["200": OpenAPI.reference(SharedModels.scale)])
            operation["x-kubernetes-group-version-kind"] = ["group": "autoscaling", "version": "v1", "kind": "Scale"]
            return operation
        }
        var get = part(.read)
        get["parameters"] = [Parameters.pretty]
        return [
            "parameters": pathParameters(named: true), "get": get,
            "put": writing(part(.replace), body(SharedModels.scale)),
            "patch": patching(part(.patch), definition.patchTypes),
        ]
    }
}

// Operations.
extension ResourcePaths {
    /// The name of an operation in identifiers; the raw value is the `x-kubernetes-action`.
    private enum Verb: String {
        case list
        case read = "get"
        case create = "post"
        case replace = "put"
        case patch, delete
        case deleteCollection = "deletecollection"

        var word: String {
            switch self {
            case .read: "read"
            case .create: "create"
            case .replace: "replace"
            case .deleteCollection: "deleteCollection"
            case .list, .patch, .delete: rawValue
            }
        }
    }

    /// - Parameter schemas: The schemas of successful responses by status code.
    private func operation(_ verb: Verb, suffix: String = "", _ schemas: [String: JSONValue]) -> JSONValue {
        let group =
            definition.group.isEmpty ? ["Core"] : definition.group.split { $0 == "." || $0 == "-" }.map(\.capitalized)
        let scope = definition.isNamespaced && suffix != "ForAllNamespaces" ? "Namespaced" : ""
        let name = verb.word + group.joined() + definition.version[...].capitalized + scope + definition.kind + suffix
        // Kubernetes lists 401 separately; all other failures have the same form.
        var responses: JSONValue = ["401": Self.failure("Unauthorized"), "default": Self.failure("Failure")]
        for (code, schema) in schemas { responses[code] = Self.response(code == "201" ? "Created" : "OK", schema) }
        return [
            "operationId": .string(name), "tags": [.string(group.joined() + "_" + definition.version)],
            "description": .string("\(verb.word) \(definition.kind)"), "x-kubernetes-action": .string(verb.rawValue),
            "x-kubernetes-group-version-kind": definition.groupVersionKind, "responses": responses,
        ]
    }

    private static func failure(_ description: String) -> JSONValue {
        response(description, OpenAPI.reference(SharedModels.status))
    }

    private static func response(_ description: String, _ schema: JSONValue) -> JSONValue {
        ["description": .string(description), "content": ["application/json": ["schema": schema]]]
    }

    private func listOperation(_ suffix: String = "") -> JSONValue {
        var operation = operation(.list, suffix: suffix, ["200": OpenAPI.reference(model + "List")])
        operation["parameters"] = .array(Parameters.list)
        return operation
    }

    private func writing(_ operation: JSONValue, _ body: JSONValue) -> JSONValue {
        var result = operation
        result["parameters"] = .array(Parameters.write)
        result["requestBody"] = body
        return result
    }

    private func patching(_ operation: JSONValue, _ types: [PatchType]) -> JSONValue {
        var content = JSONObject()
        for type in types {
            let model = type == .json ? SharedModels.jsonPatch : SharedModels.patch
            content[type.rawValue] = ["schema": OpenAPI.reference(model)]
        }
        var result = writing(operation, ["required": true, "content": .object(content)])
        if types.contains(.apply) { result["parameters"] = .array(Parameters.write + [Parameters.force]) }
        return result
    }

    private func deleting(_ operation: JSONValue, _ selection: [JSONValue]) -> JSONValue {
        var result = operation
        result["parameters"] = .array(selection + Parameters.delete)
        result["requestBody"] = body(SharedModels.deleteOptions, isRequired: false)
        return result
    }

    private func body(_ model: String, isRequired: Bool = true) -> JSONValue {
        var content = JSONObject()
        for type in bodyTypes { content[type] = ["schema": OpenAPI.reference(model)] }
        return ["required": .bool(isRequired), "content": .object(content)]
    }

    private func pathParameters(named: Bool) -> JSONValue {
        var names: [JSONValue] = []
        if named { names.append(Parameters.path("name", "The name of the object.")) }
        if definition.isNamespaced { names.append(Parameters.path("namespace", "The namespace of the object.")) }
        return .array(names)
    }
}

extension Substring {
    fileprivate var capitalized: String { prefix(1).uppercased() + dropFirst() }
}
