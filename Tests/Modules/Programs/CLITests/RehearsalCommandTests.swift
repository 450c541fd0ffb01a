import CorbelAPI
import Effects
import ResourceClient
import Revisions
import TestSupport
import Testing

@testable import CLI
@testable import Forecasts
@testable import Planning

@Suite("Rehearsals for the hub")
struct RehearsalCommandTests {
    private func withChange(
        _ body: @escaping @Sendable (TestHub, ProposedChange) async throws -> Void
    ) async throws {
        try await TestHub.run { hub in
            _ = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: Samples.profile() + "---\n" + Samples.cluster)
            let snapshot = try await hub.planSnapshot()
            let found = try #require(snapshot.clusters.first)
            let from = try await hub.client.create(try await snapshot.input(for: found).plan().revision, by: "test")
            var running = Samples.healthy(found)
            (running.currentRevision, running.latestRevision) = (from.name, from.name)
            let cluster = try await hub.client.updateStatus(running, by: "test")
            _ = try await hub.corbel(
                "apply", "--no-wait", "-f", "-", input: Samples.profile(kubernetes: "1.33.7"))
            let after = try await hub.planSnapshot()
            let plan = try await after.input(for: cluster).plan()
            var update = ClusterUpdate(namespace: "default", name: plan.revision.name)
            (update.clusterName, update.plan) = (cluster.name, plan.plan.record)
            (update.fromRevision, update.toRevision) = (from.name, plan.revision.name)
            let change = ProposedChange(
                of: update, cluster: cluster, from: try #require(plan.embeddedOrigins.first), to: plan.embeddedRevision,
                revisions: [], history: [])
            try await body(hub, change)
        }
    }

    @Test("An update's forecast is the one that its plan would have shown")
    func forecastMatchesPlan() async throws {
        try await withChange { hub, change in
            let run = try await hub.corbel("rehearse", input: change.json.encodedText)
            #expect(run.code == 0, "\(run)")
            let plan = try await hub.corbel("plan", "site", "--rehearse", "-o", "json")
            let planned = try #require(try plan.json["clusters"]?.arrayValue?.first)
            var forecast = try #require(planned["forecast"])
            #expect(forecast["findings"] == planned["findings"] && forecast["findings"]?.arrayValue?.count == 1)
            // The checks of hosts and objects are not part of a rehearsal.
            (forecast["findings"], forecast["contentCheck"]) = (nil, nil)
            #expect(try run.json["forecast"] == forecast)
            #expect(forecast["toRevision"]?.stringValue == change.to.name && forecast["ending"] == "Completes")
        }
    }

    @Test("A simulated cluster that does not start is a result, but invalid input is an error")
    func reportsClusterThatDoesNotStart() async throws {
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
            .refused(ForecastFailure(.doesNotComeUp, "no"))
        ),
        (.exited(0), "{}", "", .refused(ForecastFailure(.forecastFailed, "the rehearsal returned no result"))),
        (.exited(1), "", "error: no memory\n", .refused(ForecastFailure(.forecastFailed, "error: no memory"))),
        (.signalled(4), "", "", .refused(ForecastFailure(.forecastFailed, "the rehearsal ended with signal 4"))),
    ]

    @Test("The program gives an outcome however it ends", arguments: results.indices)
    func mapsTerminationToOutcome(index: Int) async throws {
        let (termination, output, errors, outcome) = Self.results[index]
        let commands = RecordedCommands(termination, output: output, errorOutput: errors)
        let rehearser = ProgramRehearser(program: "/corbel", commands: commands)
        #expect(try await rehearser.rehearse(Self.change) == outcome)
        #expect(commands.lines == ["/corbel rehearse --background"])
        _ = try await ProgramRehearser(program: "/corbel", commands: commands).rehearse(Self.change, isUrgent: true)
        #expect(commands.lines.last == "/corbel rehearse --background --urgent")
    }

    @Test(
        "A program that times out or does not start gives an outcome, too",
        arguments: [(EffectError.Code.timeout, "TimedOut"), (.ioError, "StartFailed")])
    func mapsLaunchErrorToOutcome(code: EffectError.Code, reason: String) async throws {
        let commands = FailingCommands(error: EffectError(code, "test"))
        let outcome = try await ProgramRehearser(program: "/corbel", commands: commands).rehearse(Self.change)
        guard case .refused(let failure) = outcome else {
            Issue.record("\(outcome)")
            return
        }
        #expect(failure.reason.rawValue == reason)
    }
}
