import APIServer
import CorbelAPI
import HostRegistration
import Logging
import PKI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

/// A hub without a transport: API server, registration and heartbeats in memory.
struct InMemoryHub {
    let clock = ManualClock()
    let random = CountedRandom()
    let store = MemoryStore()
    let server: APIServer
    let client: any ResourceClient
    let hosts: HostAuthorizer
    let authorizer: any Authorizer
    let ca: CertificateAuthority
    let signer = Signer()
    let monitor: HeartbeatMonitor
    let sessions: HostSessions
    let keys: HostKeyClaims
    var handler: RegistrationHandler

    private static func isRestored(_ cluster: EdgeCluster) -> Bool { cluster.annotation("restored") != nil }

    init() async throws {
        let admin = UserInfo(name: "admin", groups: [UserInfo.mastersGroup])
        hosts = HostAuthorizer(objects: ObjectCache(store: store, registry: .hub), isRestored: Self.isRestored)
        authorizer = UnionAuthorizer([MastersAuthorizer(), hosts])
        server = APIServer(
            .init(registry: .hub, authorizer: authorizer, version: "1"), store: store, clock: clock, random: random)
        client = server.client(as: admin)
        // Older than the farthest backward jump of a clock in these tests.
        ca = try .selfSigned(commonName: "test", now: clock.now - .seconds(100 * 86_400), random: random)
        monitor = Self.monitor(client, clock)
        sessions = HostSessions(time: clock)
        keys = HostKeyClaims(store: store, client: client)
        handler = RegistrationHandler(
            client: client, ca: ca, time: clock, random: random, monitor: monitor,
            budget: HostWriteBudget(time: clock), revisionKey: try signer.verifier.pem,
            sessions: sessions, authorizer: hosts, keys: keys)
        for name in ["default", "other", "kube-system"] {
            _ = try await client.create(Namespace(name: name), by: "test")
        }
    }

    static func monitor(_ client: any ResourceClient, _ clock: ManualClock) -> HeartbeatMonitor {
        HeartbeatMonitor(.init(timeout: .seconds(300)), client: client, time: clock, logger: Logger(label: "test"))
    }

    /// Returns a client of the same store whose requests are subject to another authorizer.
    func client(observedBy authorizer: any Authorizer) -> any ResourceClient {
        APIServer(
            .init(registry: .hub, authorizer: authorizer, version: "1"), store: store, clock: clock, random: random
        ).client(as: UserInfo(name: "admin", groups: [UserInfo.mastersGroup]))
    }

    /// Creates a token, and returns its text.
    func token(in namespace: String = "default", _ spec: JSONValue = [:]) async throws -> String {
        let secret = RegistrationSecret(from: random)
        var token = RegistrationToken(namespace: namespace, name: secret.id)
        var all: JSONValue = [
            "secretDigest": .string(secret.secretDigest), "expires": .string((clock.now + .seconds(3600)).rfc3339),
        ]
        for field in spec.objectValue ?? [:] { all[field.key] = field.value }
        token.spec = all
        _ = try await client.create(token, by: "test")
        return secret.text
    }

    func post(_ path: String, _ body: JSONValue, as user: UserInfo = .anonymous) async -> RegistrationResponse {
        await post(path, bytes: body.encoded, as: user)
    }

    func post(
        _ path: String, bytes: [UInt8], as user: UserInfo = .anonymous, method: String = "POST"
    ) async -> RegistrationResponse {
        let request = APIRequest(
            method: method, path: RegistrationHandler.pathPrefix + path, contentType: "application/json", body: bytes,
            user: user)
        guard case .document(let document) = await handler.handle(request) else {
            return RegistrationResponse(status: 0, json: .null)
        }
        do {
            return RegistrationResponse(status: document.status, json: try JSONValue(parsing: document.body))
        } catch {
            return RegistrationResponse(status: document.status, json: .null)
        }
    }

    func register(
        _ name: String, _ key: PrivateKey, token: String?, _ more: JSONValue = [:]
    ) async throws -> RegistrationResponse {
        var body: JSONValue = ["name": .string(name), "signingRequest": .string(try request(key))]
        body["token"] = token.map { .string($0) }
        for field in more.objectValue ?? [:] { body[field.key] = field.value }
        return await post("hosts", body)
    }

    func request(_ key: PrivateKey) throws -> String {
        try SigningRequest(CertificateSubject(commonName: "any", organizations: ["system:masters"]), key: key).pem
            .text
    }

    func host(_ name: String, in namespace: String = "default") async throws -> EdgeHost {
        try #require(try await client.find(EdgeHost.self, namespace: namespace, name: name))
    }

    /// Changes a host as a user does.
    func change(
        _ name: String, in namespace: String = "default", _ body: (inout EdgeHost) throws -> Void
    ) async throws {
        var host = try await self.host(name, in: namespace)
        try body(&host)
        _ = try await client.update(host, by: "test")
    }

    /// Creates an approved host, and returns the user that its certificate identifies.
    func approvedHost(_ name: String, in namespace: String = "default", cluster: String? = nil) async throws -> UserInfo
    {
        var host = EdgeHost(namespace: namespace, name: name)
        host.isApproved = true
        if let cluster { host.consumerCluster = cluster }
        let created = try await client.create(host, by: "test")
        return HostIdentity(namespace: namespace, name: name).user(uid: created.uid)
    }
}

struct RegistrationResponse {
    var status: Int
    var json: JSONValue

    var message: String { json["message"]?.stringValue ?? "" }

    /// Returns the certificate that was issued.
    func certificate() throws -> CertificateInfo {
        try CertificateInfo(pem: PEM(text: try #require(json["certificate"]?.stringValue)))
    }

    /// Returns the user that the certificate identifies.
    func user() throws -> UserInfo {
        let subject = try certificate().subject
        return UserInfo(name: subject.commonName, groups: subject.organizations + ["system:authenticated"])
    }
}
