import CorbelAPI
import PKI
import TestSupport
import Testing

@testable import HostStorage

@Suite("A host's registration on its disk")
struct HostRegistrationRecordTests {
    private let saved: JSONValue
    private let certificate: PEM

    init() throws {
        let (now, random) = (ManualClock.start, CountedRandom())
        let ca = try CertificateAuthority.selfSigned(commonName: "hosts", now: now, random: random)
        let profile = CertificateProfile.client(EdgeHost.userName(namespace: "edge", name: "host-1"), organizations: [])
        certificate = try ca.issue(profile, now: now, validity: .seconds(60), random: random).certificate
        saved = ["namespace": "edge", "name": "host-1", "caBundle": .string(ca.certificate.text)]
    }

    @Test("An intact registration is read unchanged")
    func readsIntactRegistration() throws {
        let record = try #require(HostRegistrationRecord(saved: saved, certificate: certificate))
        #expect(record.namespace == "edge" && record.name == "host-1" && record.certificate == certificate)
        #expect(record.caBundle.text == saved["caBundle"]?.stringValue)
    }

    @Test("Without the file, the certificate names the host, and the CA is missing")
    func certificateOnly() throws {
        let record = try #require(HostRegistrationRecord(saved: nil, certificate: certificate))
        #expect(record.namespace == "edge" && record.name == "host-1" && record.certificate == certificate)
        #expect(record.caBundle.text.isEmpty)
    }

    @Test("Without a certificate, the file names the host; without both, nothing does")
    func fileOnly() throws {
        let damaged = PEM(text: String(certificate.text.dropLast(100)))
        let record = try #require(HostRegistrationRecord(saved: saved, certificate: damaged))
        #expect(record.namespace == "edge" && record.name == "host-1" && record.certificate.text.isEmpty)
        #expect(record.caBundle.text == saved["caBundle"]?.stringValue)
        #expect(HostRegistrationRecord(saved: nil, certificate: damaged) == nil)
    }

    @Test("A file that ends early counts as damaged, wherever it ends")
    func detectsTruncatedFile() throws {
        let (json, pem) = (saved.encoded, certificate.bytes)
        for count in json.indices {
            #expect(throws: JSONError.self) { try JSONValue(parsing: Array(json.prefix(count))) }
        }
        // Without only its last line break, a certificate is complete.
        for count in pem.indices.dropLast() {
            let record = HostRegistrationRecord(saved: saved, certificate: PEM(bytes: Array(pem.prefix(count))))
            #expect(record?.name == "host-1" && record?.certificate.text == "")
        }
    }

    @Test("A file that the disk cannot read counts as damaged")
    func unreadableFileIsDamaged() async throws {
        let files = MemoryFiles()
        let store = HostIdentityStore(directory: "/corbel", files: files)
        let intact = try #require(HostRegistrationRecord(saved: saved, certificate: certificate))
        for path in ["/corbel/identity/registration.json", "/corbel/identity/host.pem"] {
            try await store.save(intact)
            files.damage(path, at: 0)
            let record = try #require(try await store.registration())
            #expect(record.namespace == "edge" && record.name == "host-1")
            #expect(store.damagedFiles(of: record) == [path])
        }
    }

    @Test("A renewal writes only the certificate, so that lost writes cannot damage both files")
    func renewalWritesOnlyCertificate() async throws {
        let path = "/corbel/identity/registration.json"
        let files = MemoryFiles([path: saved.encodedText])
        let before = try await files.entry(at: path)
        let store = HostIdentityStore(directory: "/corbel", files: files)
        var record = try #require(HostRegistrationRecord(saved: saved, certificate: certificate))
        try await store.save(record)
        // A file that is written gets another mode.
        #expect(try await files.entry(at: path) == before)
        record.namespace = "other"
        try await store.save(record)
        #expect(try await files.entry(at: path) != before)
    }

    @Test("A changed character in one of the files never gives the host another name")
    func corruptionNeverChangesName() throws {
        var renamed = saved
        renamed["name"] = "host-3"
        let first = try #require(HostRegistrationRecord(saved: renamed, certificate: certificate))
        #expect(first.name == "host-1" && first.certificate == certificate && !first.caBundle.text.isEmpty)
        // Like a certificate whose name has changed, this one lacks the CA's signature.
        let (now, random) = (ManualClock.start, CountedRandom())
        let stranger = try CertificateAuthority.selfSigned(commonName: "hosts", now: now, random: random)
        let profile = CertificateProfile.client(EdgeHost.userName(namespace: "edge", name: "host-3"))
        let unsigned = try stranger.issue(profile, now: now, validity: .seconds(60), random: random).certificate
        let second = try #require(HostRegistrationRecord(saved: saved, certificate: unsigned))
        #expect(second.name == "host-1" && second.certificate.text.isEmpty && !second.caBundle.text.isEmpty)
    }

    @Test("A changed character in the CA leaves the certificate and the name as they are")
    func damagedCABundle() throws {
        var changed = saved
        changed["caBundle"] = saved["caBundle"]?.stringValue.map { .string($0.replacing("MII", with: "MIJ")) }
        let record = try #require(HostRegistrationRecord(saved: changed, certificate: certificate))
        #expect(record.name == "host-1" && record.certificate == certificate && record.caBundle.text.isEmpty)
    }
}
