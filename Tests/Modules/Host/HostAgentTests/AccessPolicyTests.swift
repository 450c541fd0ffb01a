import CorbelAPI
import PKI
import Testing

@testable import SiteServices

@Suite("Access to a site through the hub")
struct AccessPolicyTests {
    struct Case: Sendable {
        var name = "ada"
        var organizations = ["kubeadm:cluster-admins"]
        var usages = ["client auth", "digital signature"]
        /// Part of the error; `nil` if there is none.
        var problem: String?
    }

    @Test(
        "A request needs the user's own name, one allowed group, and only client usages",
        arguments: [
            Case(problem: nil), Case(organizations: ["corbel:viewers"], problem: nil),
            Case(usages: ["client auth", "key encipherment"], problem: nil),
            Case(name: "eve", problem: "ada may not request a certificate for \"eve\""),
            Case(name: "", problem: "ada may not request"),
            Case(organizations: ["system:masters"], problem: "the only organization must be"),
            Case(organizations: ["system:nodes"], problem: "the only organization must be"),
            Case(
                organizations: ["kubeadm:cluster-admins", "system:masters"], problem: "the only organization must be"),
            Case(organizations: [], problem: "the only organization must be"),
            Case(usages: ["client auth", "server auth"], problem: "cannot be used for server auth"),
        ])
    func rejectsInvalidRequests(_ example: Case) {
        #expect(Self.problem(example, user: "ada").matches(example.problem))
    }

    @Test(
        "A user cannot have the name of a node, component or host", arguments: ["system:node:h1", "corbel:host:a:b"])
    func rejectsReservedNames(name: String) {
        #expect(Self.problem(Case(name: name), user: name).matches("is not the name of a user"))
    }

    private static func problem(_ example: Case, user: String) -> String? {
        let cluster = EdgeCluster(namespace: "default", name: "edge")
        var request = CertificateSigningRequest(generateName: "kubeconfig-", atSiteOf: cluster)
        request.userName = user
        request.usages = example.usages
        let subject = CertificateSubject(commonName: example.name, organizations: example.organizations)
        return AccessPolicy.problem(of: request, for: subject)
    }

    @Test(
        "A certificate is valid for ten minutes to a day, and for eight hours by default",
        arguments: [(nil, 28_800), (60, 600), (3600, 3600), (86_400, 86_400), (1_000_000, 86_400)])
    func clampsValidity(requested: Int?, given: Int) {
        var request = CertificateSigningRequest(
            generateName: "kubeconfig-", atSiteOf: EdgeCluster(namespace: "default", name: "edge"))
        request.uid = "u1"
        request.request = Array("pem".utf8)
        request.usages = ["digital signature"]
        request.expiration = requested.map { .seconds($0) }
        let copy = AccessPolicy.copy(of: request, labelled: ["a": "b"])
        #expect(copy.expiration == .seconds(given))
        #expect(copy.name == "corbel-access-u1" && copy.labels == ["a": "b"])
        #expect(copy.signerName == "kubernetes.io/kube-apiserver-client")
        #expect(copy.usages == ["digital signature", "client auth"] && copy.request == request.request)
    }
}

extension String? {
    fileprivate func matches(_ part: String?) -> Bool {
        guard let part else { return self == nil }
        return self?.contains(part) ?? false
    }
}
