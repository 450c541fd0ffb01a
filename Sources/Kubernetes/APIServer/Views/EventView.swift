import APIMachinery
import CorbelAPI

/// `events.k8s.io/v1`, through which newer clients read and write the events of the core group. The view renames
/// fields in both directions; everything in between works on the core group's events.
struct EventView: Sendable {
    /// The verbs, as roles name them, of the methods that write.
    private static let writingVerbs = ["POST": "create", "PUT": "update", "PATCH": "patch"]
    private static let coreNames = Dictionary(Event.newerNames.map { ($0.value, $0.key) }) { first, _ in first }

    let server: APIServer
    let request: APIRequest
    let path: ResourcePath

    func respond() async throws -> APIResponse {
        try await authorizeWriting()
        let isList = request.method == "GET" && path.name.isEmpty && !request.flag("watch")
        // As in Kubernetes, a limit of 0 means no limit.
        let isWhole = Int(request.parameter("limit") ?? "0") == 0
        if isList, isWhole { return try await EventPages(view: self).respond() }
        return try await answer(to: request)
    }

    /// Authorizes a write, so that the body is only read if the user may write it.
    private func authorizeWriting() async throws {
        guard let verb = Self.writingVerbs[request.method] else { return }
        _ = try await server.authorize(
            RequestAttributes(
                user: request.user, verb: verb, resource: Event.newerDefinition.groupResource,
                namespace: path.namespace, name: path.name))
    }

    func answer(to request: APIRequest) async throws -> APIResponse {
        let handler = ResourceHandler(
            server: server, request: try Self.translated(request), path: path, definition: Event.definition)
        switch try await handler.respond() {
        case .document(let document): return try Self.shown(document)
        case .stream(let contentType, let produce):
            return .stream(contentType: contentType) { try await produce(RenamingWriter(next: $0)) }
        case let other: return other
        }
    }

    private static func shown(_ document: APIResponse.Document) throws -> APIResponse {
        guard document.contentType.hasPrefix("application/json") else { return .document(document) }
        var result = document
        result.body = shown(try JSONValue(parsing: document.body, limits: .ownAnswers)).encoded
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
        result.body = stored(body).encoded
        return result
    }

    private static func coreSelector(_ text: String) -> String {
        text.split(separator: ",", omittingEmptySubsequences: false).map { term in
            let name = term.prefix { $0 != "." && $0 != "=" && $0 != "!" }
            return (coreNames[String(name)] ?? String(name)) + term.dropFirst(name.count)
        }.joined(separator: ",")
    }

    /// Returns an object, or a patch of any type, with the names of the core group.
    private static func stored(_ body: JSONValue) -> JSONValue {
        if let operations = body.arrayValue { return .array(operations.map(coreOperation)) }
        var result = renamed(body, by: coreNames)
        if body["apiVersion"] != nil { result["apiVersion"] = .string(Event.definition.version) }
        return result
    }

    /// Translates an operation of a JSON patch, whose path begins with a field of the event.
    private static func coreOperation(_ operation: JSONValue) -> JSONValue {
        var result = operation
        for key in ["path", "from"] {
            guard let text = operation[key]?.stringValue, text.hasPrefix("/") else { continue }
            let name = text.dropFirst().prefix { $0 != "/" }
            result[key] = .string("/" + (coreNames[String(name)] ?? String(name)) + text.dropFirst(name.count + 1))
        }
        return result
    }

    // MARK: Answers

    /// Returns a response with the newer names: an event, or a list or table of events.
    fileprivate static func shown(_ answer: JSONValue) -> JSONValue {
        var result = answer
        switch answer["kind"]?.stringValue {
        case Event.definition.kind:
            result = renamed(answer, by: Event.newerNames)
            result["apiVersion"] = .string(Event.newerDefinition.groupVersion.description)
        case Event.definition.listKind:
            result["items"] = .array((answer["items"]?.arrayValue ?? []).map(shown))
            result["apiVersion"] = .string(Event.newerDefinition.groupVersion.description)
        case "Table":
            let rows = (answer["rows"]?.arrayValue ?? []).map { row in
                var row = row
                row["object"] = row["object"].map(shown)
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
            var event = try JSONValue(parsing: line, limits: .ownAnswers)
            event["object"] = event["object"].map(EventView.shown)
            return event.encoded + [0x0A]
        }
        try await next.write(renamed)
    }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) { next.whenDisconnected(body) }
}
