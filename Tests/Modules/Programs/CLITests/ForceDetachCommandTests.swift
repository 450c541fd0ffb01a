import ClusterControllers
import CorbelAPI
import HubSync
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel cluster force-detach and corbel host revoke against a hub")
struct ForceDetachCommandTests {
    /// Runs `body` with a hub, the pivoted cluster `site` and its reachable host `a`.
    private func withSite(_ body: @escaping @Sendable (TestHub) async throws -> Void) async throws {
        try await TestHub.run { hub in
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            try #require(applied.code == 0, "\(applied)")
            var cluster = try await cluster(hub)
            cluster.json["status", "owner"] = "Site"
            cluster.json["status", "epoch"] = 2
            _ = try await hub.client.updateStatus(cluster, by: "test")
            var host = EdgeHost(namespace: "default", name: "a")
            host.consumerCluster = "site"
            var reachable = try await hub.client.create(host, by: "test")
            reachable.set(
                Condition(.reachable, .isTrue, reason: "Heartbeat"),
                now: reachable.creationTimestamp ?? .init(seconds: 0))
            _ = try await hub.client.updateStatus(reachable, by: "test")
            try await body(hub)
        }
    }

    private func cluster(_ hub: TestHub) async throws -> EdgeCluster {
        try #require(try await hub.client.find(EdgeCluster.self, namespace: "default", name: "site"))
    }

