import ContentStore
import CorbelAPI
import Effects
import OCI
import RegistryClient
import TestSupport
import Testing

/// Covers what public registries do and the hub's does not. `BundleCommandTests` has the client talk to the hub.
@Suite("Registry client")
struct RegistryClientTests {
    private static let repository = Repository.content(of: "shop")
    private static let blob = Array("0123456789".utf8)
    private static let credentials = RegistryCredentials(username: "ada", password: "secret")

    private func read(
        from offset: Int64 = 0, url: String = "https://registry.example", _ http: ScriptedHTTPClient,
        reachesOtherHosts: Bool = true
    ) async throws -> [UInt8] {
        let client = RegistryClient(
            url: url, http: http, credentials: Self.credentials, reachesOtherHosts: reachesOtherHosts)
        return try await client.readBlob(Digest(of: Self.blob), in: Self.repository, from: offset).reduce([], +)
    }

    private static func authorization(_ request: HTTPRequest) -> String? {
        request.headers.first { $0.name == "Authorization" }?.value
    }

    @Test(
        "A challenge is answered, and the storage that the registry redirects to gets no credentials",
        arguments: [
            (#"Basic realm="registry""#, "Basic YWRhOnNlY3JldA=="),
            (
                #"Bearer realm="https://auth.example/t",service="r",scope="repository:shop/content:pull,push""#,
                "Bearer T"
            ),
        ])
    func authenticates(challenge: String, expected: String) async throws {
        let http = ScriptedHTTPClient { request in
            switch (request.url, Self.authorization(request)) {
            case ("https://auth.example/t?scope=repository%3Ashop%2Fcontent%3Apull%2Cpush&service=r", let given):
                HTTPResponse(
                    status: given == Self.credentials.basicAuthorization ? 200 : 401,
                    body: Array(#"{"token":"T"}"#.utf8))
            case ("https://storage.example/b?signature=1", let given):
                HTTPResponse(status: given == nil ? 200 : 400, body: Self.blob)
            case (_, expected):
                HTTPResponse(status: 307, headers: [.init("location", "https://storage.example/b?signature=1")])
            default: HTTPResponse(status: 401, headers: [.init("www-authenticate", challenge)])
            }
        }
        #expect(try await read(http) == Self.blob)
        #expect(http.calls.first.flatMap(Self.authorization) == nil)
        // This storage ignores ranges.
        #expect(try await read(from: 7, http) == Array("789".utf8))
    }

    @Test(
        "No request goes to a URL that is unsafe",
        arguments: [
            ("http://registry.example", "", true, 0), ("http://127.0.0.1.example", "", true, 0),
            ("https://registry.example", "http://registry.example/b", true, 1),
            ("https://registry.example", "http://127.0.0.1:2379/b", true, 1),
            ("https://registry.example", "https://storage.example/b", false, 1),
            ("http://127.0.0.1:5000", "/again", true, 11),
        ])
    func refuses(url: String, location: String, reachesOtherHosts: Bool, requests: Int) async {
        let http = ScriptedHTTPClient { _ in HTTPResponse(status: 302, headers: [.init("Location", location)]) }
        await #expect(throws: StatusError.self) { try await read(url: url, http, reachesOtherHosts: reachesOtherHosts) }
        #expect(http.calls.count == requests)
    }

    @Test("Tags are read from all pages, and a manifest must have the digest that was requested")
    func pagesAndDigests() async throws {
        let http = ScriptedHTTPClient { request in
            let next = HTTPRequest.Header("Link", #"</v2/shop/content/tags/list?last=b>; rel="next""#)
            let isFirst = request.url.hasSuffix("/list")
            let json: JSONValue = ["schemaVersion": 2, "tags": isFirst ? ["b"] : ["a"]]
            return HTTPResponse(status: 200, headers: isFirst ? [next] : [], body: json.encoded)
        }
        let client = RegistryClient(url: "https://registry.example", http: http)
        #expect(try await client.tags(in: Self.repository) == ["a", "b"])
        #expect(try await client.manifest(.tag("a"), in: Self.repository) != nil)
        await #expect(throws: StatusError.self) {
            try await client.manifest(.digest(Digest(of: Self.blob)), in: Self.repository)
        }
    }

    @Test("An interrupted upload continues after a pause, with the bytes that the registry lacks")
    func resumesUpload() async throws {
        let bytes = [UInt8](repeating: 7, count: 9 << 20)
        let http = ScriptedHTTPClient { request in
            let location = HTTPRequest.Header("Location", "/upload?state=1")
            switch request.method {
            case "HEAD": return HTTPResponse(status: 404)
            case "PATCH": throw StatusError(.timeout, "the link is down")
            case "GET": return HTTPResponse(status: 204, headers: [location, .init("Range", "0-\(bytes.count - 4)")])
            default: return HTTPResponse(status: 202, headers: [location])
            }
        }
        let clock = ManualClock()
        let client = RegistryClient(url: "https://registry.example", http: http, time: clock)
        async let written = client.writeBlob(bytes, as: .bytes, in: Self.repository)
        await clock.waitForSleeper()
        #expect(http.calls.count == 3)
        clock.pass(.seconds(2))
        let blob = try await written
        #expect(http.calls.map(\.method) == ["HEAD", "POST", "PATCH", "HEAD", "GET", "PUT"])
        let last = try #require(http.calls.last)
        #expect(last.url == "https://registry.example/upload?state=1&digest=sha256%3A\(blob.digest.hexadecimal)")
        #expect(last.body.count == 3)
        #expect(last.headers.contains(.init("Content-Range", "\(bytes.count - 3)-\(bytes.count - 1)")))
    }

    @Test(
        "The most specific entry of an auth file is used",
        arguments: [
            ("docker.io/library/nginx", "hub"), ("quay.io/team/app", "team"), ("quay.io/teams/app", "quay"),
            ("quay.io.example/app", nil), ("ghcr.io/app", nil),
        ] as [(String, String?)])
    func authFile(name: String, user: String?) {
        let file: JSONValue = [
            "auths": [
                "https://index.docker.io/v1/": ["auth": .string(Base64.encode(Array("hub:a:b".utf8)))],
                "quay.io": ["username": "quay", "password": "a"],
                "quay.io/team": ["username": "team", "password": "a"],
                "ghcr.io": [:],
            ]
        ]
        #expect(RegistryCredentials(authFile: file, for: name)?.username == user)
    }
}
