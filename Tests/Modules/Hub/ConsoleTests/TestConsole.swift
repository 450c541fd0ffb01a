import APIServer
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore
import TestSupport
import WebUI

@testable import Console

/// The console over an API server in memory, with a minimal browser. The project `default` exists.
struct TestConsole {
    static let admin = UserInfo(name: "ada", groups: [UserInfo.mastersGroup, UserInfo.authenticatedGroup])
    /// A user without roles, unless the test's authorizer gives some.
    static let viewer = UserInfo(name: "viewer", groups: [UserInfo.authenticatedGroup])
    static let token = "a-good-token"

    let time = ManualClock()
    let store = MemoryStore()
    let fleet = FleetIndex()
    let api: APIServer
    let console: ConsoleHandler

    /// - Parameters:
    ///   - handlers: Returns further handlers of the hub by the prefixes of their paths, such as that of plans.
    ///   - configure: Sets a section's own services.
    init(
        authorizer: any Authorizer = MastersAuthorizer(), plugins: [any AdmissionPlugin] = [],
        routes: [Route] = RouteTable.all,
        handlers: (APIServer) -> [String: any RequestHandler] = { _ in [:] },
        configure: (inout ConsoleServices, APIServer) -> Void = { _, _ in }
    ) async throws {
        let api = APIServer(
            .init(registry: .hub, authorizer: authorizer, plugins: plugins, version: "1.2.3"), store: store,
            clock: time,
            random: CountedRandom())
        self.api = api
        var services = ConsoleServices(
            authorizer: authorizer,
            userOfToken: { token in
                guard token == Self.token else { throw StatusError(.unauthorized, "wrong token") }
                return Self.admin
            }, fleet: fleet, time: time, random: CountedRandom())
        configure(&services, api)
        let router = PathRouter(handlers(api).merging(["/": api]) { own, _ in own })
        console = ConsoleHandler(api: router, services: services, routes: routes)
        _ = try await client.create(Namespace(name: "default"), by: "test")
    }

    /// The API, as the administrator.
    var client: any ResourceClient { api.client(as: Self.admin) }

    /// Stores an object with its status.
    func put<Kind: TypedResource>(_ object: Kind) async throws {
        var stored = try await client.create(object, by: "test")
        guard Kind.definition.hasStatus else { return }
        stored.json["status"] = object.json["status"]
        _ = try await client.updateStatus(stored, by: "test")
    }

    /// - Parameter cookies: Such as ``Reply/cookies`` of an earlier response.
    func get(
        _ url: String, as user: UserInfo = admin, cookies: [String] = [], isCrossOrigin: Bool = false
    ) async -> Reply {
        await send(Self.request("GET", url, as: user, cookies: cookies, isCrossOrigin: isCrossOrigin))
    }

    /// Submits a form. The values are plain text.
    ///
    /// - Parameter lists: Fields with several values.
    func post(
        _ url: String, _ fields: [String: String] = [:], lists: [String: [String]] = [:], as user: UserInfo = admin,
        cookies: [String] = [], isCrossOrigin: Bool = false
    ) async -> Reply {
        var request = Self.request("POST", url, as: user, cookies: cookies, isCrossOrigin: isCrossOrigin)
        let all = lists.merging(fields.mapValues { [$0] }, uniquingKeysWith: +)
        let pairs = all.flatMap { name, values in values.map { (name: name, value: $0) } }
        request.body = Array(FormEncoding.encode(pairs).utf8)
        return await send(request)
    }

    /// Submits a form with a file, which arrives in pieces of `chunkSize` bytes.
    func upload(
        _ url: String, _ fields: [String: String] = [:], file: [UInt8], name: String = "file", chunkSize: Int = 1 << 16,
        as user: UserInfo = admin
    ) async -> Reply {
        let start = "--edge\r\nContent-Disposition: form-data; name="
        let head = fields.map { "\(start)\"\($0.key)\"\r\n\r\n\($0.value)\r\n" }.joined()
        let fileHead = "\(start)\"file\"; filename=\"\(name)\"\r\nContent-Type: application/octet-stream\r\n\r\n"
        let body = Chunks(Array((head + fileHead).utf8) + file + Array("\r\n--edge--\r\n".utf8))
        var request = Self.request("POST", url, as: user)
        request.contentType = "multipart/form-data; boundary=edge"
        request.streamedBody = { await body.next(chunkSize) }
        return await send(request)
    }