    @Test("A reachable site is detached only by force, and only for its current epoch")
    func reachableSiteRequiresForce() async throws {
        try await withSite { hub in
            let refused = try await hub.corbel("cluster", "force-detach", "site")
            #expect(
                refused.code == 1 && refused.progress.contains("hosts of the site are still reachable: a"), "\(refused)"
            )
            #expect(try await cluster(hub).annotation(Annotation.forceDetach) == nil)
            let detached = try await hub.corbel("cluster", "force-detach", "site", "--force", "--no-wait")
            #expect(detached.code == 0 && detached.results.contains("corbel explain edgecluster site"), "\(detached)")
            #expect(try await cluster(hub).annotation(Annotation.forceDetach) == "2")
        }
    }

    @Test("Virtual machines are not deleted without consent, even by force")
    func machinesRequireConsent() async throws {
        try await withSite { hub in
            var changed = try await cluster(hub)
            changed.spec["infrastructure"] = [
                "provider": "Webhook", "endpoint": "https://provider.example", "credentialsFrom": ["name": "provider"],
            ]
            _ = try await hub.client.update(changed, by: "test")
            let refused = try await hub.corbel("cluster", "force-detach", "site", "--force", "--no-wait")
            #expect(refused.code == 1 && refused.progress.contains("with their disks"), "\(refused)")
            #expect(try await cluster(hub).annotation(Annotation.forceDetach) == nil)
            let detached = try await hub.corbel(
                "cluster", "force-detach", "site", "--force", "--no-wait", "--delete-machines")
            #expect(detached.code == 0, "\(detached)")
        }
    }

    @Test("A restored hub detaches a site only once the user has decided on the hosts that its backup lacks")
    func reportedHostsRequireDecision() async throws {
        try await withSite { hub in
            var restored = try await cluster(hub)
            restored.annotations[Annotation.restored] = "2026-01-01T00:00:00Z"
            restored = try await hub.client.update(restored, by: "test")
            var site = restored
            site.epoch += 1
            site.pools[0].hosts.append("late")
            restored.restoreReport = RestoreReport(cluster: site, missing: nil)
            restored = try await hub.client.updateStatus(restored, by: "test")
            let refused = try await hub.corbel("cluster", "force-detach", "site", "--force", "--no-wait")
            #expect(refused.code == 1 && refused.progress.contains("restored-with=edgehost/late"), "\(refused)")
            restored.annotations[Annotation.restoredWith] = ""
            _ = try await hub.client.update(restored, by: "test")
            let detached = try await hub.corbel("cluster", "force-detach", "site", "--force", "--no-wait")
            #expect(detached.code == 0, "\(detached)")
        }
    }

    @Test("No site is detached while its reachability is unknown")
    func rejectsUnknownReachability() async throws {
        try await withSite { hub in
            let found = try await hub.client.find(EdgeHost.self, namespace: "default", name: "a")
            var host = try #require(found)
            host.set(
                Condition(.reachable, .unknown, reason: "NoHeartbeatSinceStart"),
                now: host.creationTimestamp ?? .init(seconds: 0))
            _ = try await hub.client.updateStatus(host, by: "test")
            let refused = try await hub.corbel("cluster", "force-detach", "site")
            #expect(refused.code == 1 && refused.progress.contains("the hub has just started"), "\(refused)")
            #expect(try await cluster(hub).annotation(Annotation.forceDetach) == nil)
        }
    }

    @Test("A cluster that the hub owns has no site to detach, unless it was restored from a backup")
    func requiresPivotedOrRestoredCluster() async throws {
        try await withSite { hub in
            var cluster = try await cluster(hub)
            cluster.json["status", "owner"] = "Hub"
            cluster = try await hub.client.updateStatus(cluster, by: "test")
            let refused = try await hub.corbel("cluster", "force-detach", "site", "--force")
            #expect(refused.code == 1 && refused.progress.contains("the hub owns site"), "\(refused)")
            cluster.annotations[Annotation.restored] = "now"
            _ = try await hub.client.update(cluster, by: "test")
            let detached = try await hub.corbel("cluster", "force-detach", "site", "--force", "--no-wait")
            #expect(detached.code == 0, "\(detached)")
        }
    }

    @Test("Revoking hosts warns once about their valid token, and does not revoke it")
    func revokeWarnsAboutValidToken() async throws {
        try await withSite { hub in
            let made = try await hub.corbel("token", "create", "--max-uses", "2", "-o", "json")
            let token = try #require(try made.json["name"]?.stringValue)
            _ = try await hub.client.create(EdgeHost(namespace: "default", name: "b"), by: "test")
            for name in ["a", "b"] {
                let found = try await hub.client.find(EdgeHost.self, namespace: "default", name: name)
                var host = try #require(found)
                host.json["status", "registrationToken"] = .string(token)
                _ = try await hub.client.updateStatus(host, by: "test")
            }
            let revoked = try await hub.corbel("host", "revoke", "a", "b")
            #expect(
                revoked.code == 0 && revoked.progress.contains("`corbel token revoke \(token) -n default`"),
                "\(revoked)")
            #expect(!revoked.progress.contains("b registered with"))
            let found = try await hub.client.find(RegistrationToken.self, namespace: "default", name: token)
            var kept = try #require(found)
            #expect(!kept.isRevoked)
            kept.uses = 2
            _ = try await hub.client.updateStatus(kept, by: "test")
            let spent = try await hub.corbel("host", "revoke", "a")
            #expect(spent.code == 0 && !spent.progress.contains(token))
            try await hub.client.delete(RegistrationToken.key(namespace: "default", name: token))
            #expect(try await hub.corbel("host", "revoke", "a").code == 0)
        }
    }

    @Test("Revoking a host again changes nothing, and a missing host is named")
    func revokeIsIdempotent() async throws {
        try await withSite { hub in
            for _ in 0..<2 {
                let revoked = try await hub.corbel("host", "revoke", "a", "-o", "json")
                #expect(revoked.code == 0, "\(revoked)")
                #expect(try revoked.json["spec", "revoked"] == true)
            }
            let missing = try await hub.corbel("host", "revoke", "b")
            #expect(missing.code == 1 && missing.progress.contains("b"), "\(missing)")
            let both = try await hub.corbel("host", "revoke", "b", "a")
            #expect(both.code == 1 && both.results == "edgehost.corbel.dev/a revoked\n", "\(both)")
            #expect(both.progress.contains("\"b\" not found"), "\(both)")
        }
    }

    @Test("Revoking continues after a host that the user may not change")
    func revokeContinuesAfterForbiddenHost() async throws {
        try await withSite { hub in
            _ = try await hub.client.create(EdgeHost(namespace: "default", name: "b"), by: "test")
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
            let granted = try await hub.corbel("apply", "-f", "-", input: access)
            try #require(granted.code == 0, "\(granted)")
            let issued = try await hub.corbel("token", "--data-dir", hub.directory, "--user", "ada", "-o", "json")
            let user: JSONValue = ["token": try #require(try issued.json["token"])]
            try await hub.write("ada.kubeconfig", Samples.kubeconfig(server: hub.url, user: user))
            var reads = 0
            func isGranted() async throws -> Bool {
                try await hub.corbel("get", "edgehost", "b", "--kubeconfig", "ada.kubeconfig").code == 0
            }
            while reads < 1000, try await !isGranted() { reads += 1 }
            let run = try await hub.corbel("host", "revoke", "a", "b", "--kubeconfig", "ada.kubeconfig")
            #expect(run.code == 1 && run.results == "edgehost.corbel.dev/b revoked\n", "\(run)")
        }
    }
}
