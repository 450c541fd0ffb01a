import Testing

@testable import Simulator

@Suite("Simulation")
struct SimulationTests {
    @Test("The same seed gives the same run", arguments: [UInt64(1)])
    func isDeterministic(seed: UInt64) {
        let (one, other) = (Simulation(seed: seed).run(), Simulation(seed: seed).run())
        #expect(one == other)
    }

    @Test("No invariant is violated", arguments: UInt64(2)...6)
    func invariantsHold(seed: UInt64) {
        let result = Simulation(seed: seed).run()
        #expect(result.violations.isEmpty, "seed \(seed): \(result.violations)")
    }

    @Test(
        "A change of settings reaches every host, and reboots hosts only if it has to",
        arguments: ["boot", "kubelet", "reconcile"])
    func appliesHostSettings(variable: String) throws {
        let text = "seed 1\nstart running\nat 60s set \(variable) two\nat 120s approve\n"
        let result = Simulation(try Script(parsing: text), keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.outcome.first?.hasSuffix(" Completed") == true, "\(result.outcome)")
        let reboots = result.trace.count { $0.hasSuffix(" reboots") }
        #expect(reboots == (variable == "boot" ? 5 : 0))
    }

    @Test(
        "A system that fails counts as a fault, and its host rolls back and says why",
        arguments: [
            ("panics", "did not boot"), ("hangs", "watchdog"), ("crashes", "kept restarting"),
            ("lacksAgent", "agent did not run"), ("lacksNetwork", "network: "), ("losesHub", "a neighbour reaches it"),
            ("unhealthy", "kubelet: "),
        ])
    func countsFailingSystems(behaviour: String, cause: String) throws {
        let text = "start running\nimage 2.0.0 \(behaviour) on d\nat 60s set os 2.0.0\nat 120s approve\n"
        let result = Simulation(try Script(parsing: text), keepsTrace: true).run()
        let fault = ImageBehaviour(rawValue: behaviour)?.fault
        #expect(fault.map { result.coverage.faults.contains($0) } == true, "\(result.coverage.faults)")
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.trace.contains { $0.contains(" Reverted (") && $0.contains(cause) })
    }

    @Test(
        "With dqlite, the leader of two hands over before it leaves, and stand-bys take part in updates",
        arguments: [
            (1, "at 900s replace a by f", "a hands over the only vote"),
            (5, "at 1800s power-cut b for 200s\nat 2400s set os 2.0.0\nat 2460s approve", "e reboots"),
        ])
    func runsWithDqlite(size: Int, events: String, expected: String) throws {
        let hosts = Array(["a", "b", "c", "d", "e"].prefix(size))
        var cluster = SimulationConfiguration.Cluster("edge", controlPlane: hosts, spares: ["f"])
        cluster.usesDqlite = true
        let script = try Script(parsing: "start bare\n\(events)")
        let result = Simulation(script, configuration: .init(clusters: [cluster]), keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.trace.contains { $0.hasSuffix(expected) })
    }

    @Test("A spare takes over from a lost host, even if its first attempts to join leave a learner in etcd")
    func spareReplacesLostHost() throws {
        let text = """
            start running
            at 10s standby f for masters
            at 10s failing bootstrap on f by 3
            at 60s power-cut c for 6000s
            at 1500s compaction
            """
        var script = try Script(parsing: text)
        var coverage = Coverage()
        // The seed decides how far an attempt gets before it fails.
        for seed in UInt64(1)...16 where !coverage.faults.contains("learner left in etcd") {
            script.seed = seed
            let result = Simulation(script).run()
            #expect(result.violations.isEmpty, "seed \(seed): \(result.violations)")
            #expect(result.outcome.map { $0.prefix(1) } == ["a", "b", "d", "e", "f"], "seed \(seed)")
            #expect(result.coverage.faults.contains("spare joined"), "seed \(seed)")
            coverage.merge(result.coverage)
        }
        #expect(coverage.faults.contains("learner left in etcd"))
    }
}
