import CorbelAPI
import Testing

@testable import Revisions

@Suite("Durations of update steps")
struct StepDurationsTests {
    /// Returns an update in which a host entered each phase after the given number of seconds.
    private func update(
        _ name: String, of host: String = "a", startedAt start: Int64 = 0, impact: Impact = .repave,
        upgrades: Bool = false, _ phases: [(String, Int64)]
    ) -> ClusterUpdate {
        func timestamp(_ seconds: Int64) -> JSONValue { .string(Timestamp(seconds: 1_700_000_000 + seconds).rfc3339) }
        var update = ClusterUpdate(namespace: "default", name: name)
        update.plan.hosts = [.init(name: host, pool: "all", role: .controlPlane, impact: impact, fromRevision: nil)]
        update.plan.layers = [
            PlanRecord.Layer(json: ["profile": "shop", "type": "k8s", "impact": upgrades ? "RollingUpgrade" : "NoOp"])
        ]
        update.json["status"] = [
            "startedAt": timestamp(start),
            "hosts": [
                [
                    "name": .string(host),
                    "phases": .array(phases.map { ["phase": .string($0.0), "since": timestamp(start + $0.1)] }),
                ]
            ],
        ]
        return update
    }

    private func repave(download: Int64, end: String = "Done") -> [(String, Int64)] {
        let fetched = 1 + download
        return [
            ("Accepted", 0), ("Downloading", 1), ("Writing", fetched), ("Prepared", fetched + 30),
            ("Rebooting", fetched + 500), ("Validating", fetched + 540), (end, fetched + 610),
        ]
    }

    @Test("The defaults apply without a history")
    func usesDefaults() {
        let durations = StepDurations(observedIn: [])
        #expect(durations == .defaults && durations.source == .defaults)
        #expect(durations[.download].range == .seconds(20)...(.seconds(120)))
    }

    @Test("A step lasts from its phase to the next, without the wait for the gate")
    func measuresSteps() {
        let durations = StepDurations(
            observedIn: (0..<5).map { update("u\($0)", startedAt: $0 * 1000, repave(download: 100 + $0)) })
        #expect(durations[.download] == .init(atLeast: .seconds(100), atMost: .seconds(104), observations: 5))
        #expect(durations[.write] == .init(atLeast: .seconds(30), atMost: .seconds(30), observations: 5))
        #expect(durations[.restart].range == .seconds(40)...(.seconds(40)))
        #expect(durations[.validate].range == .seconds(70)...(.seconds(70)))
        #expect(durations[.upgrade] == StepDurations.defaults[.upgrade] && durations.source == .mixed)
        let patch = update(
            "patch", upgrades: true, [("Prepared", 0), ("Applying", 5), ("Validating", 30), ("Done", 45)])
        let upgraded = StepDurations(observedIn: [patch])
        #expect(upgraded[.upgrade] == .init(atLeast: .seconds(24), atMost: .seconds(36), observations: 1))
        #expect(upgraded[.validate].observations == 0, "a host that did not restart does not count")
    }

    @Test("With a new OS image, Kubernetes is upgraded before the reboot")
    func measuresUpgradeBeforeReboot() {
        let phases: [(String, Int64)] = [
            ("Prepared", 10), ("Applying", 20), ("Rebooting", 120), ("Validating", 160), ("Done", 230),
        ]
        let repave = StepDurations(observedIn: [update("u", upgrades: true, phases)])
        #expect(repave[.upgrade] == .init(atLeast: .seconds(80), atMost: .seconds(120), observations: 1))
        #expect(StepDurations(observedIn: [update("u", phases)])[.upgrade].observations == 0)
    }

    @Test("A restart of the kubelet is no upgrade, and a reboot tells how long a new OS image takes to validate")
    func learnsAcrossKinds() {
        let restart = update("k", impact: .serviceRestart, [("Applying", 0), ("Validating", 3), ("Done", 30)])
        var reboot = update("r", impact: .reboot, [("Rebooting", 0), ("Validating", 20), ("Done", 60)])
        reboot.hostStatuses[0].lastDrainSeconds = 35
        let durations = StepDurations(observedIn: [restart, reboot])
        #expect(durations.ownSteps == [.drain, .restart, .validate, .reconfigure])
        #expect(durations[.reconfigure].range == .seconds(16)...(.seconds(24)))
        #expect(durations[.validate].range == .seconds(72)...(.seconds(108)))
        #expect(durations[.drain].range == .seconds(28)...(.seconds(42)))
    }

