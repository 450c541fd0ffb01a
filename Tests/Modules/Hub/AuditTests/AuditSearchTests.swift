import APIServer
import CorbelAPI
import TestSupport
import Testing

@testable import Audit

@Suite("Search in the audit log")
struct AuditSearchTests {
    private static let ada = "corbel:tenant:acme:ada"
    private static let eve = "corbel:tenant:rival:eve"
    private static let secret = "/api/v1/namespaces/acme--berlin/secrets/till"

    private func query(_ parameters: [String: String]) throws -> AuditQuery { try AuditQuery { parameters[$0] } }

    private func entry(_ user: String, _ path: String, _ code: Int, as other: String? = nil) -> AuditEntry {
        var request = APIRequest(method: "PUT", path: path, user: UserInfo(name: user, groups: []), source: "10.0.0.9")
        request.userAgent = "kubectl"
        var json = AuditRecord(request, code: code, at: Timestamp(seconds: 1000)).json
        json["impersonated"] = other.map { ["name": .string($0)] }
        return AuditEntry(json: json)
    }

    @Test("Pages return each record once, newest first", arguments: [(7, 1 << 20), (500, 1500)])
    func pagesThroughEverything(limit: Int, budget: Int) async throws {
        let fixture = try await AuditFixture.written(40, fileBytes: 4000, fileCount: 100)
        try #require(fixture.logs.count > 2)
        var search = AuditSearch(AuditFixture.directory, files: fixture.files)
        (search.chunkSize, search.budget) = (1500, budget)
        var query = try query(["limit": "\(limit)"])
        var pages: [[String]] = []
        repeat {
            let page = try await search.page(query)
            pages.append(page.entries.map(\.name))
            query.continueToken = page.continueToken
        } while !query.continueToken.isEmpty && pages.count < 100
        #expect(Array(pages.joined()) == (0..<40).reversed().map { "c\($0)" })
        #expect(pages.allSatisfy { $0.count <= 7 })
    }

    @Test("A time range selects its records")
    func selectsByTime() async throws {
        let fixture = AuditFixture()
        let log = try await fixture.open(fileBytes: 1000, fileCount: 100)
        let start = fixture.time.now
        for index in 0..<10 {
            await log.record(fixture.record("c\(index)"))
            fixture.time.pass(.seconds(60))
        }
        var query = AuditQuery()
        (query.since, query.until) = (start + .seconds(120), start + .seconds(240))
        let page = try await AuditSearch(AuditFixture.directory, files: fixture.files).page(query)
        #expect(page.entries.map(\.name) == ["c4", "c3", "c2"] && page.continueToken.isEmpty)
    }

    @Test("Routine requests can be left out, unless they were denied")
    func leavesOutRoutine() throws {
        let select = try query(["routine": "exclude"]).selector()
        let plan = "/plan/v1/namespaces/acme--berlin/resolve"
        #expect(select(entry(Self.ada, plan, 200)) == nil)
        #expect(select(entry(Self.ada, plan, 403)) != nil && select(entry(Self.ada, Self.secret, 200)) != nil)
    }

    @Test(
        "Each condition selects",
        arguments: [
            ("text", "TILL", "shop"), ("user", "ada", "ad"), ("verb", "update", "delete"), ("kind", "Secret", "User"),
            ("project", "acme--berlin", "berlin"), ("outcome", "failed", "denied"),
        ])
    func filters(name: String, matching: String, other: String) throws {
        let record = entry(Self.ada, Self.secret, 409)
        #expect(try query([name: matching]).selector()(record) != nil)
        #expect(try query([name: other]).selector()(record) == nil)
    }

    /// The tenant, the user, the path, the code, and the user that is shown; `nil` if the record is not.
    private static let visibility: [(String, String, String, Int, String?)] = [
        ("acme", ada, secret, 200, ada), ("acme", "admin", secret, 200, "admin"), ("acme", eve, secret, 403, ""),
        ("acme", eve, secret, 400, ""), ("acme", "bob", secret, 403, ""), ("rival", eve, secret, 403, eve),
        ("rival", ada, secret, 200, nil), ("default", "admin", secret, 200, nil),
        ("acme", "bob", "/apis/accounts.corbel.dev/v1alpha1/namespaces/acme--system/tokensignins", 200, ""),
        ("acme", eve, "/v2/acme--berlin/web/manifests/1", 403, ""),
        ("acme", "admin", "/api/v1/namespaces/acme--berlin", 200, "admin"),
        ("acme", "admin", "/apis/corbel.dev/v1alpha1/tenants/acme", 200, "admin"),
        ("default", "admin", "/apis/corbel.dev/v1alpha1/tenants/acme", 200, nil),
        ("default", "admin", "/api/v1/namespaces/kube-system/secrets/key", 200, nil),
        ("default", "admin", "/admin/v1/certificate", 200, nil),
        ("default", "bob", "/api/v1/namespaces/shop/secrets/till", 403, "bob"),
        ("default", eve, "/api/v1/namespaces/shop/secrets/till", 403, ""),
    ]

    @Test("A tenant sees its own records, and no user of another tenant", arguments: visibility)
    func confinesToTenant(tenant: String, user: String, path: String, code: Int, shown: String?) throws {
        #expect(try query(["tenant": tenant]).selector()(entry(user, path, code))?.user == shown)
    }

    @Test("Neither a record nor a condition reveals who is hidden")
    func hidesStrangers() throws {
        for record in [entry(Self.eve, Self.secret, 403), entry("admin", Self.secret, 403, as: Self.eve)] {
            let shown = try #require(try query(["tenant": "acme"]).selector()(record))
            let text = String(decoding: shown.json.encoded, as: UTF8.self)
            #expect(["rival", "10.0.0.9", "kubectl"].allSatisfy { !text.contains($0) }, "\(text)")
            for (name, value) in [("user", "eve"), ("text", "rival"), ("text", "10.0.0.9")] {
                #expect(try query(["tenant": "acme", name: value]).selector()(record) == nil)
            }
        }
    }
}
