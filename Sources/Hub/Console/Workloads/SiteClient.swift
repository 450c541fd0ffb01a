import APIMachinery
import APIServer
import CorbelAPI
import Effects
import HTML
import Operations
import Reports
import Synchronization
import WebUI

/// The Kubernetes API of a cluster's site, through the hub's gateway and with the user's role there.
final class SiteClient: Sendable {
    /// The most objects of a kind that a page reads.
    static let listLimit = 500

    /// The most bytes that a page reads. Parsed, they take up several times as much.
    private static let pageLimit = 32 << 20
    /// The most JSON values of one response: a thousand for each object. Each takes up to a hundred bytes.
    private static let valueLimit = 1000 * listLimit
    /// The most bytes of a text within an object. Escaped for HTML, it can be six times as long.
    private static let textLimit = 16 << 10

    private struct Reading {
        /// The age in seconds of the oldest response that the hub has served in place of the site.
        var age: Int?
        var isTruncated = false
        var bytesRead = 0
    }

    private let base: String
    private let cluster: ObjectKey
    private let http: InProcessHTTPClient
    private let reading = Mutex(Reading())

    init(of cluster: EdgeCluster, _ context: PageContext) {
        base = PageContext.baseURL + GatewayPath.api(of: cluster.key)
        self.cluster = cluster.key
        http = context.http
    }

    /// Says what the responses so far are missing.
    @HTMLBuilder var notices: HTML {
        let reading = reading.withLock { $0 }
        if let age = reading.age {
            HTML.notice(
                "The site does not respond. This is what you saw \(HumanDuration.text(.seconds(age))) ago.", .warning)
        }
        if reading.isTruncated {
            HTML.notice("Only the first \(Self.listLimit) entries of each list are shown.", .warning)
        }
    }

    /// - Parameter namespace: Empty for all namespaces.
    func list(
        _ kind: WorkloadKind, in namespace: String = "", _ query: [(name: String, value: String)] = []
    ) async throws -> [Unstructured] {
        let body = try await read(kind.path(in: namespace), query + [("limit", "\(Self.listLimit)")])
        let limits = JSONLimits(depth: 64, bytes: 16 << 20, values: min(Self.valueLimit, 1000 + body.count / 8))
        guard let list = (try? JSONValue(parsing: body, limits: limits)).map(shortened) else {
            throw StatusError(.internalError, "the site's list of \(kind.plural) is too large, or is not valid JSON")
        }
        if list["metadata", "continue"]?.stringValue?.isEmpty == false { reading.withLock { $0.isTruncated = true } }
        return (list["items"]?.arrayValue ?? []).map { item in
            var item = item.objectValue == nil ? [:] : item
            (item["apiVersion"], item["kind"]) = (.string(kind.apiVersion), .string(kind.groupKind.kind))
            return Unstructured(json: item)
        }
    }

