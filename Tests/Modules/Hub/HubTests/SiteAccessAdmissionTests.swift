import APIServer
import CorbelAPI
import EffectsLinux
import PKI
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Permission to request certificates of a site")
struct SiteAccessAdmissionTests {
    /// Lets everyone request certificates, and grants ada `permissions`, each as `verb namespace/cluster`.
    private struct FakeAuthorizer: Authorizer {
        var permissions: Set<String>

        func allows(_ attributes: RequestAttributes) async -> Bool {
            if attributes.resource == CertificateSigningRequest.definition.groupResource { return true }
            return attributes.resource == EdgeCluster.definition.groupResource && attributes.subresource == "kubeconfig"
                && attributes.user.name == "ada"
                && permissions.contains("\(attributes.verb) \(attributes.namespace)/\(attributes.name)")
        }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }

        func seesEverything(_ user: UserInfo) -> Bool { true }
    }

    private func ada(_ permissions: String...) -> any ResourceClient {
        let authorizer = FakeAuthorizer(permissions: Set(permissions))
        let server = APIServer.inMemory(authorizer: authorizer, plugins: [SiteAccessAdmission(authorizer: authorizer)])
        return server.client(as: UserInfo(name: "ada", groups: []))
    }

    private func request(_ groups: [String], _ cluster: String) throws -> CertificateSigningRequest {
        let subject = CertificateSubject(commonName: "ada", organizations: groups)
        var request = CertificateSigningRequest(
            generateName: "kubeconfig-", atSiteOf: EdgeCluster(namespace: "berlin", name: cluster))
        request.request = try SigningRequest(subject, key: PrivateKey()).pem.bytes
        request.usages = ["client auth"]
        return request
    }

    @Test(
        "Roles that a user can request at a cluster",
        arguments: [
            (["kubeadm:cluster-admins"], "shop", nil), (["corbel:viewers"], "shop", .forbidden),
            (["corbel:viewers"], "depot", nil), (["kubeadm:cluster-admins"], "depot", .forbidden),
            (["kubeadm:cluster-admins"], "vault", .forbidden), (["system:masters"], "shop", .invalid),
            (["corbel:viewers", "kubeadm:cluster-admins"], "depot", .invalid), ([], "shop", .invalid),
        ] as [([String], String, StatusError.Reason?)])
    func authorizesRequestedRole(groups: [String], cluster: String, expectedReason: StatusError.Reason?) async throws {
        let ada = ada("admin berlin/shop", "view berlin/depot")
        do {
            _ = try await ada.create(try request(groups, cluster), by: "test")
            #expect(expectedReason == nil)
        } catch let error as StatusError {
            #expect(error.reason == expectedReason, "\(error.message)")
        }
    }

    @Test("A request must name its cluster, which cannot change later")
    func requiresImmutableClusterLabels() async throws {
        let ada = ada("view berlin/shop", "view berlin/depot")
        var csr = try request(["corbel:viewers"], "shop")
        csr.labels = [:]
        await #expect(throws: StatusError.self) { try await ada.create(csr, by: "test") }
        csr = try await ada.create(try request(["corbel:viewers"], "shop"), by: "test")
        csr.labels["mine"] = "yes"
        csr = try await ada.update(csr, by: "test")
        for other in ["depot", nil] {
            var moved = csr
            moved.labels[WellKnown.clusterName] = other
            await #expect(throws: StatusError.self) { try await ada.update(moved, by: "test") }
        }
    }

    @Test("Requests for other signers are not checked")
    func ignoresOtherSigners() async throws {
        var csr = try request([], "vault")
        csr.signerName = "example.com/signer"
        _ = try await ada().create(csr, by: "test")
    }
}
