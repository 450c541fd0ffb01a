import APIServer
import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync
import PKI
import ResourceClient
import Testing

@testable import SiteServices

@Suite("The reserved namespace of a site")
struct ReservedNamespaceTests {
    private static func encryption(_ secrets: UInt8...) -> SecretEncryption {
        SecretEncryption { secrets.map { ValueCipher(secret: [$0]) } }
    }

    private static func bootstrap(of host: String, in namespace: String = ReservedNamespace.name) -> Secret {
        var secret = Secret(namespace: namespace, name: ObjectName.bootstrapSecret("edge-\(host)"))
        secret.encodedData = ["value": "e30=", "join": Base64.encode(Array(host.utf8)), "rotation": "a2V5"]
        return secret
    }

    @Test("Entries and annotations are encrypted, open during a rotation, and not after it or under another name")
    func encrypts() async throws {
        var secret = Unstructured(Self.bootstrap(of: "a"))
        secret.annotations["kubectl.kubernetes.io/last-applied-configuration"] = #"{"rotation":"a2V5"}"#
        var stored = try await Self.encryption(1).stored(secret)
        #expect(!stored.json.encodedText.contains("\"a2V5") && stored.json["data", "value"] != "e30=")
        #expect(try await Self.encryption(2, 1).loaded(stored) == secret)
        #expect(try await Secret(Self.encryption(2).loaded(stored)).encodedData.isEmpty)
        stored.name = "other"
        for forged in [stored, secret] {
            #expect(try await Secret(Self.encryption(1).loaded(forged)).encodedData.isEmpty)
        }
        await #expect(throws: StatusError.self) { try await Self.encryption().stored(secret) }
    }

    @Test("Only the agent of a host that is not revoked gets credentials, and only its own")
    func handsOutCredentials() async throws {
        struct NoOtherPaths: RequestHandler {
            func handle(_ request: APIRequest) async -> APIResponse { .failure(StatusError(.notFound, request.path)) }
        }
        let linked = try await LinkedSite()
        let site = linked.site
        var cluster = try #require(try await site.list(EdgeCluster.self, namespace: linked.namespace).first)
        cluster.revokedHosts = ["stolen"]
        _ = try await site.updateStatus(cluster, by: "test")
        for host in ["a", "stolen"] {
            _ = try await site.create(Self.bootstrap(of: host, in: linked.namespace), by: "test")
        }
        let handler = JoinCredentialHandler(others: NoOtherPaths(), namespace: linked.namespace) { site }
        let agents = [JoinCredentialHandler.agentGroup]
        #expect(
            try await handler.entries(for: UserInfo(name: "a", groups: agents)) == Self.bootstrap(of: "a").encodedData)
        for (name, groups) in [("a", []), ("stolen", agents), ("stranger", agents)] {
            await #expect(throws: StatusError.self) {
                try await handler.entries(for: UserInfo(name: name, groups: groups))
            }
        }
    }

    @Test("An outdated agent gets copies without credentials, its reports arrive once, and the copies go with it")
    func servesOutdatedAgents() throws {
        var cluster = EdgeCluster(ReservedNamespace.stored(Unstructured(EdgeCluster(namespace: "shop", name: "edge"))))
        cluster.members = ["a", "b"]
        cluster.outdatedAgents = ["a"]
        let originals = Snapshot(
            cluster.members.flatMap { host in
                var machine = HostMachine(namespace: ReservedNamespace.name, name: "edge-\(host)")
                machine.hostName = host
                return [Unstructured(machine), Unstructured(Self.bootstrap(of: host))]
            })
        func writes(_ copies: [Unstructured]) -> [Mutation] {
            OutdatedAgentCopies(of: cluster, originals: originals, copies: copies).mutations
        }
        var copies: [Unstructured] = writes([]).compactMap { if case .create(let object) = $0 { object } else { nil } }
        try #require(copies.map { "\($0.namespace)/\($0.name)" } == ["shop/edge-a-bootstrap", "shop/edge-a"])
        #expect(Secret(copies[0]).encodedData == ["value": "e30="])
        #expect(writes(copies).isEmpty)

        copies[1].json["status"] = ["ready": true]
        guard case .updateStatus(let reported)? = writes(copies).first, case .update(let noted)? = writes(copies).last
        else {
            throw StatusError(.invalid, "the report is not forwarded")
        }
        #expect(reported.namespace == ReservedNamespace.name && reported.json["status", "ready"] == true)
        #expect(writes([copies[0], noted]).isEmpty)
        cluster.revokedHosts = ["a"]
        #expect(writes(copies) == copies.map { .remove($0.key) })
    }
}
