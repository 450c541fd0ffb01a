import CorbelAPI
import Effects
import EffectsLinux
import PKI
import TestSupport
import Testing

@testable import HostStorage
@testable import LocalHubs

@Suite("A host whose cluster has moved")
struct AssignedHubTests {
    @Test("It trusts only the new hub, central or local", arguments: [false, true])
    func changesHub(isLocal: Bool) async throws {
        let clients = "/etc/kubernetes/pki/corbel-clients.crt"
        var files = TestHost.registeredFiles.merging(TestHost.controlPlaneFiles) { $1 }
        files[clients] = "CAhosts"
        let host = try TestHost(files: files)
        let store = AssignedHubStore(host: host.configuration, files: host.files)
        var hub = HubAssignment()
        hub.url = "https://192.0.2.12:7443"
        await #expect(throws: StatusError.self) { try await store.save(hub) }
        let ca = try CertificateAuthority.selfSigned(commonName: "new", now: SystemClock().now, random: SystemRandom())
        hub.ca = ca.certificate.text
        hub.hostCA = ca.certificate.text
        hub.revisionKey = try Signer().verifier.pem.text
        hub.isLocal = isLocal
        try await store.save(hub)

        let moved = try await host.configuration.withAssignedHub(files: host.files, logger: host.logger)
        let texts = host.files.texts
        #expect(moved.hubURL == (isLocal ? AgentConfiguration.localHubURL : hub.url))
        #expect(texts[moved.caFile] == hub.ca)
        #expect(texts[clients] == "CA" + ca.certificate.text)
        #expect(texts["/var/lib/corbel/identity/revisions.pem"] == hub.revisionKey)
        #expect(texts["/var/lib/corbel/identity/host.pem"] == "")
        #expect(texts["/var/lib/corbel/local/placement.json", default: ""].contains("192.0.2.12") == isLocal)
        try await store.remove()
        #expect(try await store.load(logger: host.logger) == nil)
    }
}
