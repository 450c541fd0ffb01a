import CorbelAPI
import Lifecycle
import ResourceClient
import Testing

@testable import CLICommands

@Suite("corbel reclaim and corbel host revoke against a centre")
struct ReclaimCommandTests {
    /// Runs `body` with a centre, the cluster `site`, which its site runs, and the cluster's reachable host `a`.
    private func withSite(_ body: @escaping @Sendable (TestCentre) async throws -> Void) async throws {
        try await TestCentre.run { centre in
            let applied = try await centre.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            try #require(applied.code == 0, "\(applied)")
            var cluster = try await cluster(centre)
            cluster.json["status", "plane"] = "Site"
            cluster.json["status", "epoch"] = 2
            _ = try await centre.client.updateStatus(cluster, by: "test")
            var host = EdgeHost(namespace: "default", name: "a")
            host.consumerCluster = "site"
            var reachable = try await centre.client.create(host, by: "test")
            reachable.set(
                Condition("Reachable", .isTrue, reason: "Heartbeat"),
                now: reachable.creationTimestamp ?? .init(seconds: 0))
            _ = try await centre.client.updateStatus(reachable, by: "test")
            try await body(centre)
        }
    }

    private func cluster(_ centre: TestCentre) async throws -> EdgeCluster {
        try #require(try await centre.client.find(EdgeCluster.self, namespace: "default", name: "site"))
    }

    @Test("A reachable site is given up only by force, and only for its current epoch")
    func force() async throws {
        try await withSite { centre in
            let refused = try await centre.corbel("reclaim", "site")
            #expect(
                refused.code == 1 && refused.progress.contains("hosts of the site are still reachable: a"), "\(refused)"
            )
            #expect(try await cluster(centre).annotation(Annotation.reclaim) == nil)
            let taken = try await centre.corbel("reclaim", "site", "--force", "--no-wait")
            #expect(taken.code == 0 && taken.results.contains("corbel explain edgecluster site"), "\(taken)")
            #expect(try await cluster(centre).annotation(Annotation.reclaim) == "2")
        }
    }

    @Test("No site is given up while the centre has yet to find out whether it is reachable")
    func unknown() async throws {
        try await withSite { centre in
            let found = try await centre.client.find(EdgeHost.self, namespace: "default", name: "a")
            var host = try #require(found)
            host.set(
                Condition("Reachable", .unknown, reason: "NotHeardSinceStart"),
                now: host.creationTimestamp ?? .init(seconds: 0))
            _ = try await centre.client.updateStatus(host, by: "test")
            let refused = try await centre.corbel("reclaim", "site")
            #expect(refused.code == 1 && refused.progress.contains("the centre has just started"), "\(refused)")
            #expect(try await cluster(centre).annotation(Annotation.reclaim) == nil)
        }
    }

    @Test("A cluster that the centre itself runs has no site to give up, unless it was restored from a backup")
    func withoutSite() async throws {
        try await withSite { centre in
            var cluster = try await cluster(centre)
            cluster.json["status", "plane"] = "Centre"
            cluster = try await centre.client.updateStatus(cluster, by: "test")
            let refused = try await centre.corbel("reclaim", "site", "--force")
            #expect(refused.code == 1 && refused.progress.contains("the centre itself runs"), "\(refused)")
            cluster.annotations[Annotation.restored] = "now"
            _ = try await centre.client.update(cluster, by: "test")
            let taken = try await centre.corbel("reclaim", "site", "--force", "--no-wait")
            #expect(taken.code == 0, "\(taken)")
        }
    }

    @Test("Revoking hosts names their token once while it is valid, and leaves it to other machines that have it")
    func tokenOfRevoked() async throws {
        try await withSite { centre in
            let made = try await centre.corbel("token", "create", "--max-uses", "2", "-o", "json")
            let token = try #require(try made.json["name"]?.stringValue)
            _ = try await centre.client.create(EdgeHost(namespace: "default", name: "b"), by: "test")
            for name in ["a", "b"] {
                let found = try await centre.client.find(EdgeHost.self, namespace: "default", name: name)
                var host = try #require(found)
                host.json["status", "registrationToken"] = .string(token)
                _ = try await centre.client.updateStatus(host, by: "test")
            }
            let revoked = try await centre.corbel("host", "revoke", "a", "b")
            #expect(
                revoked.code == 0 && revoked.progress.contains("`corbel token revoke \(token) -n default`"),
                "\(revoked)")
            #expect(!revoked.progress.contains("which b registered with"))
            let found = try await centre.client.find(RegistrationToken.self, namespace: "default", name: token)
            var kept = try #require(found)
            #expect(!kept.isRevoked)
            kept.uses = 2
            _ = try await centre.client.updateStatus(kept, by: "test")
            let spent = try await centre.corbel("host", "revoke", "a")
            #expect(spent.code == 0 && !spent.progress.contains(token))
            try await centre.client.delete(RegistrationToken.key(namespace: "default", name: token))
            #expect(try await centre.corbel("host", "revoke", "a").code == 0)
        }
    }

    @Test("Revoking a host again changes nothing, and a missing host is named")
    func revoke() async throws {
        try await withSite { centre in
            for _ in 0..<2 {
                let revoked = try await centre.corbel("host", "revoke", "a", "-o", "json")
                #expect(revoked.code == 0, "\(revoked)")
                #expect(try revoked.json["spec", "revoked"] == true)
            }
            let missing = try await centre.corbel("host", "revoke", "b")
            #expect(missing.code == 1 && missing.progress.contains("b"), "\(missing)")
            let both = try await centre.corbel("host", "revoke", "b", "a")
            #expect(both.code == 1 && both.results == "edgehost.corbel.dev/a revoked\n", "\(both)")
            #expect(both.progress.contains("\"b\" not found"), "\(both)")
        }
    }

    @Test("A host that the user may not revoke does not protect the next one")
    func forbidden() async throws {
        try await withSite { centre in
            _ = try await centre.client.create(EdgeHost(namespace: "default", name: "b"), by: "test")
            let access = """
                apiVersion: rbac.authorization.k8s.io/v1
                kind: Role
                metadata: {name: ada}
                rules: [{apiGroups: [corbel.dev], resources: [edgehosts], resourceNames: [b], verbs: [get, patch]}]
                ---
                apiVersion: rbac.authorization.k8s.io/v1
                kind: RoleBinding
                metadata: {name: ada}
                roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: ada}
                subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: ada}]

                """
            let granted = try await centre.corbel("apply", "-f", "-", input: access)
            try #require(granted.code == 0, "\(granted)")
            let issued = try await centre.corbel("token", "--data-dir", centre.directory, "--user", "ada", "-o", "json")
            let user: JSONValue = ["token": try #require(try issued.json["token"])]
            try await centre.write("ada.kubeconfig", Samples.kubeconfig(server: centre.url, user: user))
            var reads = 0
            func isGranted() async throws -> Bool {
                try await centre.corbel("get", "edgehost", "b", "--kubeconfig", "ada.kubeconfig").code == 0
            }
            while reads < 1000, try await !isGranted() { reads += 1 }
            let run = try await centre.corbel("host", "revoke", "a", "b", "--kubeconfig", "ada.kubeconfig")
            #expect(run.code == 1 && run.results == "edgehost.corbel.dev/b revoked\n", "\(run)")
        }
    }
}
