import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel rollout revert against a hub", .timeLimit(.minutes(5)))
struct RevertCommandTests {
    /// Two versions of the profile that differ in one value.
    private static let profiles =
        Samples.profile() + "---\n"
        + Samples.profile(maxPods: 200).replacing("version: 1.0.0", with: "version: 1.1.0")
        .replacing("{name: base}\nspec:\n", with: "{name: base-1.1.0}\nspec:\n  profileName: base\n")

    /// The cluster as its user writes it.
    private static func cluster(_ version: String) -> String {
        Samples.cluster.replacing("version: 1.0.0", with: "version: \(version)")
    }

    private func version(_ hub: TestHub) async throws -> String? {
        try await hub.client.find(EdgeCluster.self, namespace: "default", name: "site")?.profiles.first?.version
    }

    private func report(_ status: JSONValue, on key: ObjectKey, _ hub: TestHub) async throws {
        _ = try await hub.client.patch(
            key, .merge, ["status": status], subresource: .status, WriteOptions(fieldManager: "test"))
    }

    /// Does what the hub's reconcilers do with a new intent.
    private func resolve(_ hub: TestHub, runs: Bool = false) async throws -> ClusterRevision {
        let survey = try await PlanSurvey(hub.client, namespaces: ["default"], applied: [])
        let cluster = try #require(survey.clusters.first)
        let revision = try await hub.client.create(try await survey.basis(of: cluster).plan().revision, by: "test")
        var resolved = Samples.healthy(cluster)
        resolved.latestRevision = revision.name
        if runs { resolved.currentRevision = revision.name }
        try await report(resolved.json["status"] ?? [:], on: cluster.key, hub)
        return revision
    }

    private func update(from old: ClusterRevision, to new: ClusterRevision) -> ClusterUpdate {
        var update = Samples.update()
        (update.name, update.fromRevision, update.toRevision) = (new.name, old.name, new.name)
        return update
    }

    @Test("An approved change that never began is taken back, and its user can continue to apply the cluster")
    func cancelled() async throws {
        try await TestHub.run { hub in
            let input = Self.profiles + "---\n" + Self.cluster("1.0.0")
            let made = try await hub.corbel("apply", "--no-wait", "-f", "-", input: input)
            try #require(made.code == 0, "\(made)")
            let first = try await resolve(hub, runs: true)
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Self.cluster("1.1.0"))
            let second = try await resolve(hub)
            let update = try await hub.client.create(update(from: first, to: second), by: "test")

            #expect(try await hub.corbel("approve", "site", "--no-wait").code == 0)
            let approved = try await hub.corbel("rollout", "revert", "site", "--yes")
            #expect(approved.code == 1 && approved.progress.contains("stop it first"), "\(approved)")
            #expect(try await hub.corbel("rollout", "abort", "site", "--no-wait").code == 0)
            let stopping = try await hub.corbel("rollout", "revert", "site", "--yes")
            #expect(stopping.code == 1 && stopping.progress.contains("is being aborted"), "\(stopping)")
            try await report(["phase": "Aborted"], on: update.key, hub)

            let shown = try await hub.corbel("rollout", "revert", "site")
            #expect(shown.code == 0 && shown.results.contains("Nothing was changed"), "\(shown)")
            #expect(try await version(hub) == "1.1.0")
            async let run = hub.corbel("rollout", "revert", "site", "--yes", "--timeout", "10m")
            var reads = 0
            while reads < 10_000, try await version(hub) == "1.1.0" { reads += 1 }
            _ = try await resolve(hub)
            let back = try await run
            #expect(back.code == 0 && back.results.contains("was cancelled"), "\(back)")
            #expect(try await version(hub) == "1.0.0")
            let again = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Self.cluster("1.1.0"))
            #expect(again.code == 0 && again.results.contains("configured"), "\(again)")
        }
    }

    /// Creates the cluster, and updates it to the second version of its profile. Returns the revision that it runs.
    private func updateCluster(_ hub: TestHub) async throws -> ClusterRevision {
        _ = try await hub.corbel(
            "apply", "--no-wait", "-f", "-", input: Self.profiles + "---\n" + Self.cluster("1.0.0"))
        let first = try await resolve(hub, runs: true)
        _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Self.cluster("1.1.0"))
        let second = try await resolve(hub, runs: true)
        let done = try await hub.client.create(update(from: first, to: second), by: "test")
        try await report(["phase": "Completed", "startedAt": "2026-01-01T00:00:00Z"], on: done.key, hub)
        return second
    }

    /// Reverts and approves the update of the cluster. The hub's update back concerns these hosts.
    private func revert(
        _ hub: TestHub, from running: ClusterRevision, concerning hosts: [JSONValue]
    ) async throws -> (CommandLineRun, ClusterUpdate) {
        async let run = hub.corbel("rollout", "revert", "site", "--approve", "--downtime", "--no-wait")
        var reads = 0
        while reads < 10_000, try await version(hub) == "1.1.0" { reads += 1 }
        var back = update(from: running, to: try await resolve(hub))
        back.plan["hosts"] = .array(hosts)
        back = try await hub.client.create(back, by: "test")
        return (try await run, ClusterUpdate(try await hub.client.get(back.key)))
    }

    private func host(_ name: String, running revision: ClusterRevision) -> JSONValue {
        [
            "name": .string(name), "pool": "control-plane", "role": "control-plane", "impact": "ServiceRestart",
            "from": .string(revision.name),
        ]
    }

    @Test("A revert is approved with its downtime, or refused before anything is written")
    func downtime() async throws {
        try await TestHub.run { hub in
            let running = try await updateCluster(hub)
            let refused = try await hub.corbel("rollout", "revert", "site", "--approve", "--timeout", "0s")
            #expect(refused.code == 1 && refused.progress.contains("pass --downtime"), "\(refused)")
            #expect(try await version(hub) == "1.1.0")

            let (run, back) = try await revert(
                hub, from: running, concerning: [host("host-1", running: running)])
            #expect(run.code == 0 && back.isApproved, "\(run)")
        }
    }

    @Test("An update back that also changes a host which the user has not seen awaits another approval")
    func unseenHost() async throws {
        try await TestHub.run { hub in
            let running = try await updateCluster(hub)
            let (run, back) = try await revert(
                hub, from: running,
                concerning: ["host-1", "host-2"].map { host($0, running: running) })
            #expect(run.code == 1 && !back.isApproved, "\(run)")
            #expect(run.progress.contains("what it does to host-2 was not in the plan"), "\(run)")
        }
    }

    @Test("The update to revert is the newest one that has touched a host or is still requested")
    func subject() throws {
        func update(_ revision: String, status: JSONValue) -> ClusterUpdate {
            var update = Samples.update()
            update.json["status"] = status
            update.toRevision = revision
            return update
        }
        let begun = update("r2", status: ["phase": "Completed", "startedAt": "2026-01-01T00:00:00Z"])
        let untouched = update("r3", status: ["phase": "Aborted"])
        let requested = Samples.runningCluster(["latestRevision": "r3"])
        let changed = Samples.runningCluster(["latestRevision": "r4"])
        #expect(try Reversion.subject(among: [untouched, begun], of: requested) == untouched)
        #expect(try Reversion.subject(among: [untouched, begun], of: changed) == begun)
        #expect(throws: CommandFailure.self) { try Reversion.subject(among: [untouched], of: changed) }
    }
}
