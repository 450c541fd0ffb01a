import APIServer
import CorbelAPI
import Digests
import Effects
import EffectsLinux
import Hub
import PKI
import Testing

@Suite("Server port", .timeLimit(.minutes(3)))
struct TransportTests {
    @Test(
        "Both versions of HTTP are available to clients with a certificate",
        arguments: [("--http1.1", "1.1"), ("--http2", "2")])
    func servesBothHTTPVersions(option: String, version: String) async throws {
        try await RunningHub.with { hub in
            let response = try await hub.curl("/api/v1/namespaces/default", [option])
            #expect(response.head == "200 \(version)")
            #expect(response.body.contains("\"kind\":\"Namespace\""))
            #expect(try await hub.curl("/readyz", [option], isAnonymous: true).body == "ok")
        }
    }

    @Test("Anonymous clients and invalid bearer tokens are refused")
    func rejectsUnauthenticatedClients() async throws {
        try await RunningHub.with { hub in
            for path in ["/api", "/api/v1/namespaces", "/openapi/v3", "/apis/corbel.dev/v1alpha1/edgehosts"] {
                let response = try await hub.curl(path, isAnonymous: true)
                #expect(response.head.hasPrefix("403"), "\(path)")
            }
            let token = try await hub.curl("/api", ["-H", "Authorization: Bearer x"], isAnonymous: true)
            #expect(token.head.hasPrefix("401"))
            #expect(try await hub.curl("/version", isAnonymous: true).head.hasPrefix("200"))
        }
    }

    @Test(
        "A body that is too long gets 413, and one that is not JSON gets 400",
        arguments: ["--http1.1", "--http2"])
    func rejectsInvalidBodies(option: String) async throws {
        try await RunningHub.with { hub in
            try await hub.write("long", String(repeating: " ", count: 4 << 20))
            let path = "/api/v1/namespaces/default/configmaps"
            let json = ["-H", "Content-Type: application/json", "-H", "Expect:"]
            let long = try await hub.curl(path, [option, "--data-binary", "@long"] + json)
            #expect(long.head.hasPrefix("413"), "\(long)")
            #expect(long.body.contains("RequestEntityTooLarge"))
            let broken = try await hub.curl(path, [option, "-d", "{\"kind\":"] + json)
            #expect(broken.head.hasPrefix("400") && broken.body.contains("BadRequest"), "\(broken)")
            #expect(try await hub.curl("/api/v1/%zz", [option]).head.hasPrefix("400"))
            #expect(try await hub.curl("/api/v1/namespaces/default", [option]).head.hasPrefix("200"))
        }
    }

    @Test(
        "Blobs are pushed, and served from any offset and with their length",
        arguments: ["--http1.1", "--http2"])
    func servesBlobsFromOffset(option: String) async throws {
        try await RunningHub.with { hub in
            // Longer than one chunk.
            let text = (0..<60_000).map { "line \($0)\n" }.joined()
            let digest = SHA256Digest.hexadecimal(of: Array(text.utf8))
            try await hub.write("blob", text)
            let upload = [option, "-H", "Expect:", "--data-binary", "@\(hub.directory)/blob"]
            let pushed = try await hub.curl("/v2/default/app/blobs/uploads/?digest=sha256:\(digest)", upload)
            #expect(pushed.head.hasPrefix("201"), "\(pushed)")
            let path = "/v2/default/app/blobs/sha256:\(digest)"
            let whole = try await hub.curl(path, [option])
            #expect(whole.head.hasPrefix("200") && whole.body == text)
            let rest = try await hub.curl(path, [option, "--range", "\(text.utf8.count - 11)-"])
            #expect(rest.head.hasPrefix("206") && rest.body == "line 59999\n")
            #expect(try await hub.curl(path, [option, "--range", "\(text.utf8.count)-"]).head.hasPrefix("416"))
            let head = try await hub.curl(path, [option, "--head"])
            #expect(head.head.hasPrefix("200"))
            #expect(head.body.lowercased().contains("content-length: \(text.utf8.count)\r\n"), "\(head.body)")
            #expect(
                try await hub.curl("/v2/default/app/blobs/sha256:\(String(digest.reversed()))").head.hasPrefix("404"))
            #expect(try await hub.curl("/v2/..%2fpki/tags/list", [option]).head.hasPrefix("400"))
            #expect(try await hub.curl(path, [option], isAnonymous: true).head.hasPrefix("401"))
        }
    }

    @Test("A second server on the same port fails with an error")
    func failsIfPortIsInUse() async throws {
        try await RunningHub.with { hub in
            let port = try #require(hub.url.split(separator: ":").last.flatMap { Int($0) })
            do {
                try await RunningHub.serve(from: hub.directory + "/second", port: port) { _ in }
                Issue.record("two servers share a port")
            } catch let error as StatusError {
                #expect(error.message.contains("127.0.0.1:\(port): another program is using it"))
            }
        }
    }
}
