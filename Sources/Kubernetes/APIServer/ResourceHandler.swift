import APIMachinery
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore

/// Handles one request on a resource: decodes, authorizes, calls the service, encodes.
struct ResourceHandler: Sendable {
    let server: APIServer
    let request: APIRequest
    let path: ResourcePath
    let definition: ResourceDefinition
    /// Which of the requested objects the user may see; none before the request is authorized.
    private(set) var visibility = Visibility.nothing

    init(server: APIServer, request: APIRequest, path: ResourcePath, definition: ResourceDefinition) {
        self.server = server
        self.request = request
        self.path = path
        self.definition = definition
    }

    private var service: ResourceService { server.service }

    private var target: Target { Target(definition: definition, namespace: path.namespace, name: path.name) }

    func respond() async throws -> APIResponse {
        let verb = try verb()
        try requireScope(verb)
        var authorized = self
        authorized.visibility = try await server.authorize(attributes(verb), selecting: selectedFields)
        // Check `Accept` first, so that nothing is written if no response can be sent.
        _ = try Representation.negotiate(request.accept)
        return try await authorized.route(verb)
    }

    private func route(_ verb: String) async throws -> APIResponse {
        switch path.subresource {
        case "": return try await respond(to: verb)
        case "status" where definition.hasStatus: return try await respond(to: verb)
        case "approval" where definition.hasApprovalSubresource: return try await respond(to: verb)
        case "finalize" where definition.hasFinalizeSubresource && verb == "update": return try await respond(to: verb)
        case "scale" where definition.scale != nil: return try await scale(verb)
        default: throw APIServer.noSuchPath
        }
    }

    // MARK: The request

    private func verb() throws -> String {
        if let verb = try verb(of: request.method) { return verb }
        let methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"]
        var error = MethodNotAllowed(allowed: try methods.filter { try verb(of: $0) != nil })
        if definition.isReadOnly {
            error.message = "\(definition.groupResource) is read-only: its objects are built into this server"
        }
        throw error
    }

    /// Returns the verb that a method stands for here; `nil` if the method is not supported.
    private func verb(of method: String) throws -> String? {
        let isCollection = path.name.isEmpty
        switch method {
        case "GET", "HEAD":
            let watches = path.subresource.isEmpty && request.flag("watch")
            return watches ? "watch" : isCollection ? "list" : "get"
        case _ where definition.isReadOnly: return nil
        case "POST" where isCollection: return "create"
        case "PUT" where !isCollection: return "update"
        case "PATCH" where !isCollection: return "patch"
        case "DELETE" where isCollection && definition.supportsDeleteCollection: return "deletecollection"
        case "DELETE" where !isCollection && path.subresource.isEmpty: return "delete"
        default: return nil
        }
    }

    /// Requires a namespace for namespaced resources, except to list and watch across namespaces.
    private func requireScope(_ verb: String) throws {
        let allowsAllNamespaces = ["list", "watch"].contains(verb)
        if definition.isNamespaced == path.namespace.isEmpty, !(definition.isNamespaced && allowsAllNamespaces) {
            throw APIServer.noSuchPath
        }
    }

    private func attributes(_ verb: String) -> RequestAttributes {
        var attributes = RequestAttributes(
            user: request.user, verb: verb, definition: definition, subresource: path.subresource,
            namespace: path.namespace, name: path.name)
        // Events are served in two groups, and a role names one of them.
        attributes.resource.group = path.groupVersion.group
        return attributes
    }

    /// The field selector of the request. An invalid one selects everything here, and fails the request later.
    private var selectedFields: FieldSelector {
        let text = request.parameter("fieldSelector")
        return text.flatMap { try? FieldSelector(parsing: $0, for: definition) } ?? .everything
    }

