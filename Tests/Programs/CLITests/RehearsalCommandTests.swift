import CorbelAPI
import Effects
import ResourceClient
import Revisions
import TestSupport
import Testing

@testable import CLI
@testable import Hub

@Suite("Rehearsals for the hub")
struct RehearsalCommandTests {
    private func withChange(
        _ body: @escaping @Sendable (TestHub, ProposedChange) async throws -> Void
    ) async throws {
        try await TestHub.run { hub in
            _ = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: Samples.profile() + "---\n" + Samples.cluster)
            let survey = try await PlanSurvey(hub.client, namespaces: ["default"], applied: [])
            let found = try #require(survey.clusters.first)
            let from = try await hub.client.create(try await survey.basis(of: found).plan().revision, by: "test")
            var running = Samples.healthy(found)
            (running.currentRevision, running.latestRevision) = (from.name, from.name)
            let cluster = try await hub.client.updateStatus(running, by: "test")
            _ = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: Samples.profile(kubernetes: "1.33.7"))
            let after = try await PlanSurvey(hub.client, namespaces: ["default"], applied: [])
            let plan = try await after.basis(of: cluster).plan()
            var update = ClusterUpdate(namespace: "default", name: plan.revision.name)
            (update.clusterName, update.plan) = (cluster.name, plan.plan.json)
            (update.fromRevision, update.toRevision) = (from.name, plan.revision.name)
            let change = ProposedChange(
                of: update, cluster: cluster, from: from, to: plan.revision, revisions: [], history: [])
            try await body(hub, change)
        }
    }

    @Test("An update's forecast is the one that its plan would have shown")
    func same() async throws {
        try await withChange { hub, change in
            let run = try await hub.corbel("rehearse", input: change.json.encodedText)
            #expect(run.code == 0, "\(run)")
            let plan = try await hub.corbel("plan", "site", "--rehearse", "-o", "json")
            let planned = try #require(try plan.json["clusters"]?.arrayValue?.first)
            var forecast = try #require(planned["forecast"])
            #expect(forecast["findings"] == planned["findings"] && forecast["findings"]?.arrayValue?.count == 1)
            // Findings about the hosts are not part of a rehearsal.
            forecast["findings"] = nil
            #expect(try run.json["forecast"] == forecast)
            #expect(forecast["toRevision"]?.stringValue == change.to.name && forecast["ending"] == "Completes")
        }
    }

    @Test("A cluster that does not come up in miniature is an answer; invalid input is an error")
    func refused() async throws {
        try await withChange { hub, change in
            var none = change.json
            none["plan", "hosts"] = []
            let run = try await hub.corbel("rehearse", input: none.encodedText)
            #expect(run.code == 0, "\(run)")
            #expect(try run.json["refused", "reason"] == "DoesNotComeUp")
            let message = try run.json["refused", "message"]?.stringValue
            #expect(message?.contains("does not come up in the simulation") == true)
            let empty = try await hub.corbel("rehearse", input: "{}")
            #expect(empty.code == 1 && empty.progress.contains("from: an object is missing"), "\(empty)")
            let text = try await hub.corbel("rehearse", input: "?")
            #expect(text.code == 1 && text.progress.contains("not a JSON document"), "\(text)")
        }
    }

    /// A program that does not start, or takes too long.
    private struct FailingCommands: CommandRunner {
        let error: EffectError
        func run(_ command: Command) async throws -> CommandResult { throw error }
    }

    private static let change: ProposedChange = {
        let revision = ClusterRevision(
            resolved: ResolvedRevision(spec: ["clusterName": "site"]), namespace: "default", epoch: 1, sequence: 1)
        let cluster = EdgeCluster(namespace: "default", name: "site")
        return ProposedChange(
            of: Samples.update(), cluster: cluster, from: revision, to: revision, revisions: [], history: [])
    }()

    private static let results: [(CommandResult.Termination, String, String, RehearsalOutcome)] = [
        (.exited(0), #"{"forecast": {"safe": true}}"#, "", .forecast(["safe": true])),
        (
            .exited(0), #"{"refused": {"reason": "DoesNotComeUp", "message": "no"}}"#, "",
            .refused(RehearsalObstacle("DoesNotComeUp", "no"))
        ),
        (.exited(0), "{}", "", .refused(RehearsalObstacle("Failed", "the rehearsal returned no result"))),
        (.exited(1), "", "error: no memory\n", .refused(RehearsalObstacle("Failed", "error: no memory"))),
        (.signalled(4), "", "", .refused(RehearsalObstacle("Failed", "the rehearsal ended with signalled(4)"))),
    ]

    @Test("The program gives an outcome however it ends", arguments: results.indices)
    func program(index: Int) async throws {
        let (termination, output, errors, outcome) = Self.results[index]
        let commands = RecordedCommands(termination, output: output, errorOutput: errors)
        let rehearser = ProgramRehearser(program: "/corbel", commands: commands)
        #expect(try await rehearser.rehearse(Self.change) == outcome)
        #expect(commands.lines == ["/corbel rehearse --background"])
    }

    @Test(
        "A program that times out or does not start gives an outcome, too",
        arguments: [(EffectError.Code.timeout, "TookTooLong"), (.ioError, "CannotRun")])
    func failing(code: EffectError.Code, reason: String) async throws {
        let commands = FailingCommands(error: EffectError(code, "test"))
        let outcome = try await ProgramRehearser(program: "/corbel", commands: commands).rehearse(Self.change)
        guard case .refused(let obstacle) = outcome else {
            Issue.record("\(outcome)")
            return
        }
        #expect(obstacle.reason == reason)
    }
}

