import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("The shutdown of a site")
struct SiteShutdownTests {
    private static let hosts = ["a", "b", "c", "w"]

    private func world(requestedBy host: String) throws -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        for name in Self.hosts { world.changeHost(name) { $0.bootID = "first" } }
        var shutdown = try SiteShutdown(timeout: .seconds(600), backIn: .seconds(3600), now: world.now)
        shutdown.bootID = "first"
        world.changeHost(host) { $0.shutdownStatus = shutdown }
        world.step()
        return world
    }

    private func report(_ stage: SiteShutdown.Stage, on hosts: [String], in world: inout TestWorld) {
        for host in hosts {
            world.changeHost(host) {
                $0.shutdownStatus = $0.shutdown
                $0.shutdownStatus?.stage = stage
            }
        }
        world.step()
    }

    @Test("Storage waits for the applications of all hosts, and a site that is back at once stays up")
    func keepsOrder() throws {
        var world = try world(requestedBy: "c")
        let snapshot = try #require(world.site.snapshot.list(EtcdSnapshot.self).first)
        world.site.change(EtcdSnapshot.self, snapshot.name) { $0.failure = "no space" }
        report(.snapshot, on: Self.hosts, in: &world)
        report(.storage, on: ["a", "b", "c"], in: &world)
        #expect(world.edgeCluster.shutdown?.stage == .applications)
        report(.controlPlane, on: Self.hosts, in: &world)
        #expect(world.site.get(HostMachine.self, "edge-w")?.shutdown?.stage == .controlPlane)
        world.step()
        #expect(world.edgeCluster.health?.findings.first?.message.hasPrefix("the site was shut down") == true)
        for host in ["a", "b"] { world.boot(host) }
        world.run(rounds: 3)
        #expect(world.edgeCluster.shutdown?.stage == .starting)
        #expect(world.site.get(HostMachine.self, "edge-a")?.shutdown?.bootID == "first")
        for host in ["c", "w"] { world.boot(host) }
        world.run(rounds: 3)
        #expect(world.edgeCluster.shutdown == nil && !world.site.log.contains { $0.contains(" Node ") })
    }

    @Test("It waits neither for a snapshot nor for a host that hangs, and admits no other request")
    func keepsDeadline() throws {
        var world = try world(requestedBy: "a")
        world.request(.restart, of: "b")
        world.now = world.now + .seconds(480)
        world.run(rounds: 2)
        #expect(world.edgeCluster.shutdown?.stage == .controlPlane && world.hosts(in: .pending) == ["b"])
    }

    @Test("A worker cannot shut the site down")
    func ignoresWorker() throws { #expect(try world(requestedBy: "w").clusterAtSite.shutdown == nil) }
}