    private func respond(to verb: String) async throws -> APIResponse {
        switch verb {
        case "get": return try await get()
        case "list": return try await list()
        case "watch": return try await WatchHandler(self).respond()
        case "create":
            var context = try context()
            return try response(for: try await service.create(try body(&context), in: target, context))
        case "update":
            var context = try context()
            return try response(for: try await service.update(try body(&context), at: target, context))
        case "patch": return try await patch()
        case "delete": return try await delete()
        default: return try await deleteCollection()
        }
    }

    // MARK: Reading

    private func get() async throws -> APIResponse {
        let entry = try await service.entry(target)
        let wantsObject = try Representation.negotiate(request.accept) == .object
        if wantsObject && visibility.isEverything { return try conditionalResponse(for: entry) }
        let object = try entry.decoded()
        guard await visibility.shows(object) else { throw target.notFound }
        return try wantsObject ? conditionalResponse(for: entry) : response(for: object)
    }

    /// Returns the object, or a 304 response if the client already has its current revision (`If-None-Match`).
    /// Kubernetes always sends the object. Sites, however, poll their clusters every few seconds, over links that may
    /// be slow and expensive.
    private func conditionalResponse(for entry: StoreEntry) throws -> APIResponse {
        var document = APIResponse.Document(body: try entry.served())
        document.entityTag = entry.revision.resourceVersion
        return .document(document.conditional(ifNoneMatch: request.ifNoneMatch))
    }

    private func list() async throws -> APIResponse {
        if request.parameter("sendInitialEvents") != nil {
            throw ListQuery.invalidMatch(.forbidden("sendInitialEvents", "sendInitialEvents is forbidden for list"))
        }
        let query = try query()
        let representation = try Representation.negotiate(request.accept)
        let form: ListForm =
            switch representation {
            case .object: .objects
            case .metadata: .metadata
            case .table: .table(try printer())
            }
        return try await ListResponse(service: service, query: query, visibility: visibility, form: form).respond()
    }

    /// Returns the query for a list or a watch. A name in the path acts as a field selector.
    func query() throws -> ListQuery {
        var query = try ListQuery(request, definition, namespace: path.namespace)
        if !path.name.isEmpty { query.fields = FieldSelector(name: path.name) }
        return query
    }

    func printer() throws -> TablePrinter {
        let include = try IncludeObject(parameter: request.parameter("includeObject"))
        return TablePrinter(definition: definition, now: service.clock.now, includeObject: include)
    }

    // MARK: Writing

    private func patch() async throws -> APIResponse {
        let type = try patchType()
        var context = try context(isApply: type == .apply)
        // An apply may create the object, which requires permission to create it.
        if type == .apply {
            let create = attributes("create")
            if await !server.configuration.authorizer.allows(create) { context.createError = create.forbiddenError }
        }
        let patch = try request.document(&context.duplicateFields)
        return try response(for: try await service.patch(patch, type, at: target, context))
    }

    private func patchType() throws -> PatchType {
        guard let type = PatchType(mediaType: request.contentType), definition.patchTypes.contains(type) else {
            let accepted = definition.patchTypes.map(\.rawValue).joined(separator: ", ")
            throw StatusError(
                .unsupportedMediaType,
                "the body of the request was in an unknown format (\(request.contentType)) - accepted media types "
                    + "include: \(accepted)"
            )
        }
        return type
    }

    /// Kubernetes' parameter for deleting a stored object that cannot be read.
    private static let unreadableParameter = "ignoreStoreReadErrorWithClusterBreakingPotential"

    private func delete() async throws -> APIResponse {
        let context = try context()
        if request.flag(Self.unreadableParameter) {
            _ = try await server.authorize(attributes("unsafe-delete-ignore-read-errors"))
            if try await service.removeUnreadable(target, isDryRun: context.isDryRun) { return Self.success }
        }
        let result = try await service.delete(target, try deleteOptions(), context)
        if !result.isRemoved { return try response(for: result) }
        var details: JSONValue = [
            "name": .string(path.name), "kind": .string(definition.plural), "uid": .string(result.object.uid),
        ]
        if !definition.group.isEmpty { details["group"] = .string(definition.group) }
        return .json(["kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success", "details": details])
    }