    @Test("A step that a cluster has not been through takes as long as in clusters with the same profile")
    func borrowsFromSimilarClusters() {
        func cluster(using profile: String) -> EdgeCluster {
            var cluster = EdgeCluster(namespace: "default", name: "new")
            cluster.profiles = [ProfileReference { $0.name = profile }]
            return cluster
        }
        let others = [update("u", of: "elsewhere", repave(download: 500))]
        let borrowed = StepDurations.defaults.borrowing(for: cluster(using: "shop"), from: others)
        #expect(borrowed[.download].range == .seconds(400)...(.seconds(600)) && borrowed.source == .similarClusters)
        #expect(StepDurations(json: borrowed.json) == borrowed)
        #expect(StepDurations.defaults.borrowing(for: cluster(using: "clinic"), from: others) == .defaults)
        let own = StepDurations(observedIn: [update("u", repave(download: 100))])
        #expect(own.borrowing(for: cluster(using: "shop"), from: others) == own)
    }

    @Test("A restart lasts until the host validates, also if it reports that it applies its configuration")
    func restartIncludesConfiguration() {
        let phases: [(String, Int64)] = [("Rebooting", 0), ("Applying", 18), ("Validating", 20), ("Done", 110)]
        let durations = StepDurations(observedIn: [update("u", phases)])
        #expect(durations[.restart] == .init(atLeast: .seconds(16), atMost: .seconds(24), observations: 1))
    }

    @Test("Few observations get a margin of a fifth on both sides, and outliers do not count")
    func widensRangeAndDropsOutliers() {
        let few = StepDurations(observedIn: [update("u", repave(download: 100))])
        #expect(few[.download] == .init(atLeast: .seconds(80), atMost: .seconds(120), observations: 1))
        let many = (0..<6).map { update("u\($0)", startedAt: $0 * 1000, repave(download: $0 == 3 ? 30_000 : 100)) }
        #expect(StepDurations(observedIn: many)[.download].range == .seconds(100)...(.seconds(100)))
        let present = update("there", repave(download: 0))
        #expect(StepDurations(observedIn: [present])[.download].observations == 0, "the host had the image")
    }

    @Test("A host is expected to take as long as before, and a new host as long as any other")
    func prefersHostHistory() {
        let server = (0..<5).map { number in
            update(
                "s\(number)", of: "server", startedAt: number * 1000,
                [("Rebooting", 0), ("Validating", 300), ("Done", 370)])
        }
        let tills = (0..<20).map { number in
            update(
                "t\(number)", of: "till", startedAt: number * 1000,
                [("Rebooting", 0), ("Validating", 40), ("Done", 110)])
        }
        let durations = StepDurations(observedIn: server + tills)
        #expect(durations[.restart, of: "server"].range == .seconds(300)...(.seconds(300)))
        #expect(durations[.restart, of: "till"].range == .seconds(40)...(.seconds(40)))
        #expect(durations[.restart, of: "new"].range == .seconds(40)...(.seconds(300)))
        #expect(durations[.write, of: "server"] == StepDurations.defaults[.write])
        #expect(StepDurations(json: durations.json) == durations)
        let renamed = durations.renamed { $0 == "server" ? "alias" : nil }
        #expect(renamed[.restart, of: "alias"] == durations[.restart, of: "server"])
        #expect(renamed[.restart, of: "till"] == durations[.restart])
    }

    @Test("A host that did not complete the update, and a step during which the clock went back, do not count")
    func ignoresInvalidObservations() {
        #expect(StepDurations(observedIn: [update("u", repave(download: 100, end: "Reverted"))]) == .defaults)
        let stepped = StepDurations(observedIn: [update("u", repave(download: -50))])
        #expect(stepped[.download].observations == 0 && stepped[.write].observations == 1)
    }

    @Test("Only the newest observations count")
    func keepsNewestObservations() {
        let updates = (0..<100).map { update("u\($0)", startedAt: $0 * 10_000, repave(download: $0 < 40 ? 200 : 100)) }
        let durations = StepDurations(observedIn: updates.reversed())
        #expect(durations[.download] == .init(atLeast: .seconds(100), atMost: .seconds(100), observations: 60))
    }

    @Test("Durations survive a round trip through JSON, and invalid ranges become the defaults")
    func roundTripsThroughJSON() {
        let durations = StepDurations(observedIn: [update("u", repave(download: 100))])
        #expect(StepDurations(json: durations.json) == durations)
        for entry: JSONValue in [
            ["step": "Download", "atLeastSeconds": 9, "atMostSeconds": 3],
            ["step": "Download", "atLeastSeconds": 3, "atMostSeconds": -9], ["step": "Fly"], "none",
        ] {
            #expect(StepDurations(json: [entry]) == .defaults)
        }
    }

    @Test(
        "Byte counts have three digits and a decimal unit",
        arguments: [
            (0, "0 B"), (999, "999 B"), (1000, "1.00 kB"), (1_730_000_000, "1.73 GB"), (17_349_000_000, "17.3 GB"),
            (173_499_999_999, "173 GB"), (4_005_000_000_000, "4.00 TB"),
        ])
    func formatsByteCounts(count: Int64, text: String) { #expect(ByteCount.text(count) == text) }
}
