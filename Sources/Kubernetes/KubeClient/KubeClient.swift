public import APIMachinery
public import CorbelAPI
public import Effects
public import ResourceClient

/// A client of a Kubernetes API server over HTTP: the hub's, a site's, or any other.
public struct KubeClient: ResourceClient {
    let server: String
    let httpClient: any HTTPClient
    private let kinds: ServedKinds
    let headers: [HTTPRequest.Header]
    private static let metadataType =
        "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io,application/json"
    /// The maximum length of a response.
    private let responseLimit = 256 << 20

    /// - Parameters:
    ///   - server: The base of all URLs, such as `https://10.0.0.1:6443`.
    ///   - registry: The kinds whose paths the client knows.
    ///   - discoversKinds: Whether to use API discovery for kinds that are not in the registry. Objects of any kind can
    ///     then be read and written, in their own version.
    public init(
        server: String, httpClient: any HTTPClient, registry: ResourceRegistry, discoversKinds: Bool = false,
        userAgent: String = "corbel"
    ) {
        self.server = server.hasSuffix("/") ? String(server.dropLast()) : server
        self.httpClient = httpClient
        kinds = ServedKinds(registry, isComplete: !discoversKinds)
        headers = [HTTPRequest.Header("Accept", "application/json"), HTTPRequest.Header("User-Agent", userAgent)]
    }

    init(copying other: KubeClient, registry: ResourceRegistry) {
        server = other.server
        httpClient = other.httpClient
        headers = other.headers
        kinds = ServedKinds(registry, isComplete: other.kinds.isComplete)
    }

    public func get(_ key: ObjectKey) async throws -> Unstructured {
        Unstructured(json: try await call("GET", try await path(of: key)))
    }

    /// Corbel's servers do not send an unchanged object again. Kubernetes has no conditional reads, and
    /// always sends it.
    public func get(_ key: ObjectKey, unlessAt resourceVersion: String) async throws -> Unstructured? {
        let tag = HTTPRequest.Header("If-None-Match", "\"\(resourceVersion)\"")
        let request = HTTPRequest("GET", url(try await path(of: key), []), headers: headers + [tag])
        let response = try await httpClient.send(request, limit: responseLimit)
        if response.status == 304 { return nil }
        let object = Unstructured(json: try document(in: response, to: request))
        return object.resourceVersion == resourceVersion ? nil : object
    }

    public func exists(_ key: ObjectKey) async throws -> Bool {
        do {
            _ = try await call("GET", try await path(of: key), accept: Self.metadataType)
            return true
        } catch let error as StatusError where error.reason == .notFound {
            return false
        }
    }

    public func log(of pod: ObjectKey, _ options: PodLogOptions) async throws -> String {
        let query = [
            ("container", options.container), ("previous", "\(options.isPrevious)"),
            ("tailLines", "\(options.tailLines)"), ("limitBytes", "\(64 << 10)"),
        ]
        let request = HTTPRequest("GET", url(try await path(of: pod) + "/log", query), headers: headers)
        let response = try await httpClient.send(request, limit: responseLimit)
        guard response.status == 200 else { throw Self.error(status: response.status, body: response.body) }
        return String(repairing: response.body)
    }

    /// The most pages of a list.
    private static let pageLimit = 4000

    public func list(_ kind: GroupKind, _ options: ListOptions) async throws -> ResourceList {
        let definition = try await definition(of: kind)
        // Callers follow a list to its end, so the token that they get counts its pages.
        let position = options.continueToken.split(separator: " ", maxSplits: 1)
        let page = position.first.flatMap { Int($0) } ?? 0
        var options = options
        options.continueToken = String(position.last ?? "")
        let list = try await call("GET", Self.path(of: definition, options.namespace), query: Self.query(options))
        // In Kubernetes' responses, the items of a list have no type of their own. Views rely on it.
        let items = (list["items"]?.arrayValue ?? []).map { item in
            var item = item
            item["apiVersion"] = .string(definition.groupVersion.description)
            item["kind"] = .string(definition.kind)
            return Unstructured(json: item)
        }
        let next = list["metadata", "continue"]?.stringValue ?? ""
        guard next.isEmpty || next != options.continueToken && page < Self.pageLimit else {
            throw StatusError(.internalError, "the server's list of \(definition.plural) does not end")
        }
        return ResourceList(
            items: items, resourceVersion: list["metadata", "resourceVersion"]?.stringValue ?? "",
            continueToken: next.isEmpty ? "" : "\(page + 1) \(next)")
    }

