import CorbelAPI
import Effects
import EffectsLinux
import Foundation
import Networking
import PKI
import Reports
import ResourceClient
import Synchronization
import TestSupport
import Testing

@testable import CLI
@testable import KubeClient
@testable import Kubeconfig
@testable import Operations

@Suite("corbel cluster kubeconfig and connect with a hub and a fake site", .timeLimit(.minutes(5)))
struct KubeconfigCommandTests {
    private static let ca: CertificateAuthority? = try? .selfSigned(
        commonName: "kubernetes", now: SystemClock().now, random: SystemRandom())

    /// How a site handles a request.
    private enum Site: Sendable {
        case signs, signsForAnotherKey, rejects, ignoresRequests
    }

    /// Runs `body` with a hub that has the cluster `site`, and a fake site that handles signing requests.
    private func withSite(
        _ site: Site, status: JSONValue = ["endpoints": ["192.0.2.1:6443", "192.0.2.2:6443"]],
        _ body: @escaping @Sendable (TestHub, CertificateAuthority) async throws -> Void
    ) async throws {
        let ca = try #require(Self.ca)
        try await TestHub.run { hub in
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            try #require(applied.code == 0, "\(applied)")
            let found = try await hub.client.find(EdgeCluster.self, namespace: "default", name: "site")
            var cluster = try #require(found)
            cluster.json["status", "site"] = status
            cluster.json["status", "site", "caBundle"] = .string(ca.certificate.text)
            _ = try await hub.client.updateStatus(cluster, by: "test")
            let isDone = Flag()
            // Stop the site with a flag, because cancelling it would abort a request in flight.
            async let responder: Void = respond(as: site, ca, hub, until: isDone)
            do {
                try await body(hub, ca)
                isDone.raise()
            } catch {
                isDone.raise()
                throw error
            }
            try await responder
        }
    }

    private func respond(
        as site: Site, _ ca: CertificateAuthority, _ hub: TestHub, until isDone: Flag
    ) async throws {
        while !isDone.isRaised {
            for request in try await hub.client.list(CertificateSigningRequest.self) where !request.isFinished {
                var updated = request
                let csr = try SigningRequest(pem: PEM(bytes: request.request))
                let profile = CertificateProfile(csr.claimedSubject, [.clientAuthentication])
                let (now, random) = (SystemClock().now, SystemRandom())
                switch site {
                case .ignoresRequests: break
                case .rejects:
                    updated.set(Condition(.failed, .isTrue, reason: "RefusedBySite", message: "not today"), now: now)
                case .signs:
                    updated.certificate = try ca.sign(
                        csr, as: profile, now: now, validity: request.expiration ?? .zero, random: random
                    ).bytes
                case .signsForAnotherKey:
                    updated.certificate = try ca.issue(
                        profile, now: now, validity: .seconds(600), random: random
                    ).certificate.bytes
                }
                guard updated != request else { continue }
                do {
                    _ = try await hub.client.updateStatus(updated, by: "test")
                } catch let error as StatusError where [.notFound, .conflict].contains(error.reason) {
                    // The command has timed out and deleted the request.
                    continue
                }
            }
            try await SystemClock().sleep(for: .milliseconds(50))
        }
    }

