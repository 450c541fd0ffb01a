import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel approve --waves against a hub", .timeLimit(.minutes(5)))
struct FleetApprovalTests {
    /// Runs `work`, which fakes the progress of the sites, instead of sleeping.
    private struct SiteTime: TimeSource {
        let work: @Sendable () async throws -> Void

        var now: Timestamp { SystemClock().now }
        var uptime: Duration { SystemClock().uptime }
        func sleep(for duration: Duration) async throws { try await work() }
    }

    /// Runs a hub with three clusters in the north and one in the south, whose updates await approval.
    private func withFleet(_ body: @escaping @Sendable (TestHub) async throws -> Void) async throws {
        try await TestHub.run { hub in
            for (name, region) in [("a", "north"), ("b", "north"), ("c", "north"), ("d", "south")] {
                let cluster = Samples.cluster.replacing(
                    "{name: site}", with: "{name: \(name), labels: {region: \(region)}}")
                let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: cluster)
                try #require(applied.code == 0, "\(applied)")
                var update = Samples.update()
                update.name = "\(name)-1-2-0123456789"
                (update.clusterName, update.toRevision) = (name, update.name)
                update.json["spec", "forecast"] = [
                    "toRevision": .string(update.name), "safe": true, "ending": "Completes",
                ]
                _ = try await hub.client.create(update, by: "test")
                let status: JSONValue = [
                    "phase": "Running", "health": ["level": "Green"], "latestRevision": .string(update.name),
                ]
                try await report(status, on: EdgeCluster.key(namespace: "default", name: name), hub)
            }
            try await body(hub)
        }
    }

    private func report(_ status: JSONValue, on key: ObjectKey, _ hub: TestHub) async throws {
        _ = try await hub.client.patch(
            key, .merge, ["status": status], subresource: .status, WriteOptions(fieldManager: "test"))
    }

    private func updates(_ hub: TestHub) async throws -> [ClusterUpdate] {
        try await hub.client.list(ClusterUpdate.self, namespace: "default").filter(\.isApproved)
            .sorted { $0.name < $1.name }
    }

    /// Returns the clusters whose updates are approved.
    private func approved(_ hub: TestHub) async throws -> [String] {
        try await updates(hub).map(\.clusterName)
    }

    private func report(_ status: JSONValue, onApprovedOf hub: TestHub) async throws {
        for update in try await updates(hub) where !update.isFinal {
            try await report(status, on: update.key, hub)
        }
    }

    /// Gives a cluster another change, which awaits approval.
    private func change(_ name: String, _ hub: TestHub) async throws {
        var update = Samples.update()
        update.name = "\(name)-1-3-0123456789"
        (update.clusterName, update.toRevision) = (name, update.name)
        update.fromRevision = "\(name)-1-2-0123456789"
        guard try await hub.client.find(update.key) == nil else { return }
        _ = try await hub.client.create(update, by: "test")
        let status: JSONValue = ["latestRevision": .string(update.name)]
        try await report(status, on: EdgeCluster.key(namespace: "default", name: name), hub)
    }

    private static let halted: JSONValue = [
        "phase": "Halted",
        "conditions": [
            [
                "type": "Halted", "status": "True", "reason": "HostReverted", "message": "no boot",
                "lastTransitionTime": "2026-01-01T00:00:00Z",
            ]
        ],
    ]

    private let north = ["approve", "--selector", "region=north", "--waves", "1,100%", "--soak", "0s"]

    @Test("The selected clusters are updated in waves")
    func updatesClustersInWaves() async throws {
        try await withFleet { hub in
            let time = SiteTime { try await report(["phase": "Completed"], onApprovedOf: hub) }
            let run = try await CommandLineRun(north + ["-o", "json"], in: hub.directory, time: time)
            #expect(run.code == 0, "\(run)")
            #expect(try await approved(hub) == ["a", "b", "c"])
            #expect(try run.json["outcome"] == "Finished")
            #expect(try run.json["clusters"]?.arrayValue?.map { $0["state"] } == ["Updated", "Updated", "Updated"])
            #expect(run.progress.contains("wave 1: 1 cluster\n  a: safe\nwave 2: 2 clusters\n"), "\(run)")
            let again = try await CommandLineRun(north, in: hub.directory)
            #expect(again.code == 0 && again.results.contains("no update of these clusters awaits"), "\(again)")
        }
    }

    @Test("A failure stops the rollout, also when the command is repeated")
    func failureStopsRollout() async throws {
        try await withFleet { hub in
            let time = SiteTime { try await report(Self.halted, onApprovedOf: hub) }
            // The command does not prompt if it would approve nothing.
            for isInteractive in [false, true] {
                let run = try await CommandLineRun(north, in: hub.directory, isInteractive: isInteractive, time: time)
                #expect(run.code == 1 && run.progress.contains("stopped because of a (Failed: no boot)"), "\(run)")
                #expect(try await approved(hub) == ["a"])
            }
        }
    }

    @Test("Without waiting, each run approves the wave that is due")
    func noWaitApprovesOneWavePerRun() async throws {
        try await withFleet { hub in
            for _ in 1...2 {
                let run = try await CommandLineRun(north + ["--no-wait"], in: hub.directory)
                #expect(run.code == 0, "\(run)")
                #expect(try await approved(hub) == ["a"])
            }
            try await report(["phase": "Completed"], onApprovedOf: hub)
            let run = try await CommandLineRun(north + ["--no-wait"], in: hub.directory)
            #expect(run.code == 0, "\(run)")
            #expect(try await approved(hub) == ["a", "b", "c"])
        }
    }

    @Test("An update that has changed since it was shown is skipped")
    func skipsModifiedUpdate() async throws {
        try await withFleet { hub in
            let time = SiteTime {
                try await report(["phase": "Completed"], onApprovedOf: hub)
                let key = ClusterUpdate.key(namespace: "default", name: "b-1-2-0123456789")
                _ = try await hub.client.amend(key, by: "test") { _ in ["spec": ["plan": ["impact": "Repave"]]] }
            }
            let run = try await CommandLineRun(north, in: hub.directory, time: time)
            #expect(run.code == 1 && run.progress.contains("b-1-2-0123456789 has changed in the meantime"), "\(run)")
            #expect(try await approved(hub) == ["a", "c"])
        }
    }

    @Test("A cluster that gets another change stays in its wave, and the change is skipped")
    func skipsNewerUpdate() async throws {
        try await withFleet { hub in
            let time = SiteTime {
                try await report(["phase": "Completed"], onApprovedOf: hub)
                try await change("a", hub)
            }
            let run = try await CommandLineRun(north, in: hub.directory, time: time)
            #expect(run.code == 1 && run.progress.contains("wave 2: approved b-1-2-0123456789"), "\(run)")
            #expect(run.progress.contains("not reached a (LeftOut: it is newer than what was shown)"), "\(run)")
            #expect(try await approved(hub) == ["a", "b", "c"])
        }
    }

    @Test("A cluster that is unhealthy after its update blocks the next wave, even if a fix is pending")
    func unhealthyClusterBlocksNextWave() async throws {
        try await withFleet { hub in
            #expect(try await CommandLineRun(north + ["--no-wait"], in: hub.directory).code == 0)
            try await report(["phase": "Completed"], onApprovedOf: hub)
            try await change("a", hub)
            let crashing: JSONValue = ["level": "Yellow", "reasons": [["reason": "CrashLoopBackOff"]]]
            try await report(["health": crashing], on: EdgeCluster.key(namespace: "default", name: "a"), hub)
            let run = try await CommandLineRun(north + ["--no-wait", "-o", "json"], in: hub.directory)
            let states = try run.json["clusters"]?.arrayValue?.map { $0["state"] }
            #expect(run.code == 0 && states == ["Unhealthy", "LeftOut", "Pending", "Pending"], "\(run)")
            #expect(try await approved(hub) == ["a"])
        }
    }

    @Test("If an update has not been rehearsed yet, the command says to repeat it")
    func suggestsRetryWithoutForecast() async throws {
        try await withFleet { hub in
            let key = ClusterUpdate.key(namespace: "default", name: "a-1-2-0123456789")
            _ = try await hub.client.amend(key, by: "test") { _ in ["spec": ["forecast": .null]] }
            let run = try await CommandLineRun(["approve", "a", "--waves", "1"], in: hub.directory)
            #expect(run.code == 1 && run.progress.contains("still rehearsing updates: repeat the command"), "\(run)")
            #expect(try await approved(hub) == [])
        }
    }

    @Test("An update that somebody else has approved counts too")
    func countsUpdatesApprovedElsewhere() async throws {
        try await withFleet { hub in
            let time = SiteTime {
                try await report(["phase": "Completed"], onApprovedOf: hub)
                _ = try await hub.corbel("approve", "c", "--yes", "--no-wait")
                try await report(Self.halted, onApprovedOf: hub)
            }
            let run = try await CommandLineRun(north, in: hub.directory, time: time)
            #expect(run.code == 1 && run.progress.contains("stopped because of c (Failed: no boot)"), "\(run)")
            #expect(try await approved(hub) == ["a", "c"])
        }
    }

    @Test("A named cluster that is deleted during the rollout does not stop it")
    func ignoresDeletedCluster() async throws {
        try await withFleet { hub in
            let time = SiteTime {
                try await report(["phase": "Completed"], onApprovedOf: hub)
                let key = EdgeCluster.key(namespace: "default", name: "b")
                if try await hub.client.exists(key) { try await hub.client.delete(key) }
            }
            let words = ["approve", "a", "b", "c", "--waves", "1,100%", "--soak", "0s"]
            let run = try await CommandLineRun(words, in: hub.directory, time: time)
            #expect(run.code == 0, "\(run)")
            #expect(try await approved(hub) == ["a", "c"])
        }
    }

    @Test("On a terminal, the command asks first. Clusters that are named are updated in that order")
    func promptsAndKeepsNamedOrder() async throws {
        try await withFleet { hub in
            func approve(answer: String) async throws -> CommandLineRun {
                try await CommandLineRun(
                    ["approve", "d", "a", "--waves", "1,2", "--no-wait"], in: hub.directory, input: answer,
                    isInteractive: true)
            }
            let refused = try await approve(answer: "no\n")
            #expect(refused.code == 1 && refused.progress.contains("one wave after the other? [y/N]"), "\(refused)")
            #expect(try await approved(hub) == [])
            #expect(try await approve(answer: "yes\n").code == 0)
            #expect(try await approved(hub) == ["d"])
        }
    }

    @Test(
        "Conflicting arguments are rejected",
        arguments: [
            ([], "name one update or cluster"), (["a", "b"], "with --waves"),
            (["a", "--soak", "1m"], "require --waves"),
            (["a", "-A", "--waves", "1"], "cannot be combined with names"),
            (["--waves", "10,1"], "must be increasing numbers"),
            (["--waves", "1"], "name the clusters, or select them"),
        ])
    func rejectsConflictingArguments(words: [String], message: String) async throws {
        let run = try await CommandLineRun(["approve"] + words, in: "/")
        #expect(run.code == 1 && run.progress.contains(message), "\(run)")
    }
}