    /// Sends a request, after bringing the fleet index up to date as the hub's watches would.
    func send(_ request: APIRequest) async -> Reply {
        for kind in FleetIndex.kinds {
            fleet.replace(kind, with: (try? await client.list(kind, ListOptions()).items) ?? [])
        }
        return await Reply(reading: console.handle(request))
    }

    static func request(
        _ method: String, _ url: String, as user: UserInfo = admin, cookies: [String] = [], isCrossOrigin: Bool = false
    ) -> APIRequest {
        let parts = url.split(separator: "?", maxSplits: 1)
        let path = PercentEncoding.decode(parts[0], plusIsSpace: false) ?? ""
        var request = APIRequest(method: method, path: path, accept: "text/html", user: user, source: "192.0.2.7")
        if parts.count == 2 { request.query = (try? FormEncoding.decode(parts[1])) ?? [] }
        request.cookies = cookies
        request.isCrossOrigin = isCrossOrigin
        return request
    }
}

private actor Chunks {
    private var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { rest = bytes[...] }

    func next(_ size: Int) -> [UInt8]? {
        defer { rest = rest.dropFirst(size) }
        return rest.isEmpty ? nil : Array(rest.prefix(size))
    }
}

/// A response as a browser sees it.
struct Reply {
    var status = 0
    var bytes: [UInt8] = []
    var fields: [String: String] = [:]
    /// The cookies that the response sets or removes, as `name=value`.
    var cookies: [String] = []

    /// Reads a page or a download.
    init(reading response: APIResponse) async {
        var all: [(name: String, value: String)] = []
        switch response {
        case .document(let document): (status, bytes, all) = (document.status, document.body, document.fields)
        case .content(let content):
            (status, all) = (content.status, content.fields)
            while bytes.count < content.length {
                guard let chunk = try? await content.read(Int64(bytes.count)), !chunk.isEmpty else { break }
                bytes += chunk
            }
        case .stream: status = 200
        }
        fields = Dictionary(all.map { ($0.name, $0.value) }) { "\($0), \($1)" }
        cookies = all.filter { $0.name == "set-cookie" }.map { String($0.value.prefix { $0 != ";" }) }
    }

    var text: String { String(decoding: bytes, as: UTF8.self) }
    var location: String? { fields["location"] }

    /// The notice that a redirect passes to the next page.
    var notice: String? {
        HostCookie.notice.value(in: cookies).flatMap { PercentEncoding.decode($0[...], plusIsSpace: false) }
    }

    /// The page without the layout around it.
    var main: String { text.split(separator: "<main", maxSplits: 1).last.map(String.init) ?? "" }

    /// The hidden fields of the page's forms, as a browser would send them back.
    var hiddenFields: [String: String] {
        let found = main.matches(of: /<input type="hidden" name="([^"]*)" value="([^"]*)">/)
        return Dictionary(found.map { (String($0.1), Self.unescaped(String($0.2))) }) { first, _ in first }
    }

    private static func unescaped(_ text: String) -> String {
        [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#39;", "'"), ("&amp;", "&")].reduce(text) {
            $0.replacing($1.0, with: $1.1)
        }
    }
}

/// Lets all users list projects and read the objects of `default`, and masters do everything.
struct ProjectViewers: Authorizer {
    func allows(_ attributes: RequestAttributes) async -> Bool {
        let isVisible = attributes.namespace == "default" || attributes.resource == Namespace.definition.groupResource
        return isVisible && ["get", "list", "watch"].contains(attributes.verb)
            || attributes.user.groups.contains(UserInfo.mastersGroup)
    }

    func maySee(_: Unstructured, user _: UserInfo) async -> Bool { true }
}

extension FleetIndex {
    /// Reports a whole list.
    func replace(_ kind: GroupKind, with objects: [Unstructured]) {
        for object in objects { insert(listed: object) }
        let revision = objects.compactMap { Int($0.resourceVersion) }.max() ?? 0
        completeList(of: kind, with: Set(objects.map(\.key)), at: String(revision))
    }
}