    @Test("The calling user gets a kubeconfig with a key that the hub never sees")
    func issuesKubeconfig() async throws {
        try await withSite(.signs) { hub, ca in
            let run = try await hub.corbel("cluster", "kubeconfig", "site", "--ttl", "1h", "-o", "json")
            #expect(run.code == 0, "\(run)")
            #expect(try run.json["server"] == "https://192.0.2.1:6443")
            let text = try #require(try run.json["kubeconfig"]?.stringValue)
            let context = try KubeconfigFile(parsing: text, from: "kubeconfig").context(nil)
            #expect(context.server == "https://192.0.2.1:6443" && context.userName == "site-admin")
            #expect(context.caBundle == .data(ca.certificate.bytes))
            guard case .data(let certificate) = context.certificate, case .data(let key) = context.privateKey else {
                Issue.record("\(text)")
                return
            }
            let info = try CertificateInfo(pem: PEM(bytes: certificate))
            #expect(
                info.subject
                    == CertificateSubject(commonName: "corbel:admin", organizations: ["kubeadm:cluster-admins"]))
            #expect(try info.publicKeyDigest == PrivateKey(pem: PEM(bytes: key)).publicKeyDigest)
            #expect(info.validity.notAfter - SystemClock().now <= .seconds(3600))
            #expect(try await hub.client.list(CertificateSigningRequest.self).isEmpty)
        }
    }

    @Test("With a token, the certificate is for the user that the hub knows, not for the kubeconfig's name")
    func usesAuthenticatedUserName() async throws {
        try await withSite(.signs) { hub, _ in
            let issued = try await hub.corbel("token", "--data-dir", hub.directory, "-o", "json")
            let user: JSONValue = ["token": try #require(try issued.json["token"])]
            try await hub.write("company.kubeconfig", Samples.kubeconfig(server: hub.url, user: user))
            let run = try await hub.corbel("cluster", "kubeconfig", "site", "--kubeconfig", "company.kubeconfig")
            #expect(run.code == 0 && run.progress.contains("the certificate for corbel:admin expires"), "\(run)")
        }
    }

    @Test("A role in the project is all that a user needs")
    func needsOnlyProjectRole() async throws {
        try await withSite(.signs) { hub, _ in
            let issued = try await hub.corbel("token", "--data-dir", hub.directory, "--user", "ada", "-o", "json")
            let user: JSONValue = ["token": try #require(try issued.json["token"])]
            try await hub.write("ada.kubeconfig", Samples.kubeconfig(server: hub.url, user: user))
            var binding = RoleBinding(namespace: "default", name: "ada")
            binding.role = RoleReference(kind: "ClusterRole", name: "edit")
            binding.subjects = [RoleSubject(.user, "ada")]
            _ = try await hub.client.create(binding, by: "test")
            try await until { try await hub.corbel("get", "edgeclusters", "--kubeconfig", "ada.kubeconfig").code == 0 }
            let run = try await hub.corbel("cluster", "kubeconfig", "site", "--kubeconfig", "ada.kubeconfig")
            #expect(run.code == 0 && run.progress.contains("the certificate for ada expires"), "\(run)")
            #expect(!run.progress.contains("could not be deleted"), "\(run)")
        }
    }

    @Test("The options determine the role and the file, which only its owner can read")
    func honorsRoleAndOutputFile() async throws {
        let status: JSONValue = ["endpoints": ["192.0.2.1:6443"]]
        try await withSite(.signs, status: status) { hub, _ in
            let run = try await hub.corbel(
                "cluster", "kubeconfig", "site", "--role", "view", "--out", "site.kubeconfig")
            #expect(run.code == 0 && run.results.isEmpty && run.progress.contains("expires at"), "\(run)")
            let path = "\(hub.directory)/site.kubeconfig"
            let text = String(decoding: try await LinuxFiles().read(path, limit: 1 << 20), as: UTF8.self)
            let context = try KubeconfigFile(parsing: text, from: "kubeconfig").context(nil)
            #expect(context.userName == "site-view")
            guard case .data(let certificate) = context.certificate else {
                Issue.record("\(text)")
                return
            }
            let info = try CertificateInfo(pem: PEM(bytes: certificate))
            #expect(info.subject.organizations == ["corbel:viewers"])
            let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
            #expect(mode == 0o600)
        }
    }

    @Test("A rejection by the site is reported, and no request is left behind")
    func reportsRejectedRequest() async throws {
        try await withSite(.rejects) { hub, _ in
            let run = try await hub.corbel("cluster", "kubeconfig", "site")
            #expect(run.code == 1 && run.progress.contains("did not issue a certificate: not today"), "\(run)")
            #expect(try await hub.client.list(CertificateSigningRequest.self).isEmpty)
        }
    }

    @Test("A certificate for another key is rejected")
    func rejectsCertificateForOtherKey() async throws {
        try await withSite(.signsForAnotherKey) { hub, _ in
            let run = try await hub.corbel("cluster", "kubeconfig", "site")
            #expect(run.code == 1 && run.results.isEmpty && run.progress.contains("for another key"), "\(run)")
        }
    }

    @Test("The command times out if the site does not respond")
    func timesOutForUnresponsiveSite() async throws {
        try await withSite(.ignoresRequests) { hub, _ in
            let run = try await hub.corbel("cluster", "kubeconfig", "site", "--timeout", "1s")
            #expect(run.code == 1 && run.progress.contains("has not responded within 1s"), "\(run)")
            #expect(try await hub.client.list(CertificateSigningRequest.self).isEmpty)
        }
    }

    @Test("A command reaches a site's API server over connections that the site's host dials out for")
    func connectTunnelsToSite() async throws {
        try await withSite(.signs) { hub, _ in
            var host = EdgeHost(namespace: "default", name: "host-1")
            host.isApproved = true
            host.consumerCluster = "site"
            host = try await hub.client.create(host, by: "test")
            let found = try await hub.client.find(EdgeCluster.self, namespace: "default", name: "site")
            var cluster = try #require(found)
            cluster.controlPlaneMembers = [host.name]
            _ = try await hub.client.updateStatus(cluster, by: "test")
            let (key, agent) = (cluster.key, hub.agent(of: host))
            let output = "\(hub.directory)/output"
            // The hub's own port acts as the site's API server.
            let script = """
                server=$(grep -o 'https://127.0.0.1:[0-9]*' "$KUBECONFIG") &&
                curl -sS --cacert '\(hub.directory)/pki/ca.pem' -o '\(output)' "$server/version" && exit 3
                """
            let session = try await agent.httpClient.open(
                HTTPRequest("GET", hub.url + "/registration/v1alpha1/session"))
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await serve(key, as: agent, in: session) }
                var run = try await hub.corbel("connect", "site", "--", "sh", "-c", script)
                // The hub learns from a watch that the host is in the control plane.
                for _ in 0..<100 where run.progress.contains("no control-plane host") {
                    run = try await hub.corbel("connect", "site", "--", "sh", "-c", script)
                }
                #expect(run.code == 3, "\(run)")
                #expect(
                    run.progress.wholeMatch(of: /waiting for the site of site to issue a certificate for \S+\n/) != nil,
                    "\(run)")
                group.cancelAll()
            }
            let version = try JSONValue(parsing: try await LinuxFiles().read(output, limit: 1 << 20))
            #expect(version["gitVersion"] != nil)
        }
    }

    /// Connects one user after the other to a server, as an agent does, until it is cancelled.
    private func serve(_ cluster: ObjectKey, as agent: KubeClient, in session: HTTPStream) async throws {
        let server = try SocketEndpoint(String(agent.server.dropFirst("https://".count)))
        let lines = LineReader(session.body)
        while let line = try await lines.next() {
            let message = try JSONValue(parsing: line)
            guard message["type"] == "connect", let id = message["id"]?.stringValue else { continue }
            let connection = try await agent.connect(.host, to: cluster, id: id)
            try await TCPBalancer(time: SystemClock()).forward(connection, to: server)
        }
    }

    @Test(
        "Arguments are checked before anything is sent",
        arguments: [
            (["--ttl", "5m"], "not between 10m and 1d"), (["--ttl", "2d"], "not between 10m and 1d"),
            (["--role", "god"], "admin"),
        ])
    func validatesArguments(words: [String], message: String) async throws {
        let run = try await CommandLineRun(["cluster", "kubeconfig", "site"] + words, in: "/nowhere")
        #expect(run.code == 1 && run.progress.contains(message), "\(run)")
    }

    @Test("The server of a site is its endpoint, or the first address that the site reports")
    func prefersControlPlaneEndpoint() throws {
        func cluster(_ endpoint: JSONValue?, _ site: JSONValue) -> EdgeCluster {
            var cluster = Samples.runningCluster(["site": site])
            cluster.json["spec", "network", "controlPlaneEndpoint"] = endpoint
            return cluster
        }
        let site: JSONValue = ["caBundle": "PEM", "endpoints": ["192.0.2.1:6443"]]
        #expect(try SiteEndpoint(of: cluster(nil, site)).server == "https://192.0.2.1:6443")
        #expect(
            try SiteEndpoint(of: cluster(["host": "api.example", "port": 443], site)).server
                == "https://api.example:443")
        #expect(try SiteEndpoint(of: cluster(["host": "2001:db8::1"], site)).server == "https://[2001:db8::1]:6443")
        for unknown: JSONValue in [[:], ["caBundle": "PEM"], ["endpoints": ["192.0.2.1:6443"]]] {
            let error = #expect(throws: UserFacingError.self) { try SiteEndpoint(of: cluster(nil, unknown)) }
            #expect(error?.message.contains("has no known API server yet") == true)
        }
    }

    @Test(
        "A site whose endpoint is not an address is rejected",
        arguments: [
            "192.0.2.1:6443\nusers:\n- name: x\n  user: {exec: {command: sh}}", "192.0.2.1:6443\n", "192.0.2.1",
            "a b:1",
            "u@192.0.2.1:1", "192.0.2.1:1/#", "\u{1B}[2J:1", "-a:1", "2001:db8::1:6443", "",
        ])
    func rejectsInvalidEndpoint(endpoint: String) throws {
        let cluster = Samples.runningCluster(["site": ["caBundle": "PEM", "endpoints": [.string(endpoint)]]])
        let error = #expect(throws: UserFacingError.self) { try SiteEndpoint(of: cluster) }
        #expect(error?.message.contains("cannot be reached") == true)
        var named = Samples.runningCluster(["site": ["caBundle": "PEM", "endpoints": ["192.0.2.1:6443"]]])
        named.json["spec", "network", "controlPlaneEndpoint"] = ["host": "a\nb"]
        #expect(throws: UserFacingError.self) { try SiteEndpoint(of: named) }
    }
}

/// A flag that one task raises once, and that others can see.
private final class Flag: Sendable {
    private let state = Mutex(false)

    var isRaised: Bool { state.withLock { $0 } }
    func raise() { state.withLock { $0 = true } }
}
