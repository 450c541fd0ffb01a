import CloudConfig
import CorbelAPI
import Effects
import PKI
import Synchronization
import TestSupport
import Testing

@testable import HostStorage
@testable import HubConnection

@Suite("Files with a last good copy", .timeLimit(.minutes(1)))
struct RecoverableFileTests {
    private static let path = "/corbel/file"
    private let files = MemoryFiles()
    private let log = RecordedLog()

    /// Reads the file. Only "one" and "two" are valid.
    private func read() async throws -> String {
        let content = try await RecoverableFile(Self.path, files: files).read(limit: 100, logger: log.logger) {
            let text = String(decoding: $0, as: UTF8.self)
            guard text == "one" || text == "two" else { throw StatusError(.invalid, "\(text) is not a number") }
        }
        return String(decoding: content, as: UTF8.self)
    }

    private func write(_ text: String, to path: String = Self.path) async throws {
        try await files.writeDurably(path, Array(text.utf8), mode: 0o640)
    }

    @Test("A valid change takes effect, and updates the copy")
    func copyFollowsValidChange() async throws {
        for text in ["one", "two"] {
            try await write(text)
            #expect(try await read() == text)
        }
        #expect(try await files.entry(at: Self.path + ".last-good")?.mode == 0o600)
        try await files.remove(Self.path)
        #expect(try await read() == "two")
    }

    @Test("While a file is missing or not valid, its last valid content is used", arguments: [nil, "", "tw"])
    func lastValidContent(content: String?) async throws {
        try await write("one")
        _ = try await read()
        #expect(log.messages.isEmpty)
        if let content { try await write(content) } else { try await files.remove(Self.path) }
        #expect(try await read() == "one")
        #expect(log.messages.count == 1)
        // A user may still want to correct it.
        #expect(files.texts[Self.path] == content)
        try await write("two")
        #expect(try await read() == "two")
    }

    @Test("While the disk cannot read a file, its last valid content is used")
    func usesCopyOfUnreadableFile() async throws {
        try await write("one")
        _ = try await read()
        files.damage(Self.path, at: 0)
        #expect(try await read() == "one")
    }

    @Test("If its copy is not valid either, a file stays as it is")
    func bothDamaged() async throws {
        try await write("tw")
        try await write("on", to: Self.path + ".last-good")
        #expect(try await read() == "tw")
        #expect(files.texts == [Self.path: "tw", Self.path + ".last-good": "on"])
        try await files.remove(Self.path)
        await #expect(throws: EffectError.self) { _ = try await read() }
    }

    @Test("A host keeps its key, wherever the file ends, and whichever of its bytes has changed")
    func hostKeySurvivesDamage() async throws {
        let store = HostIdentityStore(directory: "/corbel", files: files)
        let path = "/corbel/identity/host.key"
        let digest = try await store.key(logger: log.logger).publicKeyDigest
        // The copy is made when the key is first read.
        _ = try await store.key(logger: log.logger)
        let content = try await files.read(path, limit: 1 << 10)
        for index in content.indices {
            var changed = content
            changed[index] ^= 1
            for damaged in [Array(content.prefix(index)), changed] {
                try await files.writeDurably(path, damaged, mode: 0o600)
                #expect(try await store.key(logger: log.logger).publicKeyDigest == digest)
            }
        }
        try await files.remove(path)
        #expect(try await store.hasKey())
        #expect(try await store.key(logger: log.logger).publicKeyDigest == digest)
    }

    @Test("A host continues to trust its hub if the file of the CA is damaged", arguments: [0, 100])
    func hubCASurvivesDamage(length: Int) async throws {
        let path = "/etc/corbel/hub-ca.pem"
        let ca = try CertificateAuthority.selfSigned(
            commonName: "hub", now: ManualClock.start, random: CountedRandom())
        let host = try TestHost(files: TestHost.registeredFiles.merging([path: ca.certificate.text]) { $1 })
        let trusted = Mutex<[[UInt8]]>([])
        var effects = host.effects
        effects.httpClient = { [httpClient = host.httpClient] identity in
            trusted.withLock { $0.append(identity.caBundle) }
            return httpClient
        }
        _ = try await HubLink(host.configuration, effects: effects, logger: host.logger).register()
        try await host.files.writeDurably(path, Array(ca.certificate.bytes.prefix(length)), mode: 0o644)
        _ = try await HubLink(host.configuration, effects: effects, logger: host.logger).register()
        #expect(trusted.withLock { $0 } == [ca.certificate.bytes, ca.certificate.bytes])
    }

    @Test("Damaged user data is read from its copy, which has nothing that a write has removed")
    func recoversUserData() async throws {
        let host = try TestHost(files: ["/data/user-data.json": #"{"hostname": "old"}"#])
        let store = SiteStore(directory: "/data", files: host.files, logger: host.logger)
        func damage() async throws { try await host.files.writeDurably("/data/user-data.json", [0], mode: 0o600) }
        #expect(await store.userData()?.cloudConfig["hostname"] == "old")
        try await damage()
        #expect(await store.userData()?.cloudConfig["hostname"] == "old")
        try await RecoverableFile("/data/user-data.json", files: host.files).write(["hostname": "new"])
        try await damage()
        #expect(await store.userData()?.cloudConfig["hostname"] == "new")
    }
}
