import APIServer
import CorbelAPI
import Effects
import ResourceClient
import ResourceStore
import TestSupport

@testable import Console

/// The console over an API server in memory, with a minimal browser.
struct TestConsole {
    static let admin = UserInfo(name: "ada", groups: [UserInfo.mastersGroup, UserInfo.authenticatedGroup])
    static let token = "a-good-token"

    let time = ManualClock()
    let store = MemoryStore()
    let api: APIServer
    let console: ConsoleHandler

    init(
        authorizer: any Authorizer = MastersAuthorizer(), provider: (any SignInProvider)? = nil
    ) async throws {
        let api = APIServer(
            .init(registry: .hub, authorizer: authorizer, version: "1.2.3"), store: store, clock: time,
            random: CountedRandom())
        self.api = api
        console = ConsoleHandler(
            client: { api.client(as: $0) },
            userOfToken: { token in
                guard token == Self.token else { throw StatusError(.unauthorized, "wrong token") }
                return Self.admin
            }, provider: provider, time: time)
        _ = try await client.create(Namespace(name: "default"), by: "test")
    }

    var client: any ResourceClient { api.client(as: Self.admin) }

    /// Stores an object with its status.
    func put<Kind: TypedResource>(_ object: Kind) async throws {
        var stored = try await client.create(object, by: "test")
        stored.json["status"] = object.json["status"]
        _ = try await client.updateStatus(stored, by: "test")
    }

    func get(
        _ path: String, as user: UserInfo = admin, signInCookie: String = "", isCrossOrigin: Bool = false
    ) async -> Reply {
        let parts = path.split(separator: "?", maxSplits: 1)
        var request = APIRequest(method: "GET", path: String(parts[0]), accept: "text/html", user: user)
        if parts.count == 2 { request.query = (try? FormEncoding.decode(parts[1])) ?? [] }
        request.signInCookie = signInCookie
        request.isCrossOrigin = isCrossOrigin
        return Reply(await console.handle(request))
    }

    func post(
        _ path: String, _ fields: [String: String], as user: UserInfo = admin, isCrossOrigin: Bool = false
    ) async -> Reply {
        let body = fields.map { "\($0.key)=\($0.value)" }.joined(separator: "&")
        var request = APIRequest(method: "POST", path: path, body: Array(body.utf8), user: user)
        request.isCrossOrigin = isCrossOrigin
        return Reply(await console.handle(request))
    }
}

/// A response as a browser sees it.
struct Reply {
    var status = 0
    var text = ""
    var fields: [String: String] = [:]

    init(_ response: APIResponse) {
        guard case .document(let document) = response else { return }
        status = document.status
        text = String(decoding: document.body, as: UTF8.self)
        fields = Dictionary(document.fields.map { ($0.name, $0.value) }) { "\($0), \($1)" }
    }

    /// The hidden fields of the page's forms, as a browser would send them back.
    var hiddenFields: [String: String] {
        let found = text.matches(of: /<input type="hidden" name="([^"]*)" value="([^"]*)">/)
        return Dictionary(found.map { (String($0.1), String($0.2)) }) { first, _ in first }
    }
}
