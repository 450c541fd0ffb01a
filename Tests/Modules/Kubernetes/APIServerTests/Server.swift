import APIMachinery
import APIServer
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore
import TestSupport
import Testing

/// A server with an in-memory store, and short ways to send requests to it.
struct Server {
    static let admin = UserInfo(name: "admin", groups: [UserInfo.mastersGroup, "system:authenticated"])

    let clock: ManualClock
    let store: MemoryStore
    let api: APIServer

    /// Creates a server with the namespace `default`.
    init(
        registry: ResourceRegistry = .hub, authorizer: any Authorizer = MastersAuthorizer(),
        plugins: [any AdmissionPlugin] = [], store: MemoryStore = MemoryStore()
    ) async throws {
        self.store = store
        clock = ManualClock()
        api = APIServer(
            .init(registry: registry, authorizer: authorizer, plugins: plugins, version: "1.2.3"), store: store,
            clock: clock, random: CountedRandom())
        _ = try await client.create(Namespace(name: "default"), by: "test")
    }

    /// Accesses the store and the clock of another server through `api`.
    init(api: APIServer, of other: Server) {
        clock = other.clock
        store = other.store
        self.api = api
    }

    var client: any ResourceClient { api.client(as: Self.admin) }

    static let configMaps = "/api/v1/namespaces/default/configmaps"
    static let secrets = "/api/v1/namespaces/default/secrets"
    static let hosts = "/apis/corbel.dev/v1alpha1/namespaces/default/edgehosts"

    /// Sends a request. The target may have a query after a `?`.
    func send(
        _ method: String, _ target: String, _ body: JSONValue? = nil, type: String = "application/json",
        accept: String = "application/json", as user: UserInfo = admin
    ) async -> Response {
        await send(method, target, bytes: body?.encoded ?? [], type: type, accept: accept, as: user)
    }

    func send(
        _ method: String, _ target: String, bytes: [UInt8], type: String = "application/json",
        accept: String = "application/json", as user: UserInfo = admin
    ) async -> Response {
        let request = request(method, target, bytes, type: type, accept: accept, user)
        switch await api.handle(request) {
        case .document(let document): return Response(document)
        case .stream, .content:
            Issue.record("\(method) \(target) responds with a stream")
            return Response(.init(status: 0, body: []))
        }
    }

    /// Returns the response to a request with fields that `send` does not set.
    func document(for request: APIRequest) async throws -> APIResponse.Document {
        guard case .document(let document) = await api.handle(request) else {
            throw StatusError(.internalError, "\(request.path) responds with a stream")
        }
        return document
    }

    private func request(
        _ method: String, _ target: String, _ body: [UInt8], type: String, accept: String, _ user: UserInfo
    ) -> APIRequest {
        let parts = target.split(separator: "?", maxSplits: 1)
        let query = (parts.count == 2 ? parts[1].split(separator: "&") : []).map { pair in
            let sides = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            return (name: sides[0], value: sides.count == 2 ? sides[1] : "")
        }
        return APIRequest(
            method: method, path: String(parts[0]), query: query, accept: accept, contentType: type,
            userAgent: "swift-testing/1.0", body: body, user: user)
    }

    /// Returns the whole body of a streamed response. `body` runs once the response has started.
    func stream(
        _ target: String, accept: String = "application/json", _ body: () async -> Void
    ) async throws -> [UInt8] {
        let request = request("GET", target, [], type: "", accept: accept, Self.admin)
        guard case .stream(_, let produce) = await api.handle(request) else {
            throw StatusError(.internalError, "\(target) responds with a document")
        }
        await body()
        let (stream, continuation) = AsyncStream.makeStream(of: [UInt8].self)
        try await produce(Pipe(continuation: continuation))
        continuation.finish()
        return await stream.reduce(into: []) { $0 += $1 }
    }

