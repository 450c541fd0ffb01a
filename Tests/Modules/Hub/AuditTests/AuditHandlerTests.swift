import APIServer
import CorbelAPI
import Testing

@testable import Audit

@Suite("Audited requests")
struct AuditHandlerTests {
    /// Responds with a fixed status code.
    private struct FixedResponse: RequestHandler {
        var code = 200

        func handle(_ request: APIRequest) async -> APIResponse { .document(.init(status: code, body: [])) }
    }

    /// Responds as to a user who connects to a site.
    private struct StreamResponse: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            .stream(contentType: "application/octet-stream") { _ in }
        }
    }

    private static let ada = UserInfo(name: "ada", groups: ["devs"])
    private static let maps = "/api/v1/namespaces/default/configmaps"

    private func lines(_ requests: [APIRequest], code: Int = 200) async throws -> [JSONValue] {
        try await lines(requests, from: FixedResponse(code: code))
    }

    private func lines(_ requests: [APIRequest], from next: some RequestHandler) async throws -> [JSONValue] {
        let fixture = AuditFixture()
        let log = try await fixture.open()
        let handler = AuditHandler(
            next, log: log, time: fixture.time, readOnlyPaths: ["/registration/heartbeat"],
            hostGroup: "hosts")
        for request in requests { _ = await handler.handle(request) }
        let path = try #require(fixture.logs.first)
        return try fixture.lines(path).map { try JSONValue(parsing: Array($0.utf8)) }.filter {
            $0["event"] == "request"
        }
    }

    @Test(
        "Changes and denied requests are recorded, and reads are not",
        arguments: [
            ("GET", maps, 200, 0), ("GET", maps + "/a", 404, 0), ("GET", maps, 403, 1), ("GET", "/api", 401, 1),
            ("POST", maps, 201, 1), ("POST", maps, 409, 1), ("PUT", maps + "/a", 200, 1),
            ("PATCH", maps + "/a", 422, 1),
            ("DELETE", maps + "/a", 200, 1), ("DELETE", maps, 200, 1),
            ("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", 201, 0),
            ("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", 403, 1),
            ("POST", "/registration/v1alpha1/hosts", 200, 1), ("POST", "/registration/heartbeat", 200, 0),
            ("POST", "/registration/heartbeat", 403, 1),
        ])
    func recordsChangesAndDenials(method: String, path: String, code: Int, count: Int) async throws {
        let request = APIRequest(method: method, path: path, user: Self.ada)
        #expect(try await lines([request], code: code).count == count)
    }

    @Test(
        "A host's update of its own status leaves no line, unless it fails",
        arguments: [
            ("h1", "h1/status", 200, 0), ("h1", "h1/status", 403, 1), ("h1", "h1/status", 409, 1),
            ("h1", "h2/status", 200, 1), ("h1", "h1", 200, 1),
        ])
    func skipsOwnStatusUpdates(host: String, path: String, code: Int, count: Int) async throws {
        let request = APIRequest(
            method: "PATCH", path: "/apis/corbel.dev/v1alpha1/namespaces/a/edgehosts/" + path,
            user: UserInfo(name: EdgeHost.userName(namespace: "a", name: host), groups: ["hosts"]))
        #expect(try await lines([request], code: code).count == count)
    }

    @Test("A line has the users, the source, the object and the outcome of a request, and nothing of its body")
    func recordsMetadataOnly() async throws {
        let secret = "c2VjcmV0"
        let request = APIRequest(
            method: "PATCH", path: "/apis/corbel.dev/v1alpha1/namespaces/a/edgehosts/h/status",
            query: [("dryRun", "All"), ("fieldManager", secret)], userAgent: "kubectl/v1.32", body: Array(secret.utf8),
            user: Self.ada, impersonation: Impersonation(user: "bob", groups: ["ops"]), source: "10.0.0.9")
        let line = try #require(try await lines([request], code: 409).first)
        #expect(line["user"] == ["name": "ada", "groups": ["devs"]])
        #expect(line["impersonated"] == ["name": "bob", "groups": ["ops"]])
        #expect(line["source"] == "10.0.0.9" && line["userAgent"] == "kubectl/v1.32" && line["code"] == 409)
        #expect(line["verb"] == "patch" && line["dryRun"] == true)
        #expect(
            line["object"] == [
                "group": "corbel.dev", "version": "v1alpha1", "resource": "edgehosts", "subresource": "status",
                "namespace": "a", "name": "h",
            ])
        #expect(!line.encodedText.contains(secret))
    }

    @Test("Denied anonymous requests are limited, and do not displace other records")
    func limitsAnonymousDenials() async throws {
        let anonymous = APIRequest(method: "POST", path: Self.maps, user: .anonymous)
        let known = APIRequest(method: "POST", path: Self.maps, user: Self.ada)
        let found = try await lines(Array(repeating: anonymous, count: 1000) + [known], code: 403)
        #expect(found.count == 201 && found.last?["user", "name"] == "ada")
    }

    @Test("Other anonymous requests are limited too, and so are the failed ones of a user")
    func limitsFailedRequests() async throws {
        let anonymous = APIRequest(method: "POST", path: "/registration/v1alpha1/hosts", user: .anonymous)
        #expect(try await lines(Array(repeating: anonymous, count: 1000), code: 400).count == 200)
        let known = APIRequest(method: "POST", path: Self.maps, user: Self.ada)
        for code in [403, 404, 405, 503] {
            #expect(try await lines(Array(repeating: known, count: 500), code: code).count == 200, "\(code)")
        }
        #expect(try await lines(Array(repeating: known, count: 500), code: 201).count == 500)
    }

    @Test("Connections to sites are recorded, up to a limit for each user")
    func limitsSiteConnections() async throws {
        let request = APIRequest(method: "POST", path: "/connections/v1alpha1/clusters/a/site", user: Self.ada)
        let found = try await lines(Array(repeating: request, count: 500), from: StreamResponse())
        #expect(found.count == 200 && found.first?["path"] == "/connections/v1alpha1/clusters/a/site")
    }

    @Test("Each host is limited in the number and the length of its lines, whatever its requests")
    func limitsEachHost() async throws {
        func requests(_ host: String, _ path: String, _ count: Int) -> [APIRequest] {
            let user = UserInfo(name: host, groups: ["hosts"])
            return Array(repeating: APIRequest(method: "POST", path: path, user: user), count: count)
        }
        let found = try await lines(requests("h1", Self.maps, 2000) + requests("h2", Self.maps, 1), code: 404)
        #expect(found.count == 1001 && found.last?["user", "name"] == "h2")
        let long = try await lines(requests("h1", "/" + String(repeating: "\u{1}", count: 8000), 2000), code: 404)
        #expect(long.count < 500 && long.allSatisfy { $0.encoded.count < 3000 })
    }

    @Test("Changes are refused while the log cannot be written, and waiting lines are written afterwards")
    func rejectsChangesWhileUnwritable() async throws {
        let fixture = AuditFixture()
        let files = FailingFiles(fixture.files)
        let log = try await fixture.open(on: files)
        let handler = AuditHandler(FixedResponse(), log: log, time: fixture.time, hostGroup: "hosts")
        let change = APIRequest(method: "POST", path: Self.maps, user: Self.ada)
        files.isFull = true
        // The first change succeeds, since the failure is not known yet. Its line waits.
        #expect(await handler.handle(change).status == 200)
        #expect(await handler.handle(change).status == 503)
        #expect(await handler.handle(APIRequest(method: "GET", path: Self.maps, user: Self.ada)).status == 200)
        files.isFull = false
        #expect(await handler.handle(change).status == 200)
        await log.synchronize()
        let report = try await fixture.verify()
        #expect(report.isIntact && report.lines == 3)
    }
}

extension APIResponse {
    fileprivate var status: Int {
        if case .document(let document) = self { document.status } else { 0 }
    }
}
