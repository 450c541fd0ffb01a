import CorbelAPI
import Effects
import EffectsLinux
import Logging
import PKI
import Synchronization
import TestSupport
import Testing

@testable import HubStorage

@Suite("The certificate for etcd", .timeLimit(.minutes(5)))
struct EtcdHTTPClientTests {
    @Test("A certificate that is renewed in its file is used without a restart, as soon as its key is there too")
    func reloadsRenewedCertificate() async throws {
        // A hub plays etcd here, because it can report which client certificate it sees.
        try await RunningHub.with { hub in
            func pem(_ name: String) async throws -> PEM {
                PEM(bytes: try await LinuxFiles().read("\(hub.directory)/data/pki/\(name)", limit: 1 << 16))
            }
            let ca = try CertificateAuthority(
                certificate: try await pem("ca.pem"), privateKey: try await pem("ca.key"))
            func identity(of user: String) throws -> ClientIdentity {
                let issued = try ca.issue(
                    .client(user), now: SystemClock().now, validity: .seconds(600), random: SystemRandom())
                return .init(
                    caBundle: ca.certificate.bytes, certificate: issued.certificate.bytes,
                    privateKey: try issued.privateKey.pem.bytes)
            }
            let (old, new) = (try identity(of: "old"), try identity(of: "new"))
            let files = Mutex(old)
            let httpClient = try await EtcdHTTPClient { files.withLock { $0 } }
            let clock = ManualClock()
            let users = try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
                    do {
                        try await httpClient.reloadCertificate(time: clock, logger: logger)
                    } catch is CancellationError {
                        return  // The test has finished.
                    }
                }
                var users = [try await user(of: httpClient, at: hub.url)]
                files.withLock { $0.certificate = new.certificate }
                await clock.advance(by: .seconds(60))
                users.append(try await user(of: httpClient, at: hub.url))
                files.withLock { $0.privateKey = new.privateKey }
                await clock.advance(by: .seconds(60))
                users.append(try await user(of: httpClient, at: hub.url))
                group.cancelAll()
                return users
            }
            #expect(users == ["old", "old", "new"])
            await httpClient.shutdown()
        }
    }

    /// Returns the name under which the server knows the client.
    private func user(of httpClient: EtcdHTTPClient, at url: String) async throws -> String? {
        let review: JSONValue = ["apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"]
        let request = HTTPRequest(
            "POST", url + "/apis/authentication.k8s.io/v1/selfsubjectreviews",
            headers: [.init("Content-Type", "application/json")], body: review.encoded)
        let response = try await httpClient.send(request, limit: 1 << 20)
        return try JSONValue(parsing: response.body)["status", "userInfo", "username"]?.stringValue
    }
}
