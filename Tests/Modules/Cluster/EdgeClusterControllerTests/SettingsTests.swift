import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("Settings take the path of every other change")
struct SettingsTests {
    private static let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + String(repeating: "A", count: 43)
    private static let proxy: JSONValue = ["proxy": ["httpProxy": "http://proxy:3128"]]

    private func revisions(in world: TestWorld) -> Set<String?> {
        Set(world.site.snapshot.list(HostMachine.self).map { $0.running?.revision })
    }

    private func change(_ field: String, to value: JSONValue?, in world: inout TestWorld) {
        world.edit { $0.spec[field] = value }
        world.run(rounds: 5)
    }

    @Test(
        "A change has an impact, and waits for its approval",
        arguments: [
            ("site", proxy, .serviceRestart), ("site", ["nameservers": ["192.0.2.53"]], .configReload),
            ("sshAuthorizedKeys", [.string(key)], .configReload), ("backup", ["intervalMinutes": 360], .noOp),
        ] as [(String, JSONValue, Impact)])
    func waitsForApproval(field: String, value: JSONValue, impact: Impact) {
        var world = TestWorld.running()
        let (before, settings) = (revisions(in: world), world.clusterAtSite.currentSettings)
        change(field, to: value, in: &world)
        #expect(world.update?.phase == .pendingApproval && world.update?.plan.settings.map { $0.impact } == [impact])
        #expect(revisions(in: world) == before && world.clusterAtSite.currentSettings == settings)
        world.approve()
        world.run(rounds: 200) { $0.update?.phase == .completed }
        world.run(rounds: 5)
        #expect(world.update?.phase == .completed && world.clusterAtSite.currentSettings != settings)
    }

    @Test("A proxy that fails on the first host halts the update, and the update that removes it ends that")
    func haltsAtFirstHost() {
        var world = TestWorld.running()
        let before = revisions(in: world)
        world.agents.faults = ["a": .reverts(.host), "b": .reverts(.host), "c": .reverts(.host)]
        change("site", to: Self.proxy, in: &world)
        world.approve()
        world.run { $0.update?.phase == .halted }
        #expect(world.hostPhases.values.count { $0 == "Reverted" } == 1 && revisions(in: world) == before)
        change("site", to: nil, in: &world)
        world.approve()
        world.run { $0.edgeCluster.openUpdates.isEmpty }
        #expect(world.edgeCluster.openUpdates == [] && world.edgeCluster.phase == .running)
    }

    @Test("The properties of one member concern only that member")
    func changesOneHost() {
        var world = TestWorld.running()
        world.hub.change(EdgeHost.self, "b") {
            $0.siteStatus.isMember = true
            $0.site = SiteProperties(json: Self.proxy)
        }
        world.run(rounds: 5)
        #expect(world.update?.plan.settings.map { $0.hosts } == [["b"]])
    }

    @Test("The OS image of a pool reaches only its hosts")
    func changesOnePool() {
        var world = TestWorld.running(workers: ["w"])
        world.approveUpdate(of: "workerOS", to: "2.0.0")
        world.run(rounds: 200) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        let updated = world.site.snapshot.list(HostMachine.self).filter {
            $0.running?.revision == world.update?.toRevision
        }
        #expect(updated.map { $0.hostName } == ["w"])
        #expect(updated.first?.running?.osImage == "registry/os:2.0.0@sha256:2.0.0")
    }

    @Test("The hosts of a new pool join with its values", arguments: [true, false])
    func addsPool(hasOtherValues: Bool) {
        var world = TestWorld.running(workers: ["w"])
        world.edit { $0.pools.removeLast() }
        world.run(rounds: 200) { $0.site.get(HostMachine.self, "edge-w") == nil }
        world.edit { cluster in
            let layers: JSONValue = [["name": "os", "values": "{}"]]
            cluster.pools.append(HostPool(json: ["name": "gpu", "role": "worker", "hosts": ["w"], "layers": layers]))
            if hasOtherValues { cluster.spec["variables", "workerOS"] = "2.0.0" }
        }
        world.run(rounds: 20)
        if hasOtherValues {
            #expect(world.site.get(HostMachine.self, "edge-w") == nil)
            #expect(world.edgeCluster.hubWaits.contains { $0.message.contains("the new pool gpu") })
            world.approve()
        }
        world.run(rounds: 200) { $0.site.get(HostMachine.self, "edge-w")?.running != nil }
        let host = world.site.get(HostMachine.self, "edge-w")
        #expect(host?.task?.type == .bootstrap && host?.running?.osImage.hasSuffix("2.0.0") == hasOtherValues)
    }

    @Test("A revert holds while the inputs keep the change, also in later updates")
    func reverts() throws {
        var world = TestWorld.running()
        func latest() -> ClusterRevision? {
            world.hub.get(ClusterRevision.self, world.edgeCluster.latestRevision ?? "")
        }
        let first = try #require(latest())
        world.approveUpdate(of: "web", to: "two")
        world.run(rounds: 200) { $0.update?.phase == .completed }
        let second = try #require(latest())
        change("revert", to: ["from": .string(second.digest), "to": .string(first.digest)], in: &world)
        #expect(latest()?.digest == first.digest && world.update?.phase == .pendingApproval)
        world.approve()
        world.run(rounds: 200) { $0.update?.phase == .completed }
        change("sshAuthorizedKeys", to: [.string(Self.key)], in: &world)
        #expect(latest()?.layers == first.layers && world.update?.plan.warnings.first?.reason == .reverted)
    }

    @Test("An old revision that a site reports, or a restore brings back, does not lower the retention")
    func keepsBackupPolicy() {
        var world = TestWorld.running()
        let first = world.edgeCluster.currentRevision
        change("backup", to: ["keep": 30], in: &world)
        world.approve()
        world.run { $0.edgeCluster.currentBackup.keep == 30 }
        world.linkIsUp = false
        world.hub.change(EdgeCluster.self, "edge") { $0.currentRevision = first }
        world.run(rounds: 3)
        #expect(world.edgeCluster.currentBackup.keep == 30)
    }
}