    /// Like ``list(_:in:_:)``, but returns `nil` if the site does not serve the kind.
    func listIfServed(
        _ kind: WorkloadKind, in namespace: String = "", _ query: [(name: String, value: String)] = []
    ) async throws -> [Unstructured]? {
        do {
            return try await list(kind, in: namespace, query)
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }

    /// Returns an object for a page; `nil` if there is none.
    func find(_ kind: WorkloadKind, in namespace: String, name: String) async throws -> Unstructured? {
        try await listIfServed(kind, in: namespace, [("fieldSelector", "metadata.name=\(name)")])?.first
    }

    /// Returns an object that is neither shortened nor from the hub's cache, to change it.
    func current(_ kind: WorkloadKind, in namespace: String, name: String) async throws -> Unstructured {
        try object(in: await send(HTTPRequest("GET", base + kind.path(in: namespace, name: name))))
    }

    private func object(in response: HTTPResponse) throws -> Unstructured {
        guard let json = try? JSONValue(parsing: response.body, limits: JSONLimits(depth: 64, bytes: 3 << 20)) else {
            throw StatusError(.internalError, "the site's object is too large, or is not valid JSON")
        }
        return Unstructured(json: json)
    }

    /// Cuts all lists, maps and texts of a response, so that no page has to bound what it renders of them.
    private func shortened(_ value: JSONValue) -> JSONValue {
        if let text = value.stringValue, text.utf8.count > Self.textLimit {
            return .string(String(repairing: text.utf8.prefix(Self.textLimit)) + "…")
        }
        if value.arrayValue?.count ?? value.objectValue?.count ?? 0 > Self.listLimit {
            reading.withLock { $0.isTruncated = true }
        }
        if let elements = value.arrayValue { return .array(elements.prefix(Self.listLimit).map(shortened)) }
        guard let fields = value.objectValue else { return value }
        var object: JSONValue = [:]
        for (name, field) in fields.prefix(Self.listLimit) where name.utf8.count <= Self.textLimit {
            object[name] = shortened(field)
        }
        return object
    }

    /// Reads the workloads and the events of a namespace, all at once, since a round trip to a site is slow.
    func workloads(in namespace: String) async throws -> (objects: [Unstructured], events: [Event]) {
        let kinds = WorkloadKind.inTrees + [.event]
        let lists = try await withThrowingTaskGroup(of: (WorkloadKind, [Unstructured]).self) { group in
            for kind in kinds { group.addTask { (kind, try await self.list(kind, in: namespace)) } }
            return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        return (WorkloadKind.inTrees.flatMap { lists[$0] ?? [] }, (lists[.event] ?? []).map { Event($0) })
    }

    func read(_ path: String, _ query: [(name: String, value: String)]) async throws -> [UInt8] {
        let headers = [HTTPRequest.Header("Cache-Control", "stale-if-error")]
        let response = try await send(
            HTTPRequest("GET", "\(base)\(path)?\(FormEncoding.encode(query))", headers: headers))
        if let age = response.header("age").flatMap({ Int($0) }) { reading.withLock { $0.age = max($0.age ?? 0, age) } }
        let total = reading.withLock { reading in
            reading.bytesRead += response.body.count
            return reading.bytesRead
        }
        guard total <= Self.pageLimit else {
            throw StatusError(.serviceUnavailable, "the site has too much for one page; use `corbel connect`")
        }
        return response.body
    }

    /// - Parameter body: A merge patch for `PATCH`.
    @discardableResult
    func write(_ method: String, _ path: String, _ body: JSONValue = [:]) async throws -> HTTPResponse {
        let type = HTTPRequest.Header(
            "Content-Type", method == "PATCH" ? "application/merge-patch+json" : "application/json")
        return try await send(HTTPRequest(method, base + path, headers: [type], body: body.encoded))
    }

    /// Creates an object whose kind has a regular plural, and returns it as the site has stored it.
    @discardableResult
    func create<Object: Resource>(_ new: Object) async throws -> Object {
        let group = new.groupKind.group.isEmpty ? "api" : "apis"
        let path = "/\(group)/\(new.apiVersion)/namespaces/\(PercentEncoding.encode(new.namespace))/"
        return Object(json: try object(in: await write("POST", path + new.kind.lowercased() + "s", new.json)).json)
    }

    /// Deletes an object and what it owns, unless another object has taken its name.
    func delete(_ object: some Resource, of kind: WorkloadKind) async throws {
        let options: JSONValue = ["propagationPolicy": "Background", "preconditions": ["uid": .string(object.uid)]]
        try await write("DELETE", kind.path(in: object.namespace, name: object.name), options)
    }

    /// Sends a file to a DataVolume that waits for one.
    func upload(_ file: Upload, to dataVolume: ObjectKey) async throws {
        let url = PageContext.baseURL + GatewayPath.upload(to: dataVolume, in: cluster)
        _ = try await send(HTTPRequest("POST", url), streaming: file.next)
    }

    private func send(
        _ request: HTTPRequest, streaming body: APIRequest.StreamedBody? = nil
    ) async throws
        -> HTTPResponse
    {
        let response = try await http.send(request, streaming: body, limit: 16 << 20)
        guard response.status >= 300 else { return response }
        // Nothing else of a site's error is believed: it could ask the user to sign in again, for example.
        let message = (try? JSONValue(parsing: response.body.prefix(64 << 10)))?["message"]?.stringValue?.prefix(1000)
        let reasons: [Int: StatusError.Reason] = [
            400: .badRequest, 403: .forbidden, 404: .notFound, 409: .conflict, 422: .invalid,
        ]
        throw StatusError(
            reasons[response.status] ?? .serviceUnavailable,
            message.map(String.init) ?? "the site has responded with status \(response.status)")
    }
}
