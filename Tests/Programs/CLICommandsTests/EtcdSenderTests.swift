import CorbelAPI
import Effects
import EffectsLinux
import Logging
import PKI
import ScriptedEffects
import Synchronization
import Testing

@testable import CLICommands

@Suite("The certificate for etcd", .timeLimit(.minutes(5)))
struct EtcdSenderTests {
    @Test("A certificate that is renewed in its file is used without a restart, as soon as its key is there too")
    func renewal() async throws {
        // The centre stands in for etcd: it says whose certificate it sees.
        try await TestCentre.run { centre in
            func pem(_ name: String) async throws -> PEM {
                PEM(bytes: try await LinuxFiles().read("\(centre.directory)/pki/\(name)", limit: 1 << 16))
            }
            let authority = try CertificateAuthority(
                certificate: try await pem("ca.pem"), privateKey: try await pem("ca.key"))
            func identity(of user: String) throws -> SenderIdentity {
                let issued = try authority.issue(
                    .client(user), now: SystemClock().now, validity: .seconds(600), random: SystemRandom())
                return .init(
                    authorities: authority.certificate.bytes, certificate: issued.certificate.bytes,
                    privateKey: try issued.privateKey.pem.bytes)
            }
            let (old, new) = (try identity(of: "old"), try identity(of: "new"))
            let files = Mutex(old)
            let sender = try await EtcdSender { files.withLock { $0 } }
            let clock = ManualClock()
            let users = try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
                    do {
                        try await sender.followFiles(time: clock, logger: logger)
                    } catch is CancellationError {
                        return  // The test has finished.
                    }
                }
                var users = [try await user(of: sender, at: centre.url)]
                files.withLock { $0.certificate = new.certificate }
                await clock.advance(by: .seconds(60))
                users.append(try await user(of: sender, at: centre.url))
                files.withLock { $0.privateKey = new.privateKey }
                await clock.advance(by: .seconds(60))
                users.append(try await user(of: sender, at: centre.url))
                group.cancelAll()
                return users
            }
            #expect(users == ["old", "old", "new"])
            await sender.shutdown()
        }
    }

    /// Returns the name under which the server knows the sender.
    private func user(of sender: EtcdSender, at url: String) async throws -> String? {
        let review: JSONValue = ["apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"]
        let request = HTTPRequest(
            "POST", url + "/apis/authentication.k8s.io/v1/selfsubjectreviews",
            headers: [.init("Content-Type", "application/json")], body: review.encoded)
        let answer = try await sender.send(request, limit: 1 << 20)
        return try JSONValue(parsing: answer.body)["status", "userInfo", "username"]?.stringValue
    }
}
