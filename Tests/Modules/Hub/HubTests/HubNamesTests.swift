import CorbelAPI
import Effects
import PKI
import TestSupport
import Testing

@testable import HubStorage

@Suite("Names in the hub's certificate")
struct HubNamesTests {
    @Test("A renewal keeps the names of an earlier start, unless new ones are given, and reports dropped names")
    func keepsOrDropsNames() async throws {
        let time = ManualClock()
        let directory = DataDirectory(path: "/data", files: MemoryFiles(), random: CountedRandom(), time: time)
        try await directory.prepare()
        let ca = try await directory.ca()
        var fingerprints: Set<String> = []
        let rows: [(given: [String], names: [String], dropped: [String])] = [
            (["hub.example", "192.0.2.1"], ["hub.example", "localhost", "127.0.0.1", "192.0.2.1"], []),
            ([], ["hub.example", "localhost", "127.0.0.1", "192.0.2.1"], []),
            (["other.example"], ["localhost", "other.example", "127.0.0.1"], ["hub.example", "192.0.2.1"]),
            (["*.example"], ["*.example", "localhost", "127.0.0.1"], []),
        ]
        for (given, names, dropped) in rows {
            let identity = HubIdentity(
                directory: directory, ca: ca, ownNames: ["localhost", "127.0.0.1", "0.0.0.0"],
                alternativeNames: given)
            #expect(try await identity.droppedNames() == dropped)
            let certificate = try CertificateInfo(pem: try await identity.serving().certificate)
            #expect(certificate.dnsNames + certificate.addresses == names)
            #expect(fingerprints.insert(certificate.fingerprint).inserted, "each start issues a new certificate")
            time.jump(by: .seconds(250 * 86_400))
        }
    }

    @Test("A certificate that does not match its key is issued again")
    func reissuesAfterKeyMismatch() async throws {
        let files = MemoryFiles()
        let directory = DataDirectory(path: "/data", files: files, random: CountedRandom(), time: ManualClock())
        try await directory.prepare()
        let identity = HubIdentity(
            directory: directory, ca: try await directory.ca(), ownNames: ["localhost"],
            alternativeNames: [])
        let before = try await identity.serving()
        #expect(try await identity.serving().certificate == before.certificate)
        try await files.writeDurably("/data/pki/server.key", try PrivateKey().pem.bytes, mode: 0o600)
        let after = try await identity.serving()
        let digest = try PrivateKey(pem: after.key).publicKeyDigest
        #expect(try CertificateInfo(pem: after.certificate).publicKeyDigest == digest)
    }

    @Test("On a full disk, a certificate that is due for renewal stays in use for as long as it is valid")
    func postponesRenewalOnFullDisk() async throws {
        let (files, time) = (MemoryFiles(), ManualClock())
        let directory = DataDirectory(path: "/data", files: files, random: CountedRandom(), time: time)
        try await directory.prepare()
        let identity = HubIdentity(
            directory: directory, ca: try await directory.ca(), ownNames: ["localhost"],
            alternativeNames: [])
        let first = try await identity.serving().certificate
        try await identity.writeKubeconfig(server: "https://localhost")
        time.jump(by: .seconds(250 * 86_400))
        files.isFull = true
        #expect(try await identity.serving().certificate == first)
        try await identity.writeKubeconfig(server: "https://localhost")
        time.jump(by: .seconds(120 * 86_400))
        await #expect(throws: EffectError.self) { try await identity.serving() }
        files.isFull = false
        #expect(try await identity.serving().certificate != first)
    }
}