    public func watch(
        _ kind: GroupKind, _ options: ListOptions
    ) async throws -> AsyncThrowingStream<WatchEvent, any Error> {
        if options.resourceVersion.isEmpty { throw StatusError.watchWithoutRevision }
        let query = Self.query(options) + [("watch", "true"), ("allowWatchBookmarks", "true")]
        let stream = try await httpClient.open(
            HTTPRequest("GET", url(try await path(of: kind, options.namespace), query), headers: headers))
        let lines = LineReader(stream.body)
        guard stream.status == 200 else {
            let body = try await lines.body(limit: 1 << 20)
            throw Self.error(status: stream.status, body: body)
        }
        return AsyncThrowingStream(unfolding: { try await lines.next().map(Self.event) })
    }

    public func create(_ object: Unstructured, _ options: WriteOptions) async throws -> Unstructured {
        let path = try await path(ofAll: object)
        return Unstructured(json: try await call("POST", path, query: Self.query(options), body: object.json))
    }

    public func update(
        _ object: Unstructured, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        let path = try await path(of: object, subresource?.rawValue)
        return Unstructured(json: try await call("PUT", path, query: Self.query(options), body: object.json))
    }

    public func patch(
        _ key: ObjectKey, _ type: PatchType, _ body: JSONValue, subresource: Subresource?, _ options: WriteOptions
    ) async throws -> Unstructured {
        let path =
            type == .apply
            ? try await path(of: Unstructured(json: body), subresource?.rawValue)
            : try await path(of: key, subresource?.rawValue)
        let json = try await call(
            "PATCH", path,
            query: Self.query(options) + (options.force ? [("force", "true")] : []), body: body,
            contentType: type.rawValue)
        return Unstructured(json: json)
    }

    public func delete(_ key: ObjectKey, _ options: DeleteOptions) async throws {
        _ = try await call("DELETE", try await path(of: key), body: Self.body(options))
    }

    public func evict(_ pod: ObjectKey, _ options: DeleteOptions) async throws {
        let eviction: JSONValue = [
            "apiVersion": "policy/v1", "kind": "Eviction",
            "metadata": ["name": .string(pod.name), "namespace": .string(pod.namespace)],
            "deleteOptions": Self.body(options),
        ]
        _ = try await call("POST", try await path(of: pod, "eviction"), body: eviction)
    }
}

// MARK: Requests

extension KubeClient {
    /// Returns the definition of a kind.
    ///
    /// - Parameter version: The requested version; `nil` for the one that the client knows, or that the server prefers.
    func definition(of kind: GroupKind, in version: GroupVersion? = nil) async throws -> ResourceDefinition {
        try await kinds.definition(of: kind, in: version) { try await discover(kind, in: version) }
    }

    static func path(of definition: ResourceDefinition, _ namespace: String?) -> String {
        let base = "/\(definition.groupVersion.path)"
        guard definition.isNamespaced, let namespace, !namespace.isEmpty else { return "\(base)/\(definition.plural)" }
        return "\(base)/namespaces/\(PercentEncoding.encode(namespace))/\(definition.plural)"
    }

    func path(of kind: GroupKind, _ namespace: String?) async throws -> String {
        Self.path(of: try await definition(of: kind), namespace)
    }

    func path(of key: ObjectKey, _ subresource: String? = nil) async throws -> String {
        let collection = Self.path(of: try await definition(of: key.kind), Self.namespaceOrDefault(key.namespace))
        return try Self.path(ofObject: key.name, subresource, in: collection)
    }

    /// Returns the path of the collection that an object belongs to, in the version of the object.
    private func path(ofAll object: Unstructured) async throws -> String {
        let version = GroupVersion(apiVersion: object.apiVersion)
        return Self.path(
            of: try await definition(of: object.groupKind, in: version), Self.namespaceOrDefault(object.namespace))
    }

    /// Returns the namespace of a single object. In Kubernetes, an empty one means `default` there, not all namespaces.
    private static func namespaceOrDefault(_ namespace: String) -> String { namespace.isEmpty ? "default" : namespace }

    private func path(of object: Unstructured, _ subresource: String?) async throws -> String {
        try Self.path(ofObject: object.name, subresource, in: try await path(ofAll: object))
    }

