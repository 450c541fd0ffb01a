import APIMachinery
import CorbelAPI
import KubeClient
import Reports
import ResourceClient
import Revisions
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
        let input = try await snapshot.input(for: cluster)
        var revision = try await input.plan().revision
        revision.recordSources(cluster, cluster.profiles.compactMap { $0.profile(among: input.profiles) })
        for text in input.profiles.compactMap({ SpecRevision(of: $0) }) {
            _ = try? await hub.client.create(text, by: "test")
        }
        revision = try await hub.client.create(revision, by: "test")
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

    /// Creates the cluster, applies `change`, and gives its update the `status`. Returns the first revision.
    private func updateCluster(_ hub: TestHub, with change: String, status: JSONValue) async throws -> ClusterRevision {
        let made = try await hub.corbel(
            "apply", "--no-wait", "-f", "-", input: Self.profiles + "---\n" + Self.cluster("1.0.0"))
        try #require(made.code == 0, "\(made)")
        let first = try await resolve(hub, runs: true)
        try await apply(change, hub)
        let second = try await resolve(hub, runs: status["phase"] == "Completed")
        let update = try await hub.client.create(update(from: first, to: second), by: "test")
        try await report(status, on: update.key, hub)
        return first
    }

    private func apply(_ text: String, _ hub: TestHub) async throws {
        let run = try await hub.corbel("apply", "--no-wait", "-f", "-", input: text)
        try #require(run.code == 0, "\(run)")
    }

    private func stored(_ hub: TestHub) async throws -> EdgeCluster {
        EdgeCluster(try await hub.client.get(EdgeCluster.key(namespace: "default", name: "site")))
    }

    private static let completed: JSONValue = ["phase": "Completed", "startedAt": "2026-01-01T00:00:00Z"]

    @Test("Reverting an unstarted change cancels it, and causes no conflict for the next apply")
    func cancelsUnstartedChange() async throws {
        try await TestHub.run { hub in
            _ = try await updateCluster(hub, with: Self.cluster("1.1.0"), status: ["phase": "PendingApproval"])
            let shown = try await hub.corbel("rollout", "revert", "site", "--dry-run")
            #expect(shown.code == 0 && shown.results.contains("only cancelled"), "\(shown)")
            #expect(try await hub.corbel("rollout", "revert", "site").code == 1, "nobody has confirmed")
            #expect(try await version(hub) == "1.1.0")
            async let run = hub.corbel("rollout", "revert", "site", "--yes", "--timeout", "10m")
            var reads = 0
            while reads < 10_000, try await version(hub) == "1.1.0" { reads += 1 }
            _ = try await resolve(hub)
            let back = try await run
            #expect(back.code == 0 && back.results.contains("was cancelled"), "\(back)")
            #expect(try await version(hub) == "1.0.0")
            try await apply(Self.cluster("1.1.0"), hub)
            #expect(try await resolve(hub).json.encodedText.contains(#""maxPods":200"#))
        }
    }

    @Test("One write reverts and approves, with the downtime, or nothing is written")
    func approvesRevert() async throws {
        try await TestHub.run { hub in
            let first = try await updateCluster(hub, with: Self.cluster("1.1.0"), status: Self.completed)
            let before = try await stored(hub)
            let refused = try await hub.corbel("rollout", "revert", "site", "--yes")
            #expect(refused.code == 1 && refused.progress.contains("pass --downtime"), "\(refused)")
            #expect(try await stored(hub) == before)

            let run = try await hub.corbel("rollout", "revert", "site", "--yes", "--downtime", "--no-wait")
            let after = try await stored(hub)
            let back = try await resolve(hub)
            #expect(run.code == 0 && after.generation == before.generation + 1, "\(run)")
            #expect(back.digest == first.digest && after.revertApproval?.revision == back.name)
            #expect(after.revertApproval?.allowsDowntime == true)
        }
    }

    @Test("A reverted edit of a profile stays out of its later edits, until it is asked for")
    func keepsEditOut() async throws {
        try await TestHub.run { hub in
            _ = try await updateCluster(hub, with: Samples.profile(maxPods: 300), status: Self.completed)
            let run = try await hub.corbel("rollout", "revert", "site", "--yes", "--downtime", "--no-wait")
            try #require(run.code == 0, "\(run)")
            try await apply(Samples.profile(maxPods: 300, kubernetes: "1.33.7"), hub)
            let later = try await resolve(hub)
            #expect(later.kubernetesVersion == "1.33.7" && later.json.encodedText.contains(#""maxPods":110"#))
        }
    }

    @Test("A revert names the later change that it takes back too")
    func namesLaterChange() async throws {
        try await TestHub.run { hub in
            _ = try await updateCluster(hub, with: Samples.profile(maxPods: 300), status: Self.completed)
            try await apply(Samples.profile(maxPods: 300, kubernetes: "1.33.7"), hub)
            _ = try await resolve(hub)
            let run = try await hub.corbel("rollout", "revert", "site", "--dry-run")
            #expect(run.results.contains(#""Kubernetes 1.33.6 → 1.33.7" is reverted too"#), "\(run)")
        }
    }

    @Test("A revert to an earlier minor version is refused, and the update goes on")
    func refusesImpossibleRevert() async throws {
        try await TestHub.run { hub in
            _ = try await updateCluster(hub, with: Samples.profile(kubernetes: "1.34.1"), status: Self.completed)
            let before = try await stored(hub)
            let run = try await hub.corbel("rollout", "revert", "site", "--yes", "--downtime")
            #expect(run.code == 1 && run.progress.contains("cannot be reverted"), "\(run)")
            #expect(try await stored(hub) == before)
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
