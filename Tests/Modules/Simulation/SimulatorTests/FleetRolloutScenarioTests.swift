import Simulator
import Testing

@Suite("Fleet rollouts in the simulator")
struct FleetRolloutScenarioTests {
    private func run(_ lines: [String]) throws -> String {
        let changes = ["clinic", "depot", "office", "shop"].map { "at 10s set os 2.0.0 in \($0)" }
        let all: [[String]] = [["seed 1", "start running", "at 20s roll-out", "at 3000s compaction"], changes, lines]
        let script = try Script(parsing: all.joined().joined(separator: "\n"))
        let result = Simulation(script, configuration: .mixed, keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        return result.trace.joined(separator: "\n")
    }

    @Test("A rollout updates every cluster without a user, although the hub is killed")
    func survivesKilledHub() throws {
        let needsUser = try run(["at 500s hub-killed for 120s"]).contains("a user approves")
        #expect(!needsUser)
    }

    @Test("A restored hub pauses the rollout until a user resumes it")
    func pausesAfterRestore() throws {
        let isResumed = try run(["at 200s backup", "at 300s restore"]).contains("resumes the fleet rollout")
        #expect(isResumed)
    }

    @Test("A bad image halts the rollout, and is quarantined")
    func haltsOnBadImage() throws {
        let trace = try run(["image 2.0.0 panics"])
        let found = ["resumes the fleet rollout", "releases a quarantined image"].map { trace.contains($0) }
        #expect(found == [true, true])
    }
}
