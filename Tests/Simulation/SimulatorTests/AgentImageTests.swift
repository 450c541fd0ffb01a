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
}
