import Administration
import Audit
import CorbelAPI
import Effects
import EffectsLinux
import Logging
import Networking
import PKI
import ResourceStore
import StoreSQLite
import TestSupport
import Testing

@testable import Hub
@testable import HubStorage

@Suite("Administration of a hub", .timeLimit(.minutes(3)))
struct AdministrationTests {
    private let files = LinuxFiles()

    private func client(of hub: RunningHub) async throws -> AdministrationClient {
        let pki = hub.directory + "/data/pki"
        let identity = ClientIdentity(
            caBundle: try await files.read("\(pki)/ca.pem", limit: 1 << 16),
            certificate: try await files.read("\(pki)/admin.pem", limit: 1 << 16),
            privateKey: try await files.read("\(pki)/admin.key", limit: 1 << 16))
        return AdministrationClient(server: hub.url, http: try TLSHTTPClient(identity))
    }

    private func succeeds(_ line: String, in directory: String) async throws -> Bool {
        let words = line.split(separator: " ").map(String.init)
        let command = Command(
            words[0], Array(words.dropFirst()), environment: Command.plainEnvironment, workingDirectory: directory,
            input: [], timeout: .seconds(60))
        if case .exited(0) = try await SubprocessRunner().run(command).termination { return true }
        return false
    }

    @Test("A custom certificate is presented only for names that hosts do not use, until it is reset")
    func presentsCustomCertificate() async throws {
        try await RunningHub.with { hub in
            let request = "openssl req -x509 -newkey rsa:2048 -nodes -keyout own.key -out own.pem -subj /CN=console"
            let names = "-addext subjectAltName=DNS:*.example.com,DNS:localhost"
            try #require(try await succeeds("\(request) \(names)", in: hub.directory))
            func text(_ name: String) async throws -> String {
                String(decoding: try await files.read("\(hub.directory)/\(name)", limit: 1 << 16), as: UTF8.self)
            }
            func connects(to name: String, trusting ca: String) async throws -> Bool {
                let route = "--noproxy * --connect-to ::\(hub.url.dropFirst("https://".count))"
                return try await succeeds("curl -sf --cacert \(ca) \(route) https://\(name)/readyz", in: hub.directory)
            }
            let client = try await client(of: hub)
            let set = try await client.setCertificate(chain: try await text("own.pem"), key: try await text("own.key"))
            #expect(set.custom?.names == ["*.example.com"])
            #expect(try await connects(to: "console.example.com", trusting: "own.pem"))
            #expect(try await connects(to: "localhost", trusting: "data/pki/ca.pem"))
            #expect(try await connects(to: "127.0.0.1", trusting: "data/pki/ca.pem"))

            #expect(try await client.resetCertificate().custom == nil)
            #expect(try await !connects(to: "console.example.com", trusting: "own.pem"))
        }
    }

