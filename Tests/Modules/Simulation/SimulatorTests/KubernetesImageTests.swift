import Simulator
import Testing

@Suite("Simulated upgrades with Kubernetes images")
struct KubernetesImageTests {
    @Test(
        "Every host reaches the new version, and no invariant is violated",
        arguments: [
            "", "at 70s set os 2.0.0\n", "at 90s failing upgrade on b by 7\n", "at 90s failing download on c by 2\n",
        ])
    func upgrades(lines: String) throws {
        let start = "seed 1\nstart running\nat 60s set kubernetes 1.34.1\nat 60s set kubernetesBuild 1\n"
        let script = try Script(parsing: start + lines + "at 120s approve\nat 2400s retry\nat 3000s compaction\n")
        let result = Simulation(script, keepsTrace: true).run()
        #expect(result.violations.isEmpty, "\(result.violations)")
        #expect(result.outcome.count { $0.hasSuffix("Kubernetes 1.34.1") } == 5, "\(result.outcome)")
        #expect(result.trace.contains { $0.contains("fetching the Kubernetes") })
    }
}
