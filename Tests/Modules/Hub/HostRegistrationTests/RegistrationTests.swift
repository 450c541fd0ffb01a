import APIMachinery
import APIServer
import CorbelAPI
import HostRegistration
import PKI
import ResourceClient
import Synchronization
import TestSupport
import Testing

/// Allows everything, and counts the attempts to use a token.
private final class TokenUses: Authorizer {
    private let attempts = Mutex(0)

    var count: Int { attempts.withLock { $0 } }

    func allows(_ attributes: RequestAttributes) async -> Bool {
        if attributes.verb == "update", attributes.resource == RegistrationToken.definition.groupResource {
            attempts.withLock { $0 += 1 }
        }
        return true
    }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
}

@Suite("Registration")
struct RegistrationTests {
    let hub: InMemoryHub
    let key = PrivateKey()

    init() async throws { hub = try await InMemoryHub() }

    /// Returns the hub with a registration whose reads and writes an authorizer sees.
    private func observedHub(by authorizer: any Authorizer) throws -> InMemoryHub {
        var observed = hub
        observed.handler = RegistrationHandler(
            client: hub.client(observedBy: authorizer), ca: hub.ca, time: hub.clock,
            random: hub.random, monitor: hub.monitor, budget: HostWriteBudget(time: hub.clock),
            revisionKey: try hub.signer.verifier.pem, sessions: hub.sessions, authorizer: hub.hosts, keys: hub.keys)
        return observed
    }