    /// The maximum number of objects that the response to the deletion of a collection contains.
    private static let deletedPageSize = 500

    /// Deletes the objects in batches, so that only one batch is in memory at a time. Responds with the first page of
    /// the deleted objects and a continue token for the rest.
    private func deleteCollection() async throws -> APIResponse {
        var query = try query()
        query.limit = 0
        let options = try deleteOptions()
        let context = try context()
        var entries = try await SelectedEntries(query, visibility, in: service)
        repeat {
            for element in try await entries.next() {
                let each = Target(definition: definition, namespace: path.namespace, name: element.entry.name)
                do {
                    _ = try await service.delete(each, options, context)
                } catch let error as StatusError where error.reason == .notFound {
                    continue  // Another client has deleted the object.
                }
            }
        } while !entries.isAtEnd
        query.continuation = Continuation(revision: entries.revision, after: query.continuation?.after ?? "")
        (query.resourceVersion, query.acceptsAnyRevision, query.match) = (nil, false, nil)
        query.limit = Self.deletedPageSize
        return try await ListResponse(service: service, query: query, visibility: visibility).respond()
    }

    private func deleteOptions() throws -> DeleteOptions {
        var json = request.body.isEmpty ? [:] : try request.document()
        if let policy = request.parameter("propagationPolicy") { json["propagationPolicy"] = .string(policy) }
        if let orphans = request.optionalFlag("orphanDependents") { json["orphanDependents"] = .bool(orphans) }
        if let seconds = request.parameter("gracePeriodSeconds") {
            json["gracePeriodSeconds"] = Int(seconds).map { JSONValue($0) } ?? .string(seconds)
        }
        return try DeleteOptions(json: json)
    }

    private static let success = APIResponse.json([
        "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success",
    ])

    /// `/scale`: the replica count of an object, in a form common to all kinds (autoscaling/v1 Scale).
    private func scale(_ verb: String) async throws -> APIResponse {
        switch verb {
        case "get": return .json(try await service.scale(of: target))
        case "update": return .json(try await service.setScale(try request.document(), of: target, try context()))
        default:
            let type = try patchType()
            let context = try context(isApply: type == .apply)
            return .json(try await service.patchScale(try request.document(), type, of: target, context))
        }
    }

    // MARK: Bodies and responses

    private func context(isApply: Bool = false) throws -> WriteContext {
        let parameters = try WriteParameters(request, isApply: isApply)
        return WriteContext(
            user: request.user, manager: parameters.manager, validation: parameters.validation,
            isDryRun: parameters.isDryRun, force: parameters.force, subresource: path.subresource)
    }

    private func body(_ context: inout WriteContext) throws -> Unstructured {
        definition.completingType(of: Unstructured(json: try request.document(&context.duplicateFields)))
    }

    private func response(for result: WriteResult) throws -> APIResponse {
        let status = result.isCreated ? 201 : 200
        if let entry = result.entry, try Representation.negotiate(request.accept) == .object {
            return try response(for: entry, status: status, warnings: result.warnings)
        }
        return try response(for: result.object, status: status, warnings: result.warnings)
    }

    /// Responds with the stored bytes of the object.
    private func response(for entry: StoreEntry, status: Int = 200, warnings: [String] = []) throws -> APIResponse {
        var document = APIResponse.Document(status: status, body: try entry.served(), warnings: warnings)
        document.objectName = entry.name
        return .document(document)
    }

    private func response(for stored: Unstructured, status: Int = 200, warnings: [String] = []) throws -> APIResponse {
        let object = stored.visible
        let json: JSONValue
        switch try Representation.negotiate(request.accept) {
        case .object: json = object.json
        case .table:
            json = try printer().table(of: [object], listMetadata: ["resourceVersion": .string(object.resourceVersion)])
        case .metadata: json = PartialObjectMetadata.object(object)
        }
        return .json(json, status: status, warnings: warnings, objectName: object.name)
    }
}
