import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel host maintain against a hub")
struct HostMaintenanceTests {
    @Test("Maintenance starts and ends for several hosts, even if one is missing")
    func startsAndEndsMaintenance() async throws {
        try await TestHub.run { hub in
            for name in ["a", "b"] {
                _ = try await hub.client.create(EdgeHost(namespace: "default", name: name), by: "test")
            }
            let started = try await hub.corbel("host", "maintain", "a", "missing", "b")
            let lines = "edgehost.corbel.dev/a in maintenance\nedgehost.corbel.dev/b in maintenance\n"
            #expect(started.code == 1 && started.results == lines, "\(started)")
            #expect(started.progress.contains("\"missing\" not found"), "\(started)")
            for _ in 0..<2 {
                let ended = try await hub.corbel("host", "maintain", "a", "--end", "-o", "json")
                #expect(ended.code == 0 && ended.progress.isEmpty, "\(ended)")
                #expect(try ended.json["spec", "maintenance"] == false)
            }
            let other = try await hub.client.find(EdgeHost.self, namespace: "default", name: "b")
            #expect(other?.isInMaintenance == true)
        }
    }

    @Test("The command shows its plan, and returns when the host is drained")
    func plansAndWaits() async throws {
        try await TestHub.run { hub in
            func report(_ status: JSONValue, on key: ObjectKey) async throws {
                _ = try await hub.client.patch(
                    key, .merge, ["status": status], subresource: .status, WriteOptions(fieldManager: "test"))
            }
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            try #require(applied.code == 0, "\(applied)")
            var host = EdgeHost(namespace: "default", name: "a")
            host.consumerCluster = "site"
            _ = try await hub.client.create(host, by: "test")
            let cluster = EdgeCluster.key(namespace: "default", name: "site")
            try await report(["members": ["a"], "controlPlaneMembers": ["a"], "owner": "Site"], on: cluster)
            let plan = try await hub.corbel("host", "maintain", "a", "--dry-run")
            #expect(plan.results.contains("Stops while a is down: the Kubernetes API of site"), "\(plan)")
            #expect(plan.results.contains("Blocked by: unknown"), "no site has reported its pods")
            #expect(try await !EdgeHost(hub.client.get(host.key)).isInMaintenance)

            try await report(
                ["disruptions": [["host": "a", "reason": "Maintenance", "phase": "Granted"]]], on: cluster)
            let drained = try await hub.corbel("host", "maintain", "a")
            #expect(drained.code == 0 && drained.progress.contains("a can be switched off"), "\(drained)")
        }
    }
}
