import APIMachinery
import CorbelAPI
import EffectsLinux
import Logging
import PKI
import ResourceClient
import TestKubernetes
import TestSupport
import Testing

@testable import SiteServices

/// The issuer acts as a control-plane host at the hub and as an administrator at the site. It deletes the
/// site's copies of all requests that it does not know, so the tests run one at a time.
@Suite("Access issuer of a site", .serialized, .timeLimit(.minutes(3)))
struct AccessIssuerTests {
    private static let clock = SystemClock()

    private let namespace: String
    private let hubClient: any ResourceClient
    private let site: any ResourceClient
    private let ca: CertificateAuthority
    private let issuer: AccessIssuer

    init() async throws {
        let linked = try await LinkedSite()
        (hubClient, site) = (linked.hub, linked.site)
        namespace = linked.namespace
        ca = try await TestControlPlane.site.ca
        for request in try await site.list(CertificateSigningRequest.self) { try await site.delete(request.key) }
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        issuer = AccessIssuer(
            namespace: namespace, site: site, hub: linked.hubOfHost, time: Self.clock, logger: logger)
    }

    private func submit(
        _ cluster: String = "edge", for name: String = "ada", _ role: String = "kubeadm:cluster-admins"
    ) async throws -> (request: CertificateSigningRequest, key: PrivateKey) {
        let key = PrivateKey()
        let subject = CertificateSubject(commonName: name, organizations: [role])
        var request = CertificateSigningRequest(
            generateName: "kubeconfig-", atSiteOf: LinkedSite.cluster(cluster, in: namespace))
        request.request = try SigningRequest(subject, key: key).pem.bytes
        request.usages = ["client auth"]
        request.expiration = .seconds(3600)
        return (try await hubClient.create(request, by: "test"), key)
    }

    private func read(_ request: CertificateSigningRequest) async throws -> CertificateSigningRequest {
        CertificateSigningRequest(try await hubClient.get(request.key))
    }

    @Test("The issuer passes a request to the site's signer, returns the certificate, and cleans up")
    func issuesCertificate() async throws {
        let (request, key) = try await submit()
        // A pass waits only a few seconds for the signer.
        try await until {
            try await issuer.pass()
            return try await read(request).isFinished
        }
        let certificate = try #require(try await read(request).certificate)
        let info = try CertificateInfo(pem: PEM(bytes: certificate))
        #expect(info.subject == CertificateSubject(commonName: "ada", organizations: ["kubeadm:cluster-admins"]))
        #expect(try info.publicKeyDigest == key.publicKeyDigest)
        #expect(info.rejection(by: ca.info, for: .clientAuthentication, at: Self.clock.now) == nil)
        #expect(try await site.list(CertificateSigningRequest.self).isEmpty)
        try await issuer.pass()
        #expect(try await site.list(CertificateSigningRequest.self).isEmpty)
    }

    @Test("A denied request has the reason")
    func deniesWithReason() async throws {
        let (other, _) = try await submit(for: "eve")
        let (master, _) = try await submit(for: "ada", "system:masters")
        try await issuer.pass()
        for (request, words) in [(other, "certificate for \"eve\""), (master, "organization must be")] {
            let denied = try await read(request)
            #expect(denied.certificate == nil)
            #expect(denied.condition(.failed)?.message.contains(words) == true)
        }
        #expect(try await site.list(CertificateSigningRequest.self).isEmpty)
    }

    @Test("Requests of other clusters, and those for other signers, are left alone")
    func ignoresForeignRequests() async throws {
        _ = try await hubClient.create(LinkedSite.cluster("other", in: namespace), by: "test")
        let (foreign, _) = try await submit("other")
        var bare = CertificateSigningRequest(name: "bare")
        bare.labels = ["cluster.x-k8s.io/cluster-name": "edge", "corbel.dev/namespace": namespace]
        bare.signerName = CertificateSigningRequest.clientSigner
        bare.request = foreign.request
        bare.usages = ["client auth"]
        let created = try await hubClient.create(bare, by: "test")
        try await issuer.pass()
        #expect(try await read(foreign) == foreign)
        #expect(try await read(created) == created)
    }

    @Test("A denial by the site's signer is passed on")
    func forwardsSignerDenial() async throws {
        let (request, _) = try await submit()
        let name = "corbel-access-\(request.uid)"
        var copy = AccessPolicy.copy(of: request, labelled: ["corbel.dev/access-request": request.uid])
        copy = try await site.create(copy, by: "test")
        copy.set(Condition(.denied, .isTrue, reason: "Test", message: "not today"), now: Self.clock.now)
        let options = WriteOptions(fieldManager: "test")
        _ = try await site.update(Unstructured(copy), subresource: .approval, options)
        try await issuer.pass()
        #expect(try await read(request).condition(.failed)?.message.contains("not today") == true)
        #expect(try await site.find(CertificateSigningRequest.self, name: name) == nil)
    }

    @Test(
        "A foreign request with the name of the issuer's copy is not approved",
        arguments: [true, false])
    func doesNotApproveSquattedName(hasOtherSubject: Bool) async throws {
        let (request, _) = try await submit(for: "ada", "corbel:viewers")
        var foreign = AccessPolicy.copy(of: request, labelled: [:])
        if hasOtherSubject {
            let admin = CertificateSubject(commonName: "ada", organizations: ["kubeadm:cluster-admins"])
            foreign.request = try SigningRequest(admin, key: PrivateKey()).pem.bytes
        } else {
            foreign.expiration = .seconds(365 * 86_400)
        }
        let made = try await site.create(foreign, by: "test")
        try await issuer.pass()
        #expect(try await read(request).condition(.failed)?.message.contains("another request with the name") == true)
        #expect(CertificateSigningRequest(try await site.get(made.key)).isApproved == false)
    }

    @Test("The copy of a deleted request is removed, and requests of others stay")
    func deletesCopyOfDeletedRequest() async throws {
        let (request, _) = try await submit()
        _ = try await site.create(
            AccessPolicy.copy(of: request, labelled: ["corbel.dev/access-request": request.uid]), by: "test")
        var own = AccessPolicy.copy(of: request, labelled: [:])
        own.name = "foreign"
        _ = try await site.create(own, by: "test")
        try await hubClient.delete(request.key, DeleteOptions())
        try await issuer.pass()
        #expect(try await site.list(CertificateSigningRequest.self).map(\.name) == ["foreign"])
    }
}
