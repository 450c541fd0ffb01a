import Testing

@testable import Simulator

@Suite("Clusters of virtual machines")
struct ProviderScenarioTests {
    @Test("Without its hub, a site replaces deleted machines and autoscales; a deletion leaves none")
    func lifeCycle() {
        var script = Script(seed: 1)
        script.startsBare = true
        let events: [(Int, Script.Event)] = [
            (1200, .fault(.hubKilled(off: .seconds(2400)))), (1210, .fault(.lost(host: "edge-masters-1"))),
            (1220, .fault(.lost(host: "edge-workers-1"))),
            (2000, .load(workers: 2)), (2600, .load(workers: 1)), (3900, .action(.delete, cluster: nil)),
        ]
        for (seconds, event) in events { script.schedule(event, in: .seconds(seconds)) }
        let result = Simulation(script, configuration: .cloud, keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        let alone = result.trace.drop { !$0.hasSuffix("the hub is killed") }.prefix { !$0.hasSuffix("the hub starts") }
        let counts = [" has joined", "provider creates", "provider deletes"].map { text in
            alone.count { $0.contains(text) }
        }
        #expect(counts == [3, 3, 1])
    }

    @Test("No invariant is violated", arguments: UInt64(1)...4)
    func invariantsHold(seed: UInt64) {
        let result = Simulation(seed: seed, configuration: .cloud).run()
        #expect(result.violations.isEmpty, "seed \(seed): \(result.violations)")
    }

    @Test("The first host starts no cluster before the hub has its EdgeHost")
    func firstHostWaitsForRegistration() throws {
        let script = try Script(
            parsing: """
                seed 13
                start bare
                at 28.304s hub-killed for 387.272s
                at 204.935s lossy-network by 40% for 256.086s
                """)
        let result = Simulation(script, configuration: .cloud, keepsTrace: false).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
    }

    @Test("A site that has lost the only machine that its hub knew is connected again by an administrator")
    func hubKnowsNoMachine() throws {
        let script = try Script(
            parsing: """
                seed 50
                start bare
                when site: EdgeCluster edge has pivot Deleted: link-cut for 600s
                60s after edge-masters-3 bootstrap* Done: lost edge-masters-1
                """)
        let result = Simulation(script, configuration: .cloud, keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.trace.contains { $0.hasSuffix("a user copies the list of machines to the hub") })
    }

    @Test("A script with load is read as it is written")
    func readsLoad() throws {
        let text = "seed 1\nstart bare\nat 5s load 2\n"
        let script = try Script(parsing: text)
        #expect(script.entries.first?.event == Script.Event.load(workers: 2))
        #expect(script.text == text)
    }

    @Test("A second machine of a host is a violation")
    func findsDuplicate() {
        var world = SimulatedWorld(seed: 1, configuration: .cloud)
        world.provider.instances = ["a", "b"].map { .init(name: $0, host: 0, isFromHub: false) }
        #expect(InstanceInvariant().observe(.timePassed(site: 0), in: world).count == 1)
    }
}
