import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import HostStorage
import HubConnection
import KubeClient
import Logging
import PKI
import ResourceClient
import TestKubernetes
import TestSupport
import Testing

@testable import SiteServices

/// The enclosing suite deletes the site's CertificateSigningRequests, so these tests take turns with its own.
extension AccessIssuerTests {
    @Suite("Certificates of a site for its hosts")
    struct HostCertificateTests {
        private struct NoOtherPaths: RequestHandler {
            func handle(_ request: APIRequest) async -> APIResponse { .failure(StatusError(.notFound, request.path)) }
        }

        private let key = PrivateKey()
        private let issuer: HostCertificateIssuer

        /// Creates a site that knows `key` as that of `host-1`.
        init() async throws {
            let linked = try await LinkedSite()
            let site = linked.site
            var cluster = EdgeCluster(try await site.get(EdgeCluster.key(namespace: linked.namespace, name: "edge")))
            cluster.hostKeys = ["host-1": try key.publicKeyDigest, "host-2": try PrivateKey().publicKeyDigest]
            _ = try await site.updateStatus(cluster, by: "test")
            issuer = HostCertificateIssuer(
                others: NoOtherPaths(), namespace: linked.namespace, site: { site }, time: SystemClock(),
                random: SystemRandom(), logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        }

        private func name(of host: String) -> String { EdgeHost.userName(namespace: issuer.namespace, name: host) }

        @Test("Nothing is signed but a host's own key, under its own name and without groups")
        func refusesOtherRequests() async throws {
            let requests: [(name: String, groups: [String], key: PrivateKey)] = [
                (name(of: "host-1"), [], PrivateKey()), (name(of: "host-2"), [], key), (name(of: "revoked"), [], key),
                (name(of: "host-1"), ["kubeadm:cluster-admins"], key), ("system:node:host-1", [], key),
                (EdgeHost.userName(namespace: "other", name: "host-1"), [], key),
            ]
            for (name, groups, key) in requests {
                let request = try SigningRequest(CertificateSubject(commonName: name, organizations: groups), key: key)
                let error = await #expect(throws: StatusError.self) { try await issuer.issue(request) }
                #expect(error?.reason == .forbidden, "\(name) \(groups)")
            }
        }

        @Test("A worker without a usable certificate from the hub gets one from its site, and presents it")
        func workerGetsCertificate() async throws {
            var files = TestHost.registeredFiles
            files["/var/lib/corbel/identity/host.key"] = try key.pem.text
            files["/var/lib/corbel/identity/registration.json"] =
                #"{"namespace": "\#(issuer.namespace)", "name": "host-1", "caBundle": "hosts"}"#
            let host = try TestHost(files: files) { [issuer] request in
                guard request.url.contains("192.0.2.2:") else { throw StatusError(.serviceUnavailable, "it is down") }
                return HTTPResponse(
                    status: 200, body: try await issuer.issue(try SigningRequest(pem: PEM(bytes: request.body))))
            }
            var effects = host.effects
            effects.time = SystemClock()
            let access = SiteAccess(
                effects: effects, directory: host.directory, hub: host.hub, balancer: host.site.balancer,
                project: "default")
            let address = SiteAddress(endpoints: ["192.0.2.1:6443", "192.0.2.2:6443"], caBundle: "CA")
            try await access.directory.learn(address)
            let requester = HostCertificateRequester(
                registration: try await access.hub.register(), access: access, logger: host.logger)
            for _ in 0..<2 { try await requester.reconcile() }
            #expect(host.httpClient.calls.count == 2)

            let identity = try #require(try await access.peerIdentity())
            let certificate = try CertificateInfo(pem: PEM(bytes: identity.certificate))
            let ca = try await TestControlPlane.site.ca
            #expect(certificate.rejection(by: ca.info, for: .clientAuthentication, at: SystemClock().now) == nil)
            #expect(certificate.subject == CertificateSubject(commonName: name(of: "host-1")))
            #expect(try certificate.publicKeyDigest == key.publicKeyDigest)
            #expect(certificate.validity.lifetime < .seconds(25 * 3600))
        }
    }
}
