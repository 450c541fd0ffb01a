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

    @Test("The command warns about an update in progress and about an unreachable site")
    func warnsAboutUpdateAndUnreachableSite() async throws {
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
            let update = try await hub.client.create(Samples.update(), by: "test")
            let cluster = EdgeCluster.key(namespace: "default", name: "site")
            try await report(["openUpdates": [.string(update.name)], "owner": "Site"], on: cluster)

            let pending = try await hub.corbel("host", "maintain", "a")
            #expect(pending.code == 0 && pending.progress.isEmpty, "nobody has approved the update: \(pending)")
            try await report(["phase": "Progressing"], on: update.key)
            let running = try await hub.corbel("host", "maintain", "a")
            #expect(
                running.code == 0 && running.progress.contains("\(update.name) may have started on a;"), "\(running)")
            #expect(!running.progress.contains("unreachable"), "\(running)")

            try await report(["health": ["level": "Unknown", "reasons": [["reason": "SiteUnreachable"]]]], on: cluster)
            let ended = try await hub.corbel("host", "maintain", "a", "--end")
            #expect(ended.results == "edgehost.corbel.dev/a no longer in maintenance\n", "\(ended)")
            #expect(ended.progress.contains("the site of site is unreachable"), "\(ended)")
            #expect(!ended.progress.contains(update.name), "\(ended)")
        }
    }
}