    /// Returns the path of an object. Its name comes from a user: a `?` in it must not lead to another object, and the
    /// unset variable of a script must not lead to all of them.
    ///
    /// - Throws: `notFound` if the name is empty.
    static func path(ofObject name: String, _ subresource: String? = nil, in collection: String) throws -> String {
        guard !name.isEmpty else { throw StatusError(.notFound, "the name of an object must not be empty") }
        let path = "\(collection)/\(PercentEncoding.encode(name))"
        return subresource.map { "\(path)/\($0)" } ?? path
    }

    func url(_ path: String, _ query: [(String, String)]) -> String {
        let text = query.map { "\($0.0)=\(PercentEncoding.encode($0.1))" }.joined(separator: "&")
        return server + path + (text.isEmpty ? "" : "?\(text)")
    }

    static func query(_ options: ListOptions) -> [(String, String)] {
        let candidates = [
            ("labelSelector", options.labelSelector), ("fieldSelector", options.fieldSelector),
            ("resourceVersion", options.resourceVersion), ("limit", options.limit == 0 ? "" : String(options.limit)),
            ("continue", options.continueToken),
        ]
        return candidates.filter { !$0.1.isEmpty }
    }

    private static func query(_ options: WriteOptions) -> [(String, String)] {
        [("fieldManager", options.fieldManager)] + (options.isDryRun ? [("dryRun", "All")] : [])
            + (options.validation.map { [("fieldValidation", $0.rawValue)] } ?? [])
    }

    /// Returns the headers of a request for responses in another format.
    func headers(accepting type: String) -> [HTTPRequest.Header] {
        headers.filter { $0.name != "Accept" } + [HTTPRequest.Header("Accept", type)]
    }

    private static func body(_ options: DeleteOptions) -> JSONValue {
        var body: JSONValue = ["apiVersion": "v1", "kind": "DeleteOptions"]
        if options.isDryRun { body["dryRun"] = ["All"] }
        body["propagationPolicy"] = options.propagationPolicy.map { .string($0.rawValue) }
        body["gracePeriodSeconds"] = options.gracePeriodSeconds.map { JSONValue($0) }
        body["preconditions", "uid"] = options.preconditions.uid.map { .string($0) }
        body["preconditions", "resourceVersion"] = options.preconditions.resourceVersion.map { .string($0) }
        return body
    }

    func call(
        _ method: String, _ path: String, query: [(String, String)] = [], body: JSONValue? = nil,
        contentType: String = "application/json", accept: String? = nil
    ) async throws -> JSONValue {
        var headers = accept.map(headers(accepting:)) ?? headers
        if body != nil { headers.append(HTTPRequest.Header("Content-Type", contentType)) }
        let request = HTTPRequest(method, url(path, query), headers: headers, body: body?.encoded ?? [])
        let response = try await httpClient.send(request, limit: responseLimit)
        return try document(in: response, to: request)
    }

    private func document(in response: HTTPResponse, to request: HTTPRequest) throws -> JSONValue {
        guard (200..<300).contains(response.status) else {
            throw Self.error(status: response.status, body: response.body)
        }
        do {
            return try JSONValue(
                parsing: response.body,
                limits: JSONLimits(bytes: responseLimit, values: JSONLimits().values + response.body.count / 16))
        } catch {
            throw StatusError(.internalError, "the response from \(request.url) is not JSON: \(error)")
        }
    }

    static func error(status: Int, body: [UInt8]) -> StatusError {
        if let json = try? JSONValue(parsing: body), json["kind"]?.stringValue == "Status" {
            return StatusError(json: json)
        }
        return StatusError(json: [
            "code": JSONValue(status), "message": .string("the server responded with status \(status)"),
        ])
    }

    private static func event(_ line: [UInt8]) throws -> WatchEvent {
        let json: JSONValue
        do {
            json = try JSONValue(parsing: line)
        } catch {
            throw StatusError(.serviceUnavailable, "a watch was interrupted in the middle of an event")
        }
        let object = Unstructured(json: json["object"] ?? [:])
        switch json["type"]?.stringValue {
        case "ADDED": return .added(object)
        case "MODIFIED": return .modified(object)
        case "DELETED": return .deleted(object)
        case "BOOKMARK": return .bookmark(resourceVersion: object.resourceVersion)
        default: throw StatusError(json: object.json)
        }
    }
}
