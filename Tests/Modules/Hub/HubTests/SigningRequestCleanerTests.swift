import APIServer
import CorbelAPI
import HostRegistration
import Logging
import PKI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Hub

@Suite("Stale certificate signing requests", .timeLimit(.minutes(1)))
struct SigningRequestCleanerTests {
    /// The state of a request. All times are in minutes before now.
    struct Case: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var created: Int
        var condition: (type: String, since: Int)?
        var certificate: (issued: Int, ended: Int)?
        var isExpired: Bool

        init(
            _ what: String, created: Int, _ condition: (String, Int)? = nil, certificate: (Int, Int)? = nil,
            isExpired: Bool
        ) {
            (testDescription, self.created, self.isExpired) = (what, created, isExpired)
            (self.condition, self.certificate) = (condition, certificate)
        }
    }

    private static let cases = [
        Case("pending for less than a day", created: 1439, isExpired: false),
        Case("pending for a day", created: 1441, isExpired: true),
        Case("approved just now", created: 1441, ("Approved", 59), isExpired: false),
        Case("approved an hour ago", created: 62, ("Approved", 61), isExpired: true),
        Case("denied just now", created: 1441, ("Denied", 59), isExpired: false),
        Case("denied an hour ago", created: 62, ("Denied", 61), isExpired: true),
        Case("failed just now", created: 1441, ("Failed", 59), isExpired: false),
        Case("failed an hour ago", created: 62, ("Failed", 61), isExpired: true),
        Case("issued just now", created: 1441, certificate: (50, -400), isExpired: false),
        Case("issued an hour ago", created: 62, certificate: (61, -400), isExpired: true),
        Case(
            "issued long after approval", created: 300, ("Approved", 299), certificate: (9, -400), isExpired: false),
        Case("issued by a clock that is behind", created: 1, certificate: (300, -100), isExpired: false),
        Case("with an expired certificate", created: 20, certificate: (19, 1), isExpired: true),
    ]

    @Test("Expiry an hour after a decision, a day without one, and with the certificate", arguments: cases)
    func expiresAfterTimeLimits(_ example: Case) throws {
        let now = ManualClock.start
        func moment(_ minutesAgo: Int) -> Timestamp { now - .seconds(60 * minutesAgo) }
        var request = CertificateSigningRequest(name: "r")
        request.json["metadata", "creationTimestamp"] = .string(moment(example.created).rfc3339)
        if let (type, since) = example.condition {
            request.json["status", "conditions"] = [
                ["type": .string(type), "status": "True", "lastUpdateTime": .string(moment(since).rfc3339)]
            ]
        }
        if let (issued, ended) = example.certificate {
            let random = CountedRandom()
            let ca = try CertificateAuthority.selfSigned(commonName: "site", now: moment(1441), random: random)
            request.certificate = try ca.issue(
                .client("ada"), now: moment(issued), validity: moment(ended) - moment(issued), random: random
            ).certificate.bytes
        }
        #expect(SigningRequestCleaner.isExpired(request, at: now) == example.isExpired)
    }

    @Test("Housekeeping deletes stale requests and events")
    func housekeepingDeletesStaleObjects() async throws {
        let (clock, store) = (ManualClock(), MemoryStore())
        let server = APIServer.inMemory(store: store, clock: clock, random: CountedRandom())
        let client = server.client(as: HubServer.systemUser)
        var request = CertificateSigningRequest(name: "r")
        request.signerName = CertificateSigningRequest.clientSigner
        request.request = try SigningRequest(CertificateSubject(commonName: "ada"), key: PrivateKey()).pem.bytes
        request.usages = ["client auth"]
        _ = try await client.create(request, by: "test")
        _ = try await client.create(Namespace(name: "default"), by: "test")
        var event = Event(namespace: "default", name: "e")
        event.json["involvedObject"] = ["kind": "ConfigMap", "namespace": "default", "name": "map"]
        _ = try await client.create(event, by: "test")
        let housekeeping = Housekeeping(
            monitor: HeartbeatMonitor(.init(), client: client, time: clock, logger: quiet),
            collector: GarbageCollector(server: server, logger: quiet),
            compactor: HistoryCompactor(store: store, time: clock, logger: quiet),
            events: EventCleaner(client: client, time: clock, logger: quiet),
            signingRequests: SigningRequestCleaner(client: client, time: clock, logger: quiet),
            hostRequests: HostRequestCleaner(client: client, time: clock, logger: quiet),
            clientCertificates: ClientCertificateSigner(
                ca: try .selfSigned(commonName: "hub", now: clock.now, random: CountedRandom()),
                client: client, time: clock, random: CountedRandom(), logger: quiet),
            revisions: RevisionSigner(client: client, key: try Signer().verifier, time: clock, logger: quiet),
            tenants: TenantController(
                client: client, usage: TenantUsage(store: store, client: client), time: clock, logger: quiet),
            blobs: { try await clock.sleep(for: .seconds(1 << 30)) })
        func remaining() async throws -> [String] {
            try await client.list(CertificateSigningRequest.self).map(\.name) + client.list(Event.self).map(\.name)
        }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await housekeeping.run() }
            while try await !remaining().isEmpty {
                try Task.checkCancellation()
                clock.pass(.seconds(600))
                await Task.yield()
            }
            group.cancelAll()
        }
        #expect(clock.now - ManualClock.start > .seconds(86_400))
    }
}
