import APIServer
import CorbelAPI
import Logging
import PKI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Hub

@Suite("Certificates for the hub's own API", .timeLimit(.minutes(1)))
struct ClientCertificateSignerTests {
    private static let year = Duration.seconds(365 * 86_400)

    private let clock = ManualClock()
    private let ca: CertificateAuthority
    private let client: any ResourceClient
    private let signer: ClientCertificateSigner

    init() throws {
        let random = CountedRandom()
        ca = try .selfSigned(commonName: "hub", now: ManualClock.start, random: random)
        let server = APIServer.inMemory(clock: clock, random: random)
        client = server.client(as: HubServer.systemUser)
        signer = ClientCertificateSigner(
            ca: ca, client: client, time: clock, random: random,
            logger: quiet)
    }

    private func request(
        _ name: String, _ subject: CertificateSubject, _ change: (inout CertificateSigningRequest) -> Void = { _ in }
    ) throws -> CertificateSigningRequest {
        var request = CertificateSigningRequest(name: name)
        request.signerName = CertificateSigningRequest.clientSigner
        request.request = try SigningRequest(subject, key: PrivateKey()).pem.bytes
        request.usages = ["client auth"]
        change(&request)
        return request
    }

    private func approve(_ request: CertificateSigningRequest) async throws {
        var approved = request
        approved.set(Condition(.approved, .isTrue, reason: "Test"), now: clock.now)
        _ = try await client.update(
            Unstructured(approved), subresource: .approval, WriteOptions(fieldManager: "test"))
    }

    /// Returns a request once the signer has finished with it.
    private func finishedRequest(_ name: String) async throws -> CertificateSigningRequest {
        while true {
            try Task.checkCancellation()
            let request = try #require(try await client.find(CertificateSigningRequest.self, name: name))
            if request.isFinished { return request }
            await Task.yield()
        }
    }

    @Test("Approved requests are signed, whether they precede the signer or not, and others are left alone")
    func signsApprovedRequests() async throws {
        let robot = CertificateSubject(commonName: "argocd", organizations: ["robots"])
        try await approve(try await client.create(try request("early", robot), by: "test"))
        let waiting = try await client.create(try request("waiting", robot), by: "test")
        let foreign = try await client.create(
            try request("foreign", robot) { $0.signerName = "example.com/signer" }, by: "test")
        try await approve(foreign)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await signer.run() }
            let early = try CertificateInfo(
                pem: PEM(bytes: try #require(try await finishedRequest("early").certificate)))
            #expect(early.subject == robot)
            #expect(early.validity.notAfter == clock.now + Self.year)
            #expect(early.rejection(by: ca.info, for: .clientAuthentication, at: clock.now) == nil)
            #expect(early.rejection(by: ca.info, for: .serverAuthentication, at: clock.now) != nil)
            try await approve(try await client.create(try request("late", robot), by: "test"))
            #expect(try await finishedRequest("late").certificate != nil)
            for request in [waiting, foreign] {
                #expect(try await client.find(CertificateSigningRequest.self, name: request.name)?.isFinished == false)
            }
            group.cancelAll()
        }
    }

    @Test("A request that can never be signed fails with the reason, before it is approved")
    func failsInvalidRequestBeforeApproval() async throws {
        let masters = CertificateSubject(commonName: "eve", organizations: ["system:masters"])
        _ = try await client.create(try request("eve", masters), by: "test")
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await signer.run() }
            let refused = try await finishedRequest("eve")
            #expect(refused.certificate == nil)
            #expect(refused.condition(.failed)?.message.contains("system:masters") == true)
            group.cancelAll()
        }
    }

    @Test("A request that is too large for its status does not block others")
    func oversizedRequestDoesNotBlockOthers() async throws {
        let robot = CertificateSubject(commonName: "argocd")
        let masters = CertificateSubject(commonName: "eve", organizations: ["system:masters"])
        let labels = (0..<15_500).map { ("l\($0)", String(repeating: "x", count: 63)) }
        func large(_ name: String, filling: Int) throws -> CertificateSigningRequest {
            try request(name, masters) {
                $0.labels = Dictionary(uniqueKeysWithValues: labels)
                $0.annotations = ["filling": String(repeating: "x", count: filling)]
            }
        }
        let first = try await client.create(try large("a", filling: 1), by: "test")
        // The size limit of the API server.
        let room = 1_500_000 - first.json.encoded.count
        _ = try await client.create(try large("b", filling: room), by: "test")
        try await approve(try await client.create(try request("c", robot), by: "test"))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await signer.run() }
            let last = try await finishedRequest("c")
            let full = try await client.find(CertificateSigningRequest.self, name: "b")
            #expect(last.certificate != nil && full?.isFinished == false)
            group.cancelAll()
        }
    }

    @Test(
        "Names reserved for the hub are refused, except for the group that reads metrics",
        arguments: [
            ("prometheus", ["system:monitoring"], true), ("argocd", [], true), ("", [], false),
            ("corbel:admin", [], false), ("corbel:host:default:a", ["corbel:hosts"], false),
            ("system:corbel", [], false), ("system:monitoring", [], false),
            ("eve", ["robots", "system:masters"], false),
            ("eve", ["corbel:hosts"], false), ("eve", [""], false), ("eve", ["system:monitoring:more"], false),
        ] as [(String, [String], Bool)])
    func rejectsReservedNames(user: String, groups: [String], isAllowed: Bool) throws {
        let subject = CertificateSubject(commonName: user, organizations: groups)
        let csr = try request("r", CertificateSubject(commonName: "any"))
        let validity = try? ClientCertificatePolicy.validity(of: csr, for: subject)
        #expect((validity != nil) == isAllowed)
        #expect(((try? UserTokenIssuer.Bearer(user: user, groups: groups)) != nil) == isAllowed)
    }

    @Test(
        "A certificate is only for clients, and valid for at most a year",
        arguments: [
            (["client auth"], nil, Self.year), (["digital signature", "client auth"], .seconds(600), .seconds(600)),
            (["key encipherment", "client auth"], Self.year * 3, Self.year),
            (["client auth", "server auth"], nil, nil),
            (["digital signature"], nil, nil),
        ] as [([String], Duration?, Duration?)])
    func limitsUsagesAndValidity(usages: [String], expiration: Duration?, validity: Duration?) throws {
        let subject = CertificateSubject(commonName: "argocd")
        let csr = try request("r", subject) {
            $0.usages = usages
            $0.expiration = expiration
        }
        #expect((try? ClientCertificatePolicy.validity(of: csr, for: subject)) == validity)
    }
}
