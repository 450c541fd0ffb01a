import APIMachinery
import CorbelAPI
import KubeClient
import ResourceClient
import TestSupport
import Testing

@testable import CLI
@testable import Planning

@Suite("corbel approve, rollout and explain against a hub", .timeLimit(.minutes(5)))
struct RolloutCommandTests {
    private func withUpdate(
        _ update: ClusterUpdate, _ body: @escaping @Sendable (TestHub, ClusterUpdate) async throws -> Void
    ) async throws {
        try await TestHub.run { hub in
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            try #require(applied.code == 0, "\(applied)")
            try await body(hub, try await hub.client.create(update, by: "test"))
        }
    }

    /// Writes an update's status as a reconciler would.
    private func report(_ status: JSONValue, on update: ClusterUpdate, _ hub: TestHub) async throws {
        let present = try await hub.client.find(ClusterUpdate.self, namespace: "default", name: update.name)
        var changed = try #require(present)
        changed.json["status"] = status
        _ = try await hub.client.updateStatus(changed, by: "test")
    }

    @Test("Approve approves exactly the update of the cluster, and records the user")
    func approveRecordsUser() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            let run = try await hub.corbel("approve", "site", "--no-wait", "-o", "json")
            #expect(run.code == 0, "\(run)")
            #expect(try run.json["approved"] == true)
            let found = try await hub.client.find(ClusterUpdate.self, namespace: "default", name: update.name)
            #expect(found?.isApproved == true)
            #expect(found?.json["spec", "approval", "by"] == "corbel:admin")
        }
    }

    @Test("On a terminal, approve shows the update and asks, and approves it only if the answer is yes")
    func approvePromptsOnTerminal() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            func approve(_ words: [String], answer: String) async throws -> (CommandLineRun, Bool) {
                let run = try await CommandLineRun(
                    ["approve", "site", "--no-wait"] + words, in: hub.directory, input: answer, isInteractive: true)
                let found = try await hub.client.find(ClusterUpdate.self, namespace: "default", name: update.name)
                return (run, found?.isApproved == true)
            }
            for answer in ["\n", "no\n", ""] {
                let (run, isApproved) = try await approve([], answer: answer)
                #expect(run.code == 1 && !isApproved, "\(run)")
                #expect(run.progress.contains("\(update.name): Reboot"), "\(run)")
                #expect(run.progress.contains("Approve this update of site? [y/N] "), "\(run)")
            }
            let (run, isApproved) = try await approve([], answer: "Y\n")
            #expect(run.code == 0 && isApproved, "\(run)")
            let (again, _) = try await approve([], answer: "")
            #expect(
                again.code == 0 && !again.progress.contains("[y/N]"), "an approved update needs no question: \(again)")
        }
        try await withUpdate(Samples.update()) { hub, _ in
            let run = try await CommandLineRun(
                ["approve", "site", "--yes", "--no-wait"], in: hub.directory, isInteractive: true)
            #expect(run.code == 0 && !run.progress.contains("[y/N]"), "\(run)")
        }
    }

    @Test("Downtime needs an approval of its own")
    func downtimeRequiresApproval() async throws {
        try await withUpdate(Samples.update(plan: ["downtime": "the API server is down"])) { hub, _ in
            let refused = try await hub.corbel("approve", "site")
            #expect(refused.code == 1 && refused.progress.contains("the API server is down"), "\(refused)")
            #expect(try await hub.corbel("approve", "site", "--downtime", "--no-wait").code == 0)
        }
    }

    static let halted: JSONValue = [
        "phase": "Halted",
        "waits": [["reason": "Halted", "message": "host-2 rolled back", "unblockedBy": "an operator retries it"]],
        "conditions": [
            [
                "type": "Halted", "status": "True", "reason": "HostReverted", "message": "host-2 rolled back",
                "lastTransitionTime": "2026-01-01T00:00:00Z",
            ]
        ],
    ]

    @Test(
        "Rollout status follows an update to its end",
        arguments: [
            (["phase": "Completed"], 0, "Completed"),
            (halted, 1, "has halted: host-2 rolled back\nhint: an operator retries it"),
            (["phase": "Superseded"], 1, "was superseded"),
        ] as [(JSONValue, Int32, String)])
    func statusFollowsUpdateToEnd(status: JSONValue, code: Int32, part: String) async throws {
        try await withUpdate(Samples.update()) { hub, update in
            #expect(try await hub.corbel("rollout", "status", "site").results.contains("PendingApproval"))
            _ = try await hub.corbel("approve", "site", "--no-wait")
            async let run = hub.corbel("rollout", "status", "site", "-w")
            try await report(status, on: update, hub)
            let ended = try await run
            #expect(ended.code == code && (ended.results + ended.progress).contains(part), "\(ended)")
        }
    }

    @Test("A watch lasts until the update ends, however many days that takes, unless it has a timeout")
    func watchHasNoDefaultTimeout() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            let (clock, watch) = (ManualClock(), ["rollout", "status", "site", "--watch"])
            async let limited = CommandLineRun(watch + ["--timeout", "2h"], in: hub.directory, time: clock)
            #expect(await clock.waitForSleepers(1))
            clock.pass(.seconds(7200))
            let late = try await limited
            #expect(late.code == 1 && late.progress.contains("timed out after 2h"), "\(late)")
            async let unlimited = CommandLineRun(watch, in: hub.directory, time: clock)
            #expect(await clock.waitForSleepers(1))
            clock.pass(.seconds(3 * 86_400))
            try await report(["phase": "Completed"], on: update, hub)
            let ended = try await unlimited
            #expect(ended.code == 0 && ended.results.contains("Completed"), "\(ended)")
        }
    }

    @Test("An update that waits for a maintenance window ends the command, which says once when that opens")
    func statusReturnsOutsideWindow() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            _ = try await hub.corbel("approve", "site", "--no-wait")
            let text = "the next one opens on Sun 2026-11-29 at 02:00 (Europe/Berlin)"
            let condition: JSONValue = [
                "type": "Approved", "status": "True", "reason": "OutsideWindow", "message": .string(text),
                "lastTransitionTime": "2026-01-01T00:00:00Z",
            ]
            let wait: JSONValue = ["reason": "OutsideWindow", "message": .string(text), "unblockedBy": "it opens"]
            try await report(["conditions": [condition], "waits": [wait]], on: update, hub)
            let run = try await hub.corbel("rollout", "status", "site")
            #expect(run.code == 0 && run.results.contains(text) && !run.progress.contains(text), "\(run)")
        }
    }

    @Test("A host that an update does not touch does not count, even before the update starts")
    func totalExcludesUnaffectedHosts() {
        let hosts: [JSONValue] = [("a", "Reboot"), ("b", "NoOp")].map { name, impact in
            ["name": .string(name), "pool": "workers", "role": "worker", "impact": .string(impact)]
        }
        let report = RolloutReport(
            update: Samples.update(plan: ["hosts": .array(hosts)]), now: Timestamp(seconds: 0))
        #expect(report.json["totalHosts"] == 1 && report.json["updatedHosts"] == 0)
    }

    @Test("Pause, resume and abort each write their own request")
    func pauseResumeAndAbortPatchUpdate() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            func spec() async throws -> JSONValue? {
                try await hub.client.find(ClusterUpdate.self, namespace: "default", name: update.name)?.spec
            }
            #expect(try await hub.corbel("rollout", "pause", "site", "--no-wait").code == 0)
            #expect(try await spec()?["paused"] == true)
            #expect(try await hub.corbel("rollout", "resume", "site", "--no-wait").code == 0)
            #expect(try await spec()?["paused"] == false)
            try await report(["phase": "Halted", "attempt": 2], on: update, hub)
            #expect(try await hub.corbel("rollout", "resume", "site", "--no-wait").code == 0)
            let retried = try await hub.client.find(ClusterUpdate.self, namespace: "default", name: update.name)
            #expect(retried?.annotations["corbel.dev/retry"] == "3")
            #expect(try await hub.corbel("rollout", "abort", "site", "--no-wait").code == 0)
            #expect(try await spec()?["aborted"] == true)
            try await report(["phase": "Aborted"], on: update, hub)
            let late = try await hub.corbel("rollout", "pause", "site")
            #expect(late.code == 1 && late.progress.contains("can no longer be changed"), "\(late)")
            let resumed = try await hub.corbel("rollout", "resume", "site", "--no-wait")
            #expect(resumed.code == 1 && resumed.progress.contains("was aborted\nhint: run `corbel plan site"))
            let approved = try await hub.corbel("approve", "site")
            #expect(approved.code == 1 && approved.progress.hasPrefix("error: "), "nothing to show: \(approved)")
        }
    }

    @Test("A resumed update is shown as resuming until its site reports again", arguments: ["Halted", "Paused"])
    func showsResumingUntilSiteReports(phase: String) async throws {
        try await withUpdate(Samples.update()) { hub, update in
            _ = try await hub.corbel("rollout", "pause", "site", "--no-wait")
            let wait: JSONValue = ["reason": .string(phase), "message": "it has stopped"]
            try await report(["phase": .string(phase), "attempt": 1, "waits": [wait]], on: update, hub)
            let before = try await hub.corbel("rollout", "status", "site", "--no-wait")
            #expect(before.results.contains(" of site: \(phase)\n"), "\(before)")
            let resumed = try await hub.corbel("rollout", "resume", "site", "--no-wait")
            #expect(resumed.results.contains(" of site: Resuming\n"), "\(resumed)")
        }
    }

    @Test("Commands on an update warn if its site is unreachable")
    func warnsAboutUnreachableSite() async throws {
        try await withUpdate(Samples.update()) { hub, _ in
            let reachable = try await hub.corbel("approve", "site", "--no-wait")
            #expect(reachable.code == 0 && !reachable.progress.contains("the site of site"), "\(reachable)")
            let unreachable: JSONValue = ["level": "Unknown", "reasons": [["reason": "SiteUnreachable"]]]
            _ = try await hub.client.patch(
                EdgeCluster.key(namespace: "default", name: "site"), .merge,
                ["status": ["owner": "Site", "health": unreachable]], subresource: .status,
                WriteOptions(fieldManager: "test"))
            let paused = try await hub.corbel("rollout", "pause", "site", "--no-wait")
            #expect(paused.code == 0 && paused.progress.contains("the site of site is unreachable"), "\(paused)")
        }
    }

    @Test("The cluster's name stands for the update that has halted or runs, even if a newer one awaits approval")
    func prefersActiveUpdateOverPendingOne() async throws {
        try await withUpdate(Samples.update()) { hub, running in
            var newer = Samples.update()
            newer.name = "site-1-3-0123456789"
            newer.toRevision = newer.name
            _ = try await hub.client.create(newer, by: "test")
            try await report(Self.halted, on: running, hub)
            let status = try await hub.corbel("rollout", "status", "site")
            #expect(status.code == 1 && status.progress.contains("host-2 rolled back"), "\(status)")
            #expect(try await hub.corbel("rollout", "resume", "site", "--no-wait").code == 0)
            try await report(["phase": "Progressing", "attempt": 2], on: running, hub)
            #expect(try await hub.corbel("rollout", "pause", "site", "--no-wait").code == 0)
            #expect(try await hub.corbel("rollout", "abort", "site", "--no-wait").code == 0)
            let updates = try await hub.client.list(ClusterUpdate.self, namespace: "default")
            #expect(updates.map(\.name) == [running.name, newer.name])
            #expect(updates.map { $0.annotation("corbel.dev/retry") } == ["2", nil])
            #expect(updates.map(\.isPaused) == [true, false] && updates.map(\.isAborted) == [true, false])
        }
    }

    @Test("Revert leads back to the previous revision, also if the profile has been edited in place")
    func revertRestoresPreviousSpec() async throws {
        try await TestHub.run { hub in
            let all = Samples.profile() + "---\n" + Samples.cluster
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: all)
            let snapshot = try await hub.planSnapshot()
            let cluster = try #require(snapshot.clusters.first)
            let first = try await hub.client.create(try await snapshot.input(for: cluster).plan().revision, by: "test")
            var update = Samples.update()
            update.fromRevision = first.name
            update = try await hub.client.create(update, by: "test")
            let untouched = try await hub.corbel("rollout", "revert", "site")
            #expect(untouched.code == 1 && untouched.progress.contains("nothing to revert"), "\(untouched)")
            try await report(["phase": "Halted", "startedAt": "2026-01-01T00:00:00Z"], on: update, hub)
            let back = try await hub.corbel("rollout", "revert", "site", "--yes", "--no-wait")
            #expect(back.code == 0 && back.results.contains("reverted site"), "\(back)")
            _ = try await hub.corbel("apply", "-f", "-", input: Samples.profile(maxPods: 200))
            let kept = try await hub.corbel("rollout", "revert", "site", "--yes", "--no-wait")
            let revert = try await hub.client.find(EdgeCluster.self, namespace: "default", name: "site")?.revert
            #expect(kept.code == 0 && revert?.to == first.digest, "\(kept)")
        }
    }

    @Test("A cluster or an update may follow its kind, and nothing else may")
    func acceptsKindBeforeName() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            let targets = [
                ["edgecluster.corbel.dev/site"], ["cu/\(update.name)"], ["edgecluster", "site"], ["cluster/site"],
            ]
            for words in targets {
                let run = try await CommandLineRun(["rollout", "status", "--no-wait"] + words, in: hub.directory)
                #expect(run.code == 0 && run.results.contains(update.name), "\(run)")
            }
            for words in [["approve", "edgehost/site"], ["rollout", "status", "edgehost", "site"]] {
                let refused = try await CommandLineRun(words, in: hub.directory)
                #expect(refused.code == 1 && refused.progress.contains("the kind must be edgecluster"), "\(refused)")
            }
            let approved = try await hub.corbel("approve", "edgecluster", "site", "--no-wait")
            #expect(approved.code == 0, "\(approved)")
        }
    }

    @Test("Explain takes a name alone, after its kind, or with a slash")
    func explainAcceptsAllNameForms() async throws {
        try await withUpdate(Samples.update()) { hub, update in
            let targets = [
                ["site"], ["ec", "site"], ["edgecluster/site"], ["cluster", "site"], [update.name],
                ["cu", update.name],
            ]
            for words in targets {
                let run = try await CommandLineRun(["explain"] + words, in: hub.directory)
                #expect(run.code == 0 && run.results.contains("`corbel approve \(update.name) -n default`"), "\(run)")
            }
            let host = try await hub.corbel("explain", "edgehost", "a")
            #expect(host.code == 1 && host.progress.contains("supports clusters and updates"), "\(host)")
        }
    }
}
