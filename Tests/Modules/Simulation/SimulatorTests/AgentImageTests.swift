import Simulator
import Testing

@Suite("Simulated updates of the agent")
struct AgentImageTests {
    @Test("Every host gets the new agent, and no invariant is violated", arguments: ["", "at 70s set kubelet a\n"])
    func updates(lines: String) throws {
        let script = try Script(parsing: "seed 1\nstart running\nat 60s set agent 2\n" + lines + "at 120s approve\n")
        let result = Simulation(script, keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.trace.count { $0.contains("agent is killed") } == 5)
        #expect(!result.trace.contains { $0.contains("reboots") })
    }

    @Test("A spare whose first join has failed gets the new agent again")
    func joinsAgain() throws {
        let lines = [
            "seed 1280536339", "start bare", "at 0s set agent 2", "at 1s failing bootstrap on g by 6",
            "at 16.811s standby g for workers", "at 497.755s power-cut e for 6000s", "at 1395.064s lost c",
        ]
        let result = Simulation(try Script(parsing: lines.joined(separator: "\n")), keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.trace.count { $0.contains("g's agent is killed") } >= 3)
    }
}
