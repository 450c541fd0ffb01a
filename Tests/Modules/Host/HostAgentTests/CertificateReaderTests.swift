import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import PKI
import Synchronization
import TestSupport
import Testing

@testable import HostAgent
@testable import HostStorage

@Suite("Kubernetes certificates on a host", .timeLimit(.minutes(1)))
struct CertificateReaderTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    private static func issue(_ days: Int) throws -> PEM {
        let ca = try CertificateAuthority.selfSigned(commonName: "kubernetes", now: now, random: CountedRandom())
        return try ca.issue(
            .client("user", organizations: []), now: now, validity: .seconds(days * 86_400), random: CountedRandom()
        ).certificate
    }

    private func first(_ files: [String: String]) async -> HostCertificates? {
        await CertificateReader(files: MemoryFiles(files)).first(of: Kubeadm().certificates(.controlPlane))
    }

    @Test("The certificate that expires first is reported, whatever file contains it")
    func reportsEarliestExpiry() async throws {
        let (long, short) = (try Self.issue(300), try Self.issue(30))
        let encoded = Base64.encode(short.bytes)
        var files = [
            "/etc/kubernetes/pki/apiserver.crt": long.text, "/etc/kubernetes/pki/etcd/peer.crt": long.text,
            "/etc/kubernetes/scheduler.conf": "users:\n- user:\n    client-certificate-data: \(encoded)\n",
        ]
        let end = (Self.now + .seconds(30 * 86_400)).rfc3339
        #expect(await first(files)?.expires.rfc3339 == end)
        #expect(await first(files)?.name == "scheduler.conf")
        files["/etc/kubernetes/scheduler.conf"] = "{\"user\":{\"client-certificate-data\":\"\(encoded)\"}}"
        #expect(await first(files)?.name == "scheduler.conf")
        files["/etc/kubernetes/scheduler.conf"] = nil
        #expect(await first(files)?.name == "apiserver")
    }

    @Test("For kubelet, the rotated certificate counts, not the one in its first kubeconfig")
    func prefersRotatedKubeletCertificate() async throws {
        let (long, short) = (try Self.issue(300), try Self.issue(30))
        let key = "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n"
        let files = [
            "/var/lib/kubelet/pki/kubelet-client-current.pem": long.text + key,
            "/etc/kubernetes/kubelet.conf": "client-certificate-data: \(Base64.encode(short.bytes))",
        ]
        #expect(await first(files)?.expires.rfc3339 == (Self.now + .seconds(300 * 86_400)).rfc3339)
    }

    @Test("Missing and unreadable certificates are ignored")
    func skipsUnreadableCertificates() async throws {
        #expect(await first([:]) == nil)
        #expect(await first(["/etc/kubernetes/pki/apiserver.crt": "no certificate"]) == nil)
        let torn = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
        #expect(await first(["/etc/kubernetes/pki/apiserver.crt": torn]) == nil)
    }

    @Test("An interrupted renewal is due at once, however long the remaining certificates last")
    func interruptedRenewal() async throws {
        let settings: JSONValue = ["distribution": "kubeadm", "cluster": "shop-1", "role": "control-plane"]
        let isCutOff = Mutex(true)
        let commands = RecordedCommands { command in
            // At this moment, kubelet has no kubeconfig.
            let isLost = isCutOff.withLock { $0 } && command.arguments.contains("kubelet")
            return CommandResult(isLost ? .signalled(9) : .exited(0))
        }
        let host = try TestHost(
            files: [
                "/var/lib/corbel/settings.json": settings.encodedText,
                "/etc/kubernetes/pki/apiserver.crt": try Self.issue(300).text,
            ], commands: commands)
        let checker = CertificateChecker(
            effects: host.effects, record: StateStore(directory: "/var/lib/corbel", files: host.files))
        let state = HostState(revision: "r", osVersion: "1", osImage: "os:1", osDigest: "", kubernetesVersion: "1.33.6")
        let renewal = HostAction.Operation.renewCertificates(state, within: .seconds(600))
        #expect(try await checker.check()?.remaining != .zero)
        await #expect(throws: HostFailure.self) {
            _ = try await host.executor.perform(.renewCertificates(state, within: nil)) { _ in }
        }
        #expect(try await checker.check()?.remaining == .zero)
        isCutOff.withLock { $0 = false }
        _ = try await host.executor.perform(renewal) { _ in }
        #expect(host.commands.lines.last == "sync", "the mark is removed once everything is on the disk")
        #expect(try await checker.check()?.remaining != .zero)
        let count = host.commands.lines.count
        _ = try await host.executor.perform(renewal) { _ in }
        #expect(host.commands.lines.count == count, "the renewal is complete")
    }

    @Test("Every check reads the files again, so that a renewed certificate is reported")
    func rereadsFiles() async throws {
        let host = try TestHost(files: ["/etc/kubernetes/pki/apiserver.crt": try Self.issue(30).text])
        let record = StateStore(directory: "/var/lib/corbel", files: host.files)
        try await record.write(SettingsHistory(json: ["distribution": "kubeadm", "role": "control-plane"]))
        let checker = CertificateChecker(effects: host.effects, record: record)
        let (events, feed) = AsyncStream.makeStream(of: HostEvent.self)
        let task = Task { try await host.run([CertificateReporter(checker: checker) { feed.yield($0) }]) }
        defer { task.cancel() }
        var received = events.makeAsyncIterator()
        func days() async -> Int? {
            guard case .certificates(let check)? = await received.next() else { return nil }
            return Int((check.first.expires - Self.now).components.seconds) / 86_400
        }
        #expect(await days() == 30)
        try await host.files.writeDurably(
            "/etc/kubernetes/pki/apiserver.crt", Array(try Self.issue(300).text.utf8), mode: 0o644)
        await host.time.advance(by: .seconds(60))
        #expect(await days() == 300)
    }

    @Test(
        "A damaged certificate or key is due at once, and a missing one is not",
        arguments: [
            ("pki/etcd/peer.crt", true), ("pki/apiserver.key", true), ("scheduler.conf", true), ("other", false),
        ])
    func findsDamage(file: String, isDue: Bool) async throws {
        let files = ["/etc/kubernetes/pki/apiserver.crt": try Self.issue(30).text, "/etc/kubernetes/\(file)": ""]
        let host = try TestHost(files: files)
        let record = StateStore(directory: "/var/lib/corbel", files: host.files)
        try await record.write(SettingsHistory(json: ["distribution": "kubeadm", "role": "control-plane"]))
        let check = try await CertificateChecker(effects: host.effects, record: record).check()
        #expect((check?.remaining == .zero) == isDue)
    }

    @Test("A certificate from a clock that was ahead is recognized", arguments: [0, 86_400])
    func findsPrematureCertificate(ahead: Int) async throws {
        let reader = CertificateReader(
            files: MemoryFiles(["/etc/kubernetes/pki/apiserver.crt": try Self.issue(30).text]))
        let starts = await reader.startsAny(
            of: Kubeadm().certificates(.controlPlane), after: Self.now - .seconds(ahead))
        #expect(starts == (ahead > 0))
    }
}
