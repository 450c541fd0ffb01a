import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import Testing

@Suite("A rotation of a cluster's CAs")
struct CARotationTests {
    private func reached(_ world: TestWorld) -> String {
        (world.edgeCluster.currentSettings?.caRotation ?? CARotation()).text
    }

    /// Returns the impact of the pending update, after it has completed.
    private func rollOut(in world: inout TestWorld) -> Impact? {
        world.run(rounds: 5)
        guard let update = world.update, update.phase == .pendingApproval else { return nil }
        world.approve()
        world.run(rounds: 200) { $0.edgeCluster.currentRevision == update.toRevision }
        world.run(rounds: 2)
        return update.plan.impact
    }

    @Test("It takes three approved updates, however far the spec is ahead")
    func takesThreeUpdates() {
        var world = TestWorld.running()
        world.edit { $0.spec["caRotation"] = ["generation": 4] }
        for (step, impact) in [("Trust", Impact.serviceRestart), ("Use", .reboot), ("Complete", .serviceRestart)] {
            #expect(rollOut(in: &world) == impact && reached(world) == "rotation 4, step \(step)")
        }
        #expect(rollOut(in: &world) == nil)
    }

    @Test("It stops at the step in the spec, which cannot go back behind the hosts")
    func stopsAtStep() {
        var world = TestWorld.running()
        world.edit { $0.caRotation = CARotation(generation: 1, step: .trust) }
        #expect(rollOut(in: &world) != nil && rollOut(in: &world) == nil)
        var undone = world.edgeCluster
        undone.caRotation = CARotation()
        #expect(ClusterValidation.problems(changing: world.edgeCluster, to: undone).map(\.field) == ["spec.caRotation"])
    }

    @Test("A new cluster has new keys already")
    func startsComplete() {
        var world = TestWorld(controlPlane: ["a"]) { $0.caRotation = CARotation(generation: 2, step: .trust) }
        world.run { $0.edgeCluster.phase == .running }
        #expect(rollOut(in: &world) == nil && reached(world) == "rotation 2, step Complete")
    }

    @Test("A site keeps all of its API servers while they have different CAs")
    func keepsEndpoints() {
        func site(_ bundles: [String]) -> SiteAddress? {
            SiteAddress(
                of: bundles.enumerated().map { index, names in
                    var host = HostMachine(namespace: "site", name: "host-\(index)")
                    host.role = .controlPlane
                    let bundle = names.map { "-----BEGIN CERTIFICATE-----\n\($0)\n" }.joined()
                    host.apiServer = APIServerAddress(endpoint: "10.0.0.\(index):6443", caBundle: bundle)
                    return host
                })
        }
        for bundles in [["on", "o", "o"], ["no", "on", "on"], ["n", "n", "no"]] {
            #expect(site(bundles)?.endpoints.count == 3, "\(bundles)")
        }
        #expect(site(["o", "o", "x"])?.endpoints.count == 2)
    }
}
