import APIMachinery
import CorbelAPI

/// `events.k8s.io/v1`, through which newer clients read and write the events of the core group. The view renames
/// fields in both directions; everything in between works on the core group's events.
struct EventView: Sendable {
    /// The RBAC verb of each method that writes.
    private static let writingVerbs = ["POST": "create", "PUT": "update", "PATCH": "patch"]
    private static let coreNames = Dictionary(Event.newerNames.map { ($0.value, $0.key) }) { first, _ in first }

    let server: APIServer
    let request: APIRequest
    let path: ResourcePath

    func respond() async throws -> APIResponse {
        try await authorizeWriting()
        let isList = request.method == "GET" && path.name.isEmpty && !request.flag("watch")
        // As in Kubernetes, a limit of 0 means no limit.
        let isUnpaginated = Int(request.parameter("limit") ?? "0") == 0
        if isList, isUnpaginated { return try await EventPages(view: self).respond() }
        return try await response(to: request)
    }

    /// Authorizes a write, so that the body is only read if the user may write it.
    private func authorizeWriting() async throws {
        guard let verb = Self.writingVerbs[request.method] else { return }
        _ = try await server.authorize(
            RequestAttributes(
                user: request.user, verb: verb, resource: Event.newerDefinition.groupResource,
                namespace: path.namespace, name: path.name))
    }

    func response(to request: APIRequest) async throws -> APIResponse {
        let handler = ResourceHandler(
            server: server, request: try Self.translated(request), path: path, definition: Event.definition)
        switch try await handler.respond() {
        case .document(let document): return try Self.toEventsGroup(document)
        case .stream(let contentType, let produce):
            return .stream(contentType: contentType) { try await produce(RenamingWriter(next: $0)) }
        case let other: return other
        }
    }

    private static func toEventsGroup(_ document: APIResponse.Document) throws -> APIResponse {
        guard document.contentType.hasPrefix("application/json") else { return .document(document) }
        var result = document
        result.body = toEventsGroup(try JSONValue(parsing: document.body, limits: .ownResponses)).encoded
        return .document(result)
    }

    // MARK: Requests

    private static func translated(_ request: APIRequest) throws -> APIRequest {
        var result = request
        // Ignore the entity tags: a 304 response has no body to rename fields in.
        result.ifNoneMatch = ""
        result.query = request.query.map { name, value in
            (name: name, value: name == "fieldSelector" ? coreSelector(value) : value)
        }
        guard writingVerbs[request.method] != nil, !request.body.isEmpty else { return result }
        var body = try request.document()
        if ["POST", "PUT"].contains(request.method) {
            let event = Event.newerDefinition.completingType(of: Unstructured(json: body))
            try Event.newerDefinition.requireType(event)
            body = event.json
            result.contentType = "application/json"
        }
        result.body = toCoreGroup(body).encoded
        return result
    }

    private static func coreSelector(_ text: String) -> String {
        text.split(separator: ",", omittingEmptySubsequences: false).map { term in
            let name = term.prefix { $0 != "." && $0 != "=" && $0 != "!" }
            return (coreNames[String(name)] ?? String(name)) + term.dropFirst(name.count)
        }.joined(separator: ",")
    }

    /// Returns an object, or a patch of any type, with the names of the core group.
    private static func toCoreGroup(_ body: JSONValue) -> JSONValue {
        if let operations = body.arrayValue { return .array(operations.map(coreOperation)) }
        var result = renamed(body, by: coreNames)
        if body["apiVersion"] != nil { result["apiVersion"] = .string(Event.definition.version) }
        return result
    }

    /// Translates an operation of a JSON patch, whose path starts with a field of the event.
    private static func coreOperation(_ operation: JSONValue) -> JSONValue {
        var result = operation
        for key in ["path", "from"] {
            guard let text = operation[key]?.stringValue, text.hasPrefix("/") else { continue }
            let name = text.dropFirst().prefix { $0 != "/" }
            result[key] = .string("/" + (coreNames[String(name)] ?? String(name)) + text.dropFirst(name.count + 1))
        }
        return result
    }

    // MARK: Responses

    /// Returns a response with the field names of `events.k8s.io/v1`: an event, or a list or table of events.
    fileprivate static func toEventsGroup(_ json: JSONValue) -> JSONValue {
        var result = json
        switch json["kind"]?.stringValue {
        case Event.definition.kind:
            result = renamed(json, by: Event.newerNames)
            result["apiVersion"] = .string(Event.newerDefinition.groupVersion.description)
        case Event.definition.listKind:
            result["items"] = .array((json["items"]?.arrayValue ?? []).map(toEventsGroup))
            result["apiVersion"] = .string(Event.newerDefinition.groupVersion.description)
        case "Table":
            let rows = (json["rows"]?.arrayValue ?? []).map { row in
                var row = row
                row["object"] = row["object"].map(toEventsGroup)
                return row
            }
            result["rows"] = .array(rows)
        default: break
        }
        return result
    }

    private static func renamed(_ object: JSONValue, by names: [String: String]) -> JSONValue {
        guard let fields = object.objectValue else { return object }
        return .object(JSONObject(fields.map { (names[$0.key] ?? $0.key, $0.value) }) { first, _ in first })
    }
}

/// Renames the fields of the events in a watch.
private struct RenamingWriter: LineWriter {
    let next: any LineWriter

    func write(_ lines: [[UInt8]]) async throws {
        let renamed = try lines.map { line in
            var event = try JSONValue(parsing: line, limits: .ownResponses)
            event["object"] = event["object"].map(EventView.toEventsGroup)
            return event.encoded + [0x0A]
        }
        try await next.write(renamed)
    }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) { next.whenDisconnected(body) }
}