@Suite("Display of an update's forecast")
struct ShownForecastTests {
    private func update() -> ClusterUpdate {
        var update = Samples.update()
        update.forecast = [
            "toRevision": .string(update.toRevision), "safe": true, "ending": "Completes",
            "totalSeconds": ["typical": 149, "atLeast": 129, "atMost": 174],
            "hosts": [
                [
                    "name": "host-1", "beginsSeconds": ["typical": 5, "atLeast": 5, "atMost": 6],
                    "endsSeconds": ["typical": 45, "atLeast": 45, "atMost": 60],
                ]
            ],
            "mishaps": [
                ["text": "host-2 does not come back", "ending": "HaltsSafely", "clusterAnswers": true]
            ],
        ]
        return update
    }

    @Test("The forecast is part of the report and of the preview of an approval")
    func places() {
        let report = RolloutReport(update: update(), now: Timestamp(seconds: 0))
        #expect(report.text.contains("\nForecast: 2m29s (2m9s to 2m54s), safe\n"))
        #expect(report.json["forecast", "safe"] == true && report.json["calibration"] == nil)
        #expect(ApprovalPreview(update: update()).lines.contains("  forecast: 2m29s (2m9s to 2m54s), safe"))
        var held = update()
        held.forecast?["findings"] = [["severity": "Blocks", "message": "it is paused", "remedy": "resume it"]]
        let lines = ApprovalPreview(update: held).lines
        #expect(lines.contains { $0.contains("not safe; 1 finding") })
        #expect(lines.suffix(2) == ["  blocks: it is paused", "    resume it"])
    }

    @Test("After the update, the report compares the forecast with what happened")
    func calibration() {
        var ended = update()
        ended.json["status"] = [
            "phase": "Completed", "startedAt": "2026-01-01T00:00:00Z", "completedAt": "2026-01-01T00:05:00Z",
            "hosts": [
                [
                    "name": "host-1", "phase": "Done", "beganAt": "2026-01-01T00:00:05Z",
                    "endedAt": "2026-01-01T00:00:50Z",
                ]
            ],
        ]
        let report = RolloutReport(update: ended, now: Timestamp(seconds: 0))
        #expect(report.json["calibration", "within"] == false)
        #expect(report.json["calibration", "total", "actualSeconds"] == 300)
        let lines = report.text.split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
        #expect(lines.contains("host-1 5s (5s to 6s): 5s 45s (45s to 60s): 50s yes"), "\(report.text)")
        #expect(lines.contains("total 2m29s (2m9s to 2m54s): 5m no"), "\(report.text)")
    }
}
