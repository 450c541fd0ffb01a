import CorbelAPI
import Effects
import EffectsLinux
import PKI
import Testing

@Suite("corbel audit search, certificate and system", .timeLimit(.minutes(1)))
struct AdministrationCommandTests {
    @Test("A search returns the records that match, newest first")
    func searchesAuditLog() async throws {
        try await TestHub.run { hub in
            for name in ["berlin", "paris", "paris"] { _ = try await hub.corbel("project", "create", name) }
            let cases: [(options: [String], codes: [Int])] = [
                (["--since", "1h", "--limit", "2"], [409, 201]), (["--outcome", "failed"], [409]), (["berlin"], [201]),
                (["--until", "1h"], []),
            ]
            for (options, codes) in cases {
                let words = ["audit", "search", "--kind", "Namespace", "--verb", "create", "-o", "json"] + options
                let run = try await CommandLineRun(words, in: hub.directory)
                let found = try run.json["items"]?.arrayValue?.compactMap { $0["code"]?.intValue }
                #expect(found == codes, "\(options): \(run)")
            }
            let refused = try await hub.corbel("audit", "search", "--since", "yesterday")
            #expect(refused.code == 1 && refused.progress.contains("--since: \"yesterday\""), "\(refused)")
        }
    }

    @Test("A custom certificate is set only with its own key, shown, and reset")
    func setsCertificate() async throws {
        try await TestHub.run { hub in
            let (now, random, name) = (SystemClock().now, SystemRandom(), "console.example.com")
            let ca = try CertificateAuthority.selfSigned(commonName: "Example CA", now: now, random: random)
            let profile = CertificateProfile.server(name, reachedAs: [name])
            let issued = try ca.issue(profile, now: now, validity: .seconds(3600), random: random)
            try await hub.write("chain.pem", issued.certificate.text)
            try await hub.write("key.pem", try issued.privateKey.pem.text)
            try await hub.write("other.pem", try PrivateKey().pem.text)

            let refused = try await hub.corbel("certificate", "set", "--chain", "chain.pem", "--key", "other.pem")
            #expect(refused.code == 1 && refused.progress.contains("not the key"), "\(refused)")
            #expect(try await hub.corbel("certificate", "set", "--chain", "chain.pem", "--key", "key.pem").code == 0)
            let shown = try await hub.corbel("certificate", "show").results
            #expect(shown.contains(name) && shown.contains("Example CA"), "\(shown)")
            let reset = try await hub.corbel("certificate", "reset", "-o", "json").json
            #expect(reset["own"] != nil && reset["custom"] == nil)
        }
    }

    @Test("The hub reports its health and its storage, and why it has no backups")
    func showsSystem() async throws {
        try await TestHub.run { hub in
            let status = try await hub.corbel("hub", "status", "-o", "json")
            #expect(status.code == 0, "\(status)")
            #expect(try status.json["version"] == "test")
            #expect(try await hub.corbel("hub", "status").results.contains("the hub has no backup"))
            #expect(try await hub.corbel("cluster", "check", "-A").results.contains("the hub has no backup"))
            _ = try await hub.pushSystemImage()
            #expect(try await hub.corbel("registry", "gc").progress.contains("--grace-period 1m --image-retention 1m"))
            let storage = try await hub.corbel("hub", "storage")
            #expect(storage.results.contains("registry of default"), "\(storage)")
            let backups = try await hub.corbel("hub", "backups", "--create")
            #expect(backups.code == 1 && backups.progress.contains("--backup-dir"), "\(backups)")
            let schedule = try await hub.corbel("hub", "backup-policy", "--every", "24h")
            #expect(schedule.code == 1 && schedule.progress.contains("--backup-dir"), "\(schedule)")
            #expect(try await hub.corbel("hub", "backup-policy").progress.contains("recovery-key"))
            #expect(try await hub.corbel("hub", "recovery-key").results.contains("AGE-SECRET-KEY-1"))
            #expect(try await !hub.corbel("hub", "backup-policy").progress.contains("recovery-key"))
        }
    }
}
