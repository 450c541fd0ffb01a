import APIMachinery
import CorbelAPI
import KubeClient
import Reports
import ResourceClient
import Testing

@testable import CLI
@testable import Planning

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

    /// Creates the revision for the current spec, as the hub's controllers do.
    private func resolve(_ hub: TestHub, runs: Bool = false) async throws -> ClusterRevision {
        let snapshot = try await hub.planSnapshot()
        let cluster = try #require(snapshot.clusters.first)
        let revision = try await hub.client.create(try await snapshot.input(for: cluster).plan().revision, by: "test")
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

    @Test("Reverting an unstarted change cancels it, and causes no conflict for the next apply")
    func cancelsUnstartedChange() async throws {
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

    /// Reverts and approves the update of the cluster. The plan of the resulting update contains `hosts`.
    private func revert(
        _ hub: TestHub, from running: ClusterRevision, affecting hosts: [JSONValue]
    ) async throws -> (CommandLineRun, ClusterUpdate) {
        async let run = hub.corbel("rollout", "revert", "site", "--approve", "--downtime", "--no-wait")
        var reads = 0
        while reads < 10_000, try await version(hub) == "1.1.0" { reads += 1 }
        var back = update(from: running, to: try await resolve(hub))
        back.plan.json["hosts"] = .array(hosts)
        back = try await hub.client.create(back, by: "test")
        return (try await run, ClusterUpdate(try await hub.client.get(back.key)))
    }

    private func host(_ name: String, running revision: ClusterRevision) -> JSONValue {
        [
            "name": .string(name), "pool": "control-plane", "role": "control-plane", "impact": "ServiceRestart",
            "from": .string(revision.name),
        ]
    }

    @Test("A revert is approved with its downtime, or rejected before anything is written")
    func requiresDowntimeApproval() async throws {
        try await TestHub.run { hub in
            let running = try await updateCluster(hub)
            let refused = try await hub.corbel("rollout", "revert", "site", "--approve", "--timeout", "0s")
            #expect(refused.code == 1 && refused.progress.contains("pass --downtime"), "\(refused)")
            #expect(try await version(hub) == "1.1.0")

            let (run, back) = try await revert(
                hub, from: running, affecting: [host("host-1", running: running)])
            #expect(run.code == 0 && back.isApproved, "\(run)")
        }
    }

    @Test("A revert is not approved if it affects a host that the plan did not show")
    func doesNotApproveUnreviewedHosts() async throws {
        try await TestHub.run { hub in
            let running = try await updateCluster(hub)
            let (run, back) = try await revert(
                hub, from: running,
                affecting: ["host-1", "host-2"].map { host($0, running: running) })
            #expect(run.code == 1 && !back.isApproved, "\(run)")
            #expect(run.progress.contains("the plan did not show its changes to host-2"), "\(run)")
        }
    }

    @Test("A revert skips the targets of rollouts that did not complete")
    func skipsInterruptedRollouts() {
        func update(_ from: String, _ to: String, _ phase: ClusterUpdate.Phase) -> ClusterUpdate {
            var update = Samples.update()
            (update.fromRevision, update.toRevision) = ("site-" + from, "site-" + to)
            update.json["status"] = ["phase": .string(phase.rawValue)]
            if phase != .pendingApproval { update.json["status", "startedAt"] = "2026-01-01T00:00:00Z" }
            return update
        }
        let history = [
            update("3-bad", "4-worse", .superseded), update("2-good", "3-bad", .aborted),
            update("1-first", "2-good", .completed),
        ]
        func target(_ update: ClusterUpdate) -> String {
            RevertRequest.revision(before: update, among: [update] + history)
        }
        #expect(target(update("4-worse", "5-fixed", .completed)) == "site-2-good")
        #expect(target(update("4-worse", "5-fixed", .aborted)) == "site-2-good")
        #expect(target(update("4-worse", "5-fixed", .pendingApproval)) == "site-4-worse", "it is only cancelled")
        #expect(target(update("4-worse", "5-good", .completed)) == "site-4-worse", "reverting again undoes a revert")
    }

    @Test("The update to revert is the newest one that has started or is still requested")
    func choosesUpdateToRevert() throws {
        func update(_ revision: String, status: JSONValue) -> ClusterUpdate {
            var update = Samples.update()
            update.json["status"] = status
            update.toRevision = revision
            return update
        }
        let started = update("r2", status: ["phase": "Completed", "startedAt": "2026-01-01T00:00:00Z"])
        let untouched = update("r3", status: ["phase": "Aborted"])
        let requested = Samples.runningCluster(["latestRevision": "r3"])
        let changed = Samples.runningCluster(["latestRevision": "r4"])
        #expect(try RevertRequest.updateToRevert(among: [untouched, started], of: requested) == untouched)
        #expect(try RevertRequest.updateToRevert(among: [untouched, started], of: changed) == started)
        #expect(throws: UserFacingError.self) { try RevertRequest.updateToRevert(among: [untouched], of: changed) }
    }
}