    @Test(
        "A certificate that would not work is refused with the reason",
        arguments: [
            ("key", "not the key"), ("expiry", "valid only from"), ("name", "another DNS name"),
            ("order", "server's certificate first"), ("text", "nothing else"),
        ])
    func refusesCertificate(fault: String, reason: String) throws {
        let (now, random) = (Timestamp(seconds: 1_800_000_000), SystemRandom())
        let ca = try CertificateAuthority.selfSigned(commonName: "CA", now: now, random: random)
        func issue(_ name: String) throws -> (certificate: PEM, privateKey: PrivateKey) {
            try ca.issue(.server(name, reachedAs: [name]), now: now, validity: .seconds(3600), random: random)
        }
        let own = try CertificateInfo(pem: try issue("hub.example.com").certificate)
        let issued = try issue(fault == "name" ? "hub.example.com" : "console.example.com")
        let key = try (fault == "key" ? PrivateKey() : issued.privateKey).pem
        var parts = [issued.certificate, fault == "text" ? key : ca.certificate]
        if fault == "order" { parts.reverse() }
        let error = #expect(throws: StatusError.self) {
            try CustomCertificate(chain: PEM(text: parts.map(\.text).joined()), key: key)
                .validate(besides: own, at: now + .seconds(fault == "expiry" ? 7200 : 0))
        }
        #expect(error?.message.contains(reason) == true, "\(String(describing: error))")
    }

    @Test("A tenant's administrator searches only that tenant's records, and cannot administer the hub")
    func confinesTenantAdministrators() async throws {
        try await RunningHub.with { hub in
            let tenant = #"{"apiVersion": "corbel.dev/v1alpha1", "kind": "Tenant", "metadata": {"name": "acme"}}"#
            try await hub.kubectl("create -f -", input: tenant)
            try await hub.kubectl("wait --for=create namespace/acme--system")
            let ada = "corbel:tenant:acme:ada"
            try await hub.kubectl("-n acme--system create rolebinding ada --clusterrole tenant-admin --user \(ada)")
            try await hub.kubectl("create configmap unrelated")

            let asAda = ["-H", "Impersonate-User: \(ada)"]
            let found = try await hub.curl("/admin/v1/audit", asAda).body
            #expect(found.contains("rolebindings") && !found.contains("unrelated"), "\(found)")
            for path in ["audit?tenant=default", "status", "storage", "certificate", "backups"] {
                #expect(try await hub.curl("/admin/v1/\(path)", asAda).head.hasPrefix("403"), "\(path)")
            }
            let client = try await client(of: hub)
            #expect(try await client.search(AuditQuery()).entries.contains { $0.name == "unrelated" })
            #expect(try await client.status().isReady)
            #expect(try await client.storage().auditLog > 0)
            for page in [
                "audit", "system", "system/storage", "system/certificate", "system/backups", "system/backups/policy",
                "system/backups/recovery-key",
            ] {
                let response = try await hub.curl("/\(page)", ["-H", "Accept: text/html"])
                #expect(response.head.hasPrefix("200"), "\(page): \(response.body)")
            }
        }
    }

    @Test("The hub creates, lists and verifies backups, one job at a time")
    func runsBackupJobs() async throws {
        try await ScratchDirectory.with { root in
            let directory = DataDirectory(
                path: root + "/data", files: files, random: SystemRandom(), time: SystemClock())
            try await directory.prepare()
            _ = try await (ServingKeys(in: directory, store: MemoryStore()), directory.ensureRecoveryKey())
            let store = try SQLiteStore(directory: directory.path)
            defer { try? store.close() }
            var configuration = HubConfiguration(dataDirectory: directory.path, host: "", port: 0, version: "1")
            configuration.backupDirectory = root + "/backup"
            let service = BackupService(configuration.storage, directory: directory, store: store, logger: quiet)

            // A schedule starts its first backup at once, and only at one of the hubs of a store.
            try await service.setPolicy(HubBackupPolicy(json: ["intervalMinutes": 60]))
            let other = BackupService(configuration.storage, directory: directory, store: store, logger: quiet)
            try await other.startIfDue()
            #expect(try await other.status().job == nil)
            await #expect(throws: StatusError.self) { try await service.start(verifying: nil) }
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await service.run() }
                defer { group.cancelAll() }
                let created = try await finished(service)
                let name = try #require(created.backups.first?.name, "\(created.json)")
                #expect(created.job?.failure == nil && created.lastBackupTime != nil)
                await #expect(throws: StatusError.self) { try await service.start(verifying: "../data") }

                try await service.start(verifying: name)
                #expect(try await finished(service).job?.summary == "\(name) can be restored")
                try await files.append("\(root)/backup/\(name)", [0x32], mode: 0o600)
                try await service.start(verifying: name)
                #expect(try await finished(service).job?.failure?.contains("damaged") == true)
                let damaged = try await other.status()
                #expect(damaged.lastBackupTime == nil && damaged.backups.first?.isDamaged == true)

                // Hubs may share a directory, and none can tell whether another's backup is damaged.
                let foreign = try AgeEncryptor(to: AgeIdentity().recipient).header
                try await files.writeDurably("\(root)/backup/other.tar.age", foreign, mode: 0o600)
                try await service.start(verifying: "other.tar.age")
                let refused = try await finished(service)
                #expect(refused.job?.failure?.contains("use another key") == true)
                #expect(refused.backups.filter { $0.isDamaged }.map { $0.name } == [name])

                // With a bucket that cannot be opened, the schedule can be turned off, and an attempt is recorded.
                let broken = HubBackupPolicy(json: ["bucket": "https://127.0.0.1:1/backups"])
                try await BackupRecord.change(in: store) { $0.policy = broken }
                try await service.setPolicy(broken)
                try await service.start(verifying: nil)
                let failed = try await finished(service)
                #expect(failed.job?.isVerification == false && failed.job?.failure != nil && failed.backups.isEmpty)
            }
        }
    }

    @Test(
        "A daily backup is due after a day, an hour after a failure, and after the clock was set back",
        arguments: [
            (1439, 1439, false), (1440, 1440, true), (1500, 59, false), (1500, 60, true), (-1, -1, false),
            (-9999, -9999, true),
        ])
    func followsSchedule(minutesSinceSuccess: Int, minutesSinceAttempt: Int, isDue: Bool) {
        var record = BackupRecord(json: ["policy": ["intervalMinutes": 1440]])
        record.lastSuccess = ManualClock.start + .seconds(-60 * minutesSinceSuccess)
        record.lastAttempt = ManualClock.start + .seconds(-60 * minutesSinceAttempt)
        #expect(record.isDue(at: ManualClock.start) == isDue)
    }

    @Test(
        "A backup policy is refused unless all of it has an effect",
        arguments: [["keep": 0], ["keep": "1"], ["intervalMinutes": .integer(.max)], ["kept": 1], ["ca": "a"], []]
            as [JSONValue])
    func refusesPolicy(json: JSONValue) {
        #expect(throws: StatusError.self) { try HubBackupPolicy(validating: json.encoded) }
    }

    private func finished(_ service: BackupService) async throws -> BackupStatus {
        while true {
            try Task.checkCancellation()
            let status = try await service.status()
            if status.job?.isRunning == false { return status }
        }
    }
}
