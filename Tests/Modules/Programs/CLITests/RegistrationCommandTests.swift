import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel token and host approve against a hub", .timeLimit(.minutes(5)))
struct RegistrationCommandTests {
    @Test("A token is shown once, listed without its secret, and revoked")
    func createsListsAndRevokesToken() async throws {
        try await TestHub.run { hub in
            let created = try await hub.corbel(
                "token", "create", "--ttl", "1h", "--max-uses", "2", "--label", "region=north", "-o", "json")
            let text = try #require(try created.json["token"]?.stringValue)
            let secret = try #require(text.split(separator: ".").last.map(String.init))
            let id = String(text.prefix(6))
            let listed = try await hub.corbel("token", "list")
            #expect(listed.results.contains(id) && !listed.results.contains(secret), "\(listed)")
            let stored = try await hub.corbel("token", "list", "-o", "yaml")
            #expect(!stored.results.contains(secret) && stored.results.contains("region: north"), "\(stored)")
            #expect(try await hub.corbel("token", "revoke", text).code == 0)
            let token = try await hub.client.find(RegistrationToken.self, namespace: "default", name: id)
            #expect(token?.isRevoked == true)
        }
    }

    @Test("A host is approved by its pairing code before it connects, and the command waits for its certificate")
    func hostApprovalWaitsForCertificate() async throws {
        try await TestHub.run { hub in
            #expect(try await hub.corbel("host", "approve", "a").code == 1, "a name alone identifies no machine")
            let mistyped = try await hub.corbel("host", "approve", "a", "--code", "3f5a91c207be44d1a8ee", "--no-wait")
            #expect(mistyped.code == 0, "\(mistyped)")
            #expect(try await hub.corbel("host", "list").results.contains("Unregistered"))
            let code = "3f5a91c207be44d1a8e0"
            var host = EdgeHost(namespace: "default", name: "a")
            async let run = hub.corbel("host", "approve", "a", "--code", "3F5A-91C2-07BE-44D1-A8E0")
            while !host.isApproved || host.signingRequestDigest != code {
                host = try #require(try await hub.client.find(EdgeHost.self, namespace: "default", name: "a"))
            }
            // The hub writes the host, too, so this patch sets the certificate whatever the version.
            _ = try await hub.client.patch(
                host.key, .merge, ["status": ["certificateExpires": "2100-01-01T00:00:00Z"]], subresource: .status,
                WriteOptions(fieldManager: "test"))
            #expect(try await run.code == 0)
            #expect(try await hub.corbel("host", "list").results.contains("Ready"))
            let approveAgain = { try await hub.corbel("host", "approve", "b", "--code", code, "--no-wait").progress }
            #expect(try await approveAgain().contains("already approved as the host a"))
            #expect(try await hub.corbel("host", "revoke", "a").code == 0)
            #expect(try await hub.corbel("host", "list").results.contains("Revoked"))
            #expect(try await approveAgain().contains("the revoked host a"))
        }
    }
}