    @Test("A valid token registers an approved host in its namespace, with a certificate for only that name")
    func registersWithValidToken() async throws {
        let token = try await hub.token(in: "other", ["hostLabels": ["site": "a"]])
        let response = try await hub.register(
            "h1", key, token: token, ["address": "10.0.0.1", "inventory": ["cpus": 4]])
        #expect(response.status == 201)
        let certificate = try response.certificate()
        #expect(certificate.subject.commonName == "corbel:host:other:h1")
        #expect(!certificate.subject.organizations.contains("system:masters"))
        #expect(
            certificate.rejection(by: hub.ca.info, for: .clientAuthentication, at: hub.clock.now) == nil)
        #expect(certificate.publicKeyDigest == (try key.publicKeyDigest))
        let host = try await hub.host("h1", in: "other")
        #expect(host.isApproved && host.labels == ["site": "a"] && host.address == "10.0.0.1")
        #expect(host.status["inventory"] == nil, "anyone with the token could store anything in it")
        #expect(host.state == .ready && host.certificateExpiry != nil)
        let tokens = try await hub.client.list(RegistrationToken.self)
        #expect(tokens.map(\.uses) == [1])
    }

    @Test("Hosts register in the project of their token, even if another project has a copy of it")
    func ignoresCopiedToken() async throws {
        let text = try await hub.token(in: "other")
        let original = try #require(try await hub.client.list(RegistrationToken.self).first)
        hub.clock.pass(.seconds(1))
        var copy = RegistrationToken(namespace: "default", name: original.name)
        copy.spec = original.spec
        _ = try await hub.client.create(copy, by: "test")
        let certificate = try await hub.register("h1", key, token: text).certificate()
        #expect(certificate.subject.commonName == "corbel:host:other:h1")
    }

    @Test("A token that is wrong, expired, revoked or used up is refused, with the reason if its holder may know it")
    func rejectsInvalidTokens() async throws {
        let good = try await hub.token()
        let flipped = String(good.dropLast()) + (good.hasSuffix("a") ? "b" : "a")
        let expired = try await hub.token(in: "default", ["expires": .string(hub.clock.now.rfc3339)])
        let revoked = try await hub.token(in: "default", ["revoked": true])
        let single = try await hub.token(in: "default", ["maxUses": 1])
        #expect(try await hub.register("first", PrivateKey(), token: single).status == 201)
        let cases = [
            ("abcdef.0123456789abcdef", "is unknown"), ("nonsense", "is unknown"), (flipped, "is unknown"),
            (expired, "expired"), (revoked, "revoked"), (single, "may register only 1"),
        ]
        for (token, part) in cases {
            let response = try await hub.register("h1", key, token: token)
            #expect(response.status == 401, "\(part)")
            #expect(response.message.contains(part), "\(response.message)")
            // The message names a remedy that needs no new token.
            let namesRemedy = response.message.contains(
                "for an EdgeHost with this host's name in the namespace default")
            #expect(namesRemedy == (part != "is unknown"), "\(response.message)")
        }
        #expect(try await hub.client.list(EdgeHost.self).map(\.name) == ["first"])
    }

    @Test("Repeating a registration with the same key does not use up the token; another key is a conflict")
    func repeatedRegistrationIsIdempotent() async throws {
        let token = try await hub.token(in: "default", ["maxUses": 1])
        let first = try await hub.register("h1", key, token: token)
        let again = try await hub.register("h1", key, token: token)
        #expect([first.status, again.status] == [201, 201])
        #expect(try first.certificate().subject == again.certificate().subject)
        let other = try await hub.register("h1", PrivateKey(), token: token)
        #expect(other.status == 409)
        #expect(other.message.contains("another key") && other.message.contains("delete the EdgeHost"))
        try await hub.change("h1") { $0.consumerCluster = "shop" }
        let claimed = try await hub.register("h1", PrivateKey(), token: token)
        #expect(claimed.message.contains("a new name") && claimed.message.contains("pool of the EdgeCluster shop"))
        #expect(try await hub.client.list(RegistrationToken.self).map(\.uses) == [1])
    }

    @Test("An EdgeHost names the token that its host registered with, whether or not it existed before")
    func recordsToken() async throws {
        let token = try await hub.token(["hostNames": ["h1", "h2"]])
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "h1"), by: "test")
        for name in ["h1", "h2"] {
            #expect(try await hub.register(name, PrivateKey(), token: token).status == 201)
            #expect(try await hub.host(name).registrationToken == String(token.prefix { $0 != "." }))
        }
    }

    @Test("A token whose uses a user has set to the maximum still registers hosts")
    func survivesMaximumUses() async throws {
        let text = try await hub.token()
        let key = RegistrationToken.key(namespace: "default", name: String(text.prefix { $0 != "." }))
        _ = try await hub.client.patch(
            key, .merge, ["status": ["uses": 2_147_483_647]], subresource: .status, WriteOptions(fieldManager: "test"))
        #expect(try await hub.register("h1", self.key, token: text).status == 201)
    }

    @Test("Concurrent registrations never exceed the limit of a token")
    func enforcesMaxUsesConcurrently() async throws {
        let token = try await hub.token(in: "default", ["maxUses": 3])
        let statuses = try await withThrowingTaskGroup(of: Int.self) { group in
            for index in 0..<12 {
                group.addTask { try await hub.register("h-\(index)", PrivateKey(), token: token).status }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        #expect(statuses.filter { $0 == 201 }.count == 3)
        #expect(try await hub.client.list(EdgeHost.self).count == 3)
    }

    @Test("However many hosts register at the same time, none has to try again because of another")
    func serializesTokenUpdates() async throws {
        let uses = TokenUses()
        let counted = try observedHub(by: uses)
        let token = try await hub.token()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for index in 0..<40 {
                group.addTask {
                    let response = try await counted.register("h-\(index)", PrivateKey(), token: token)
                    #expect(response.status == 201)
                }
            }
            try await group.waitForAll()
        }
        #expect(uses.count == 40)
        #expect(try await hub.client.list(RegistrationToken.self).map(\.uses) == [40])
    }

    @Test("However many clients present unknown tokens, only a few of them cause reads at a time")
    func limitsConcurrentSearches() async throws {
        let reads = ConcurrentRequests("get", waitingFor: 5)
        let observed = try observedHub(by: reads)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for index in 0..<40 {
                group.addTask {
                    let response = try await observed.register("h-\(index)", PrivateKey(), token: "unknown")
                    #expect(response.status == 401)
                }
            }
            try await group.waitForAll()
        }
        #expect((1...4).contains(reads.highest))
    }

    @Test("A host whose approval was withdrawn stays unapproved, whatever token it presents")
    func keepsWithdrawnApproval() async throws {
        let token = try await hub.token()
        _ = try await hub.register("h1", key, token: token)
        try await hub.change("h1") { $0.isApproved = false }
        #expect(try await hub.register("h1", key, token: token).status == 202)
        #expect(try await hub.host("h1").isApproved == false)
    }

    @Test("A token that does not approve leaves the approval to a user")
    func leavesApprovalToUser() async throws {
        let token = try await hub.token(in: "default", ["approves": false])
        #expect(try await hub.register("h1", key, token: token).status == 202)
        #expect(try await hub.host("h1").state == .unapproved)
    }

    @Test(
        "A host that waits for approval gets its certificate even if its token is no longer valid",
        arguments: [["revoked": true], ["expires": "2000-01-01T00:00:00Z"]] as [JSONValue])
    func pendingHostOutlivesToken(change: JSONValue) async throws {
        let text = try await hub.token(in: "other", ["approves": false])
        #expect(try await hub.register("h1", key, token: text).status == 202)
        _ = try await hub.client.create(EdgeHost(namespace: "other", name: "precreated"), by: "test")
        _ = try await hub.client.patch(
            RegistrationToken.key(namespace: "other", name: String(text.prefix { $0 != "." })), .merge,
            ["spec": change], subresource: nil, WriteOptions(fieldManager: "test"))
        #expect(try await hub.register("h1", key, token: text).status == 202)
        #expect(try await hub.register("precreated", PrivateKey(), token: text).status == 202)
        #expect(try await hub.register("stranger", PrivateKey(), token: text).status == 401)
        #expect(try await hub.register("h1", PrivateKey(), token: text).status == 401)
        try await hub.change("h1", in: "other") { $0.isApproved = true }
        #expect(try await hub.register("h1", key, token: text).status == 201)
    }

    @Test("A host that waits for approval gets its certificate even if its token was deleted, for its key alone")
    func pendingHostOutlivesDeletedToken() async throws {
        let text = try await hub.token(in: "other", ["approves": false])
        #expect(try await hub.register("h1", key, token: text).status == 202)
        try await hub.client.delete(
            RegistrationToken.key(namespace: "other", name: String(text.prefix { $0 != "." })), .init())
        #expect(try await hub.register("h1", key, token: text).status == 202)
        #expect(try await hub.register("h1", PrivateKey(), token: text).status == 401)
        #expect(try await hub.register("h2", key, token: text).status == 401)
        try await hub.change("h1", in: "other") { $0.isApproved = true }
        let certificate = try await hub.register("h1", key, token: text).certificate()
        #expect(certificate.subject.commonName == "corbel:host:other:h1")
        try await hub.change("h1", in: "other") { $0.json["spec", "revoked"] = true }
        #expect(try await hub.register("h1", key, token: text).status == 403)
    }

    @Test("A host that has lost its certificate gets another one for its key, in the namespace of its former token")
    func reissuesLostCertificate() async throws {
        #expect(try await hub.register("h1", key, token: try await hub.token(in: "other")).status == 201)
        // Its configuration names no namespace, so it registers in `default`, where another host may have its name.
        let first = try await hub.register("h1", key, token: nil)
        #expect(try await hub.register("h1", PrivateKey(), token: try await hub.token()).status == 201)
        let second = try await hub.register("h1", key, token: nil)
        for response in [first, second] {
            #expect(try response.certificate().subject.commonName == "corbel:host:other:h1")
        }
    }

    @Test("An invalid token cannot claim an EdgeHost that was approved before its key was known")
    func invalidTokenCannotClaimApprovedHost() async throws {
        let text = try await hub.token(in: "default", ["revoked": true])
        var host = EdgeHost(namespace: "default", name: "h1")
        host.isApproved = true
        _ = try await hub.client.create(host, by: "test")
        let response = try await hub.register("h1", key, token: text)
        #expect(response.status == 401)
        #expect(response.message.contains("was revoked"))
    }

    @Test(
        "Without a valid token, another key learns nothing about a host, not even that it exists",
        arguments: [false, true])
    func hidesHostsFromStrangers(hasRevokedToken: Bool) async throws {
        var token: String?
        if hasRevokedToken { token = try await hub.token(in: "default", ["revoked": true]) }
        let absent = try await hub.register("h1", key, token: token)
        #expect(absent.status == 401)
        #expect(try await hub.register("h1", PrivateKey(), token: try await hub.token()).status == 201)
        for isRevoked in [false, true] {
            try await hub.change("h1") { ($0.consumerCluster, $0.isRevoked) = ("shop", isRevoked) }
            #expect(try await hub.register("h1", key, token: token).json == absent.json)
        }
    }

    @Test("Registration without a token: an EdgeHost in advance, a key to compare, approval, then a certificate")
    func registersPrecreatedHost() async throws {
        let unknown = try await hub.register("h1", key, token: nil)
        #expect(unknown.status == 401)
        #expect(unknown.message.contains("default/h1"))
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "h1"), by: "test")
        let waiting = try await hub.register("h1", key, token: nil)
        #expect(waiting.status == 202)
        #expect(waiting.json["publicKeyDigest"] == .string(try key.publicKeyDigest))
        #expect(try await hub.register("h1", PrivateKey(), token: nil).status == 401)
        try await hub.change("h1") { $0.isApproved = true }
        #expect(try await hub.register("h1", key, token: nil).status == 201)
    }

    @Test(
        "An approved pairing code admits its key and no other, without a valid token",
        arguments: [nil, "abcdef.0123456789abcdef"] as [String?])
    func registersByPairingCode(token: String?) async throws {
        var host = EdgeHost(namespace: "other", name: "h1")
        host.isApproved = true
        host.signingRequestDigest = PairingCode(ofKey: try key.publicKeyDigest).digits
        _ = try await hub.client.create(host, by: "test")
        let project: JSONValue = ["namespace": "other"]
        #expect(try await hub.register("h1", PrivateKey(), token: token, project).status == 401)
        #expect(try await hub.register("h1", key, token: token).status == 401, "the host chooses its project")
        #expect(try await hub.register("h1", key, token: token, project).status == 201)
    }

    @Test("A host that waits for approval can report its processors and memory, and nothing else")
    func recordsInventoryBeforeApproval() async throws {
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "h1"), by: "test")
        let body: JSONValue = ["inventory": ["processors": 4, "memoryBytes": "much", "notes": "anything"]]
        #expect(try await hub.register("h1", key, token: nil, body).status == 202)
        #expect(try await hub.host("h1").inventory.json == ["processors": 4])
    }

    @Test("An EdgeHost that was approved before its key was known cannot be claimed without a token")
    func requiresTokenIfKeyIsUnknown() async throws {
        var host = EdgeHost(namespace: "default", name: "h1")
        host.isApproved = true
        _ = try await hub.client.create(host, by: "test")
        let response = try await hub.register("h1", key, token: nil)
        #expect(response.status == 401)
        #expect(response.message.contains("approve the host's pairing code"))
        try await hub.change("h1") { $0.json["spec", "signingRequestDigest"] = .string(try key.publicKeyDigest) }
        #expect(try await hub.register("h1", PrivateKey(), token: nil).status == 401)
        #expect(try await hub.register("h1", key, token: nil).status == 201)
    }

    @Test("Only the approved key gets a certificate, whoever registered first; after a renewal, only the new key")
    func certifiesOnlyApprovedKey() async throws {
        let otherKey = PrivateKey()
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "h1"), by: "test")
        #expect(try await hub.register("h1", otherKey, token: nil).status == 202)
        try await hub.change("h1") {
            $0.isApproved = true
            $0.json["spec", "signingRequestDigest"] = .string(try key.publicKeyDigest)
        }
        #expect(try await hub.register("h1", otherKey, token: nil).status == 401)
        let user = try await hub.register("h1", key, token: nil).user()
        let newKey = PrivateKey()
        let body: JSONValue = ["signingRequest": .string(try hub.request(newKey))]
        #expect(await hub.post("renew", body, as: user).status == 201)
        #expect(try await hub.register("h1", newKey, token: nil).status == 201)
        #expect(try await hub.register("h1", key, token: nil).status == 401)
    }

    @Test("A host learns the key that signs revisions when it registers and with each renewal")
    func returnsRevisionKey() async throws {
        let first = try await hub.register("h1", key, token: try await hub.token())
        let body: JSONValue = ["signingRequest": .string(try hub.request(key))]
        let second = await hub.post("renew", body, as: try first.user())
        for response in [first, second] {
            let text = try #require(response.json["revisionKey"]?.stringValue)
            #expect(try SignatureVerifier(pem: PEM(text: text)) == hub.signer.verifier)
        }
    }

    @Test("The EdgeHost records when the certificate of its host expires")
    func recordsCertificateExpiry() async throws {
        func end() async throws -> Timestamp? { try await hub.host("h1").certificateExpiry }
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "h1"), by: "test")
        _ = try await hub.register("h1", key, token: nil)
        #expect(try await end() == nil)
        try await hub.change("h1") { $0.isApproved = true }
        let first = try await hub.register("h1", key, token: nil)
        #expect(try await end() == first.certificate().validity.notAfter)
        hub.clock.jump(by: .seconds(86_400))
        let body: JSONValue = ["signingRequest": .string(try hub.request(key))]
        let second = await hub.post("renew", body, as: try first.user())
        #expect(try await end() == second.certificate().validity.notAfter)
        #expect(try second.certificate().validity.notAfter > first.certificate().validity.notAfter)
    }

    @Test("A certificate is renewed with the old one, also for a new key, and again if the response was lost")
    func renewsCertificate() async throws {
        let first = try await hub.register("h1", key, token: try await hub.token())
        let user = try first.user()
        let newKey = PrivateKey()
        for _ in 0..<2 {
            let response = await hub.post("renew", ["signingRequest": .string(try hub.request(newKey))], as: user)
            #expect(response.status == 201)
            #expect(try response.certificate().publicKeyDigest == newKey.publicKeyDigest)
            #expect(try response.user() == user)
        }
        #expect(await hub.post("renew", ["signingRequest": .string(try hub.request(newKey))]).status == 401)
    }

    @Test("A revoked host is refused", arguments: ["hosts", "renew", "heartbeat"])
    func rejectsRevokedHost(path: String) async throws {
        let token = try await hub.token()
        let user = try await hub.register("h1", key, token: token).user()
        try await hub.change("h1") { $0.json["spec", "revoked"] = true }
        let body: JSONValue = [
            "name": "h1", "token": .string(token), "signingRequest": .string(try hub.request(key)),
        ]
        #expect(await hub.post(path, body, as: user).status == 403)
    }

    @Test("The certificate of a deleted host is not valid for another host of the same name")
    func bindsCertificateToUID() async throws {
        let old = try await hub.register("h1", key, token: try await hub.token()).user()
        #expect(await hub.post("heartbeat", [:], as: old).status == 204)
        try await hub.client.delete(EdgeHost.key(namespace: "default", name: "h1"), .init())
        let new = try await hub.register("h1", PrivateKey(), token: try await hub.token()).user()
        #expect(await hub.post("heartbeat", [:], as: old).status == 401)
        #expect(await hub.post("heartbeat", [:], as: new).status == 204)
        let asOld = hub.server.client(as: old)
        await #expect(throws: StatusError.self) { try await asOld.get(EdgeHost.key(namespace: "default", name: "h1")) }
    }

    @Test("A host whose EdgeHost was deleted can register with its own certificate, and awaits approval again")
    func recreatesDeletedHost() async throws {
        let first = try await hub.register("h1", key, token: try await hub.token())
        let certificate = try #require(first.json["certificate"])
        try await hub.client.delete(EdgeHost.key(namespace: "default", name: "h1"), .init())
        #expect(await hub.post("heartbeat", [:], as: try first.user()).status == 401)
        let withCertificate: JSONValue = ["certificate": certificate]
        #expect(try await hub.register("h1", PrivateKey(), token: nil, withCertificate).status == 401)
        #expect(try await hub.register("h2", key, token: nil, withCertificate).status == 401)
        #expect(
            try await hub.register("h1", key, token: nil, ["certificate": certificate, "namespace": "other"]).status
                == 401)
        #expect(try await hub.register("h1", key, token: nil).status == 401)
        #expect(try await hub.client.list(EdgeHost.self).isEmpty)
        #expect(try await hub.register("h1", key, token: nil, withCertificate).status == 202)
        var host = try await hub.host("h1")
        #expect(host.state == .unapproved)
        #expect(host.json["status", "publicKeyDigest"] == .string(try key.publicKeyDigest))
        host.isApproved = true
        _ = try await hub.client.update(host, by: "test")
        #expect(try await hub.register("h1", key, token: nil).status == 201)
        hub.clock.jump(by: .seconds(40 * 86_400))
        try await hub.client.delete(host.key, .init())
        #expect(
            try await hub.register("h1", key, token: nil, withCertificate).status == 401, "the certificate has expired")
    }

    @Test(
        "Malformed bodies are refused with the reason",
        arguments: [
            ("{", 400, "JSON"), ("[]", 400, "signingRequest"), ("{}", 400, "signingRequest"),
            (#"{"name":"h1","signingRequest":"-----BEGIN"}"#, 400, ""),
            (#"{"name":5,"signingRequest":"REQUEST"}"#, 400, "name"),
            (#"{"name":"UPPER","signingRequest":"REQUEST"}"#, 400, "UPPER"),
            (#"{"name":"a:b","signingRequest":"REQUEST"}"#, 400, "a:b"),
            (#"{"name":"h1","namespace":"a/b","signingRequest":"REQUEST"}"#, 401, ""),
        ])
    func rejectsMalformedBodies(body: String, status: Int, part: String) async throws {
        let request = JSONValue.string(try hub.request(key)).encodedText
        let text = body.replacing("\"REQUEST\"", with: request)
        let response = await hub.post("hosts", bytes: Array(text.utf8))
        #expect(response.status == status, "\(response.json)")
        #expect(response.message.contains(part), "\(response.message)")
    }

    @Test("Bodies that are too long, other methods and other paths are refused")
    func rejectsUnsupportedRequests() async throws {
        let long = Array(repeating: UInt8(ascii: " "), count: (64 << 10) + 1)
        #expect(await hub.post("hosts", bytes: long).status == 413)
        #expect(await hub.post("hosts", bytes: [], method: "GET").status == 405)
        #expect(await hub.post("elsewhere", [:]).status == 404)
    }
}