    /// Follows a watch while `body` runs.
    func watch(
        _ target: String, accept: String = "application/json", as user: UserInfo = admin,
        _ body: (inout Lines) async throws -> Void
    ) async throws {
        let target = target + (target.contains("?") ? "&" : "?") + "watch=true"
        guard
            case .stream(_, let produce) = await api.handle(request("GET", target, [], type: "", accept: accept, user))
        else { throw StatusError(.internalError, "\(target) responds with a document") }
        let (stream, continuation) = AsyncStream.makeStream(of: [UInt8].self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                defer { continuation.finish() }
                do {
                    try await produce(Pipe(continuation: continuation))
                } catch is CancellationError {
                    return
                }
            }
            var lines = Lines(stream)
            try await body(&lines)
            group.cancelAll()
        }
    }

    @discardableResult
    func createConfigMap(
        _ name: String, _ data: [String: String] = [:], labels: [String: String] = [:]
    ) async -> Response {
        await send("POST", Self.configMaps, configMap(name, data, labels: labels))
    }
}

func configMap(_ name: String, _ data: [String: String] = [:], labels: [String: String] = [:]) -> JSONValue {
    [
        "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": .string(name), "labels": JSONValue(labels)],
        "data": JSONValue(data),
    ]
}

/// Runs a loop of the server while `body` runs, and then cancels it.
func running(
    _ loop: @escaping @Sendable () async throws -> Void, _ body: () async throws -> Void
) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
            do { try await loop() } catch is CancellationError { return }
        }
        try await body()
        group.cancelAll()
    }
}

/// A client that accepts everything, line by line, and never disconnects.
struct Pipe: LineWriter {
    let continuation: AsyncStream<[UInt8]>.Continuation

    func write(_ lines: [[UInt8]]) async throws {
        try Task.checkCancellation()
        for line in lines { continuation.yield(line) }
    }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
}

/// The events of a watch, one by one.
struct Lines {
    private var iterator: AsyncStream<[UInt8]>.AsyncIterator

    init(_ stream: AsyncStream<[UInt8]>) { iterator = stream.makeAsyncIterator() }

    /// Returns the next event, or `nil` at the end of the watch.
    mutating func next() async throws -> JSONValue? { try await iterator.next().map { try JSONValue(parsing: $0) } }

    /// Reads events and expects them to match `expected`, each written as `TYPE name`. `END` stands for the end of the
    /// watch.
    mutating func expect(_ expected: [String], sourceLocation: SourceLocation = #_sourceLocation) async throws {
        var seen: [String] = []
        for _ in expected { seen.append(try await next().map(\.summary) ?? "END") }
        #expect(seen == expected, sourceLocation: sourceLocation)
    }
}

extension JSONValue {
    fileprivate var summary: String {
        let name = self["object", "metadata", "name"]?.stringValue ?? self["object", "reason"]?.stringValue ?? ""
        return (self["type"]?.stringValue ?? "?") + " " + name
    }

    var names: [String] { (self["items"]?.arrayValue ?? []).compactMap { $0["metadata", "name"]?.stringValue } }

    /// The resourceVersion of an object or a list.
    var revision: String { self["metadata", "resourceVersion"]?.stringValue ?? "" }
}

/// The response of a server.
struct Response {
    var status: Int
    var contentType: String
    var warnings: [String]
    var body: [UInt8]
    var json: JSONValue

    init(_ document: APIResponse.Document) {
        status = document.status
        contentType = document.contentType
        warnings = document.warnings
        body = document.body
        guard !contentType.contains("protobuf") else {
            json = .null
            return
        }
        do {
            json = try JSONValue(parsing: document.body)
        } catch {
            json = .null
            Issue.record("the response is not JSON: \(error)")
        }
    }

    var reason: String { json["reason"]?.stringValue ?? "" }
    var message: String { json["message"]?.stringValue ?? "" }
    var object: Unstructured { Unstructured(json: json) }
    var causes: [String] {
        (json["details", "causes"]?.arrayValue ?? []).compactMap {
            $0["field"]?.stringValue ?? $0["reason"]?.stringValue
        }
    }
}
