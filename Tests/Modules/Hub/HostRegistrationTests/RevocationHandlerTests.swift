import APIServer
import CorbelAPI
import HostRegistration
import ResourceClient
import Testing

@Suite("Revoked hosts")
struct RevocationHandlerTests {
    private struct AcceptingHandler: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse { .document(.init(body: [])) }
    }

    @Test("A revoked host is refused on every path, and everyone else is let through")
    func rejectsOnlyRevokedHosts() async throws {
        let hub = try await InMemoryHub()
        let handler = RevocationHandler(AcceptingHandler(), objects: hub.hosts.objects)
        func status(_ path: String, _ user: UserInfo) async -> Int {
            guard case .document(let response) = await handler.handle(APIRequest(method: "GET", path: path, user: user))
            else {
                return 0
            }
            return response.status
        }
        let (stolen, other) = (try await hub.approvedHost("h1"), try await hub.approvedHost("h2"))
        let paths = ["/v2/", "/registration/v1alpha1/nowhere", "/api", "/livez"]
        for path in paths { #expect(await status(path, stolen) == 200) }
        try await hub.change("h1") { $0.json["spec", "revoked"] = true }
        for path in paths {
            #expect(await status(path, stolen) == 403)
            #expect(await status(path, other) == 200)
            #expect(await status(path, .anonymous) == 200)
            // A host that a restored hub does not know has to be able to register again.
            let unknown = HostIdentity(namespace: "default", name: "h3").user(uid: "u")
            #expect(await status(path, unknown) == 200)
        }
    }
}
