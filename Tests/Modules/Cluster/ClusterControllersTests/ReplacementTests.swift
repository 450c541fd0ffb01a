import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// Hosts that others replace: failed ones by spares, and members by hosts that the pool names in their place.
@Suite struct ReplacementTests {
    @Test("A spare that no pool lists any more yields to the host that it has replaced")
    func releasesUnlistedSpare() {
        var world = TestWorld.running(spares: ["s"])
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        world.edit { $0.changePool(0) { $0["spares"] = [] } }
        world.agents.dead = []
        world.run(rounds: 150) { $0.hub.get(EdgeHost.self, "s")?.consumerCluster == nil }
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
        #expect(world.hub.get(EdgeHost.self, "s")?.consumerCluster == nil)
    }

    @Test("A powered-off spare is replaced by the next one within minutes")
    func skipsUnresponsiveSpare() {
        var world = TestWorld.running(spares: ["s", "t"])
        world.agents.dead = ["s"]
        world.powerOff("c")
        world.run(rounds: 200) { $0.members == ["a", "b", "t"] }
        #expect(world.members == ["a", "b", "t"], "\(world.waitReasons)")
    }

    @Test("A host joins again if the spare that has replaced it fails", arguments: [true, false])
    func hostReplacesFailedSpare(hasJoined: Bool) {
        var world = TestWorld.running(spares: ["s"])
        if !hasJoined { world.agents.dead = ["s"] }
        world.powerOff("c")
        let level = hasJoined ? "Green" : "Yellow"
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == level }
        #expect(world.members == ["a", "b", "s"], "\(world.waitReasons)")
        world.agents.dead.remove("c")
        if hasJoined {
            world.run(rounds: 10)
            world.powerOff("s")
        }
        world.run(rounds: 120) { $0.members == ["a", "b", "c"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members == ["a", "b", "c"], "\(world.waitReasons)")
        let controlPlane = world.site.get(EdgeControlPlane.self, "edge-control-plane")
        #expect(controlPlane != nil && controlPlane?.annotation(Annotation.replacements) == nil)
    }

    @Test("A host that a spare has replaced joins again if another host fails")
    func replacedHostReplacesAnother() {
        var world = TestWorld.running(spares: ["s"])
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        world.agents.dead = []
        world.run(rounds: 10)
        world.powerOff("b")
        world.run(rounds: 120) { $0.members == ["a", "c", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members == ["a", "c", "s"], "\(world.waitReasons)")
        let controlPlane = world.site.get(EdgeControlPlane.self, "edge-control-plane")
        #expect(controlPlane?.annotation(Annotation.replacements) == #"{"b":"s"}"#)
    }

    @Test("A failed member without a spare is removed for a waiting host, because etcd would refuse the join")
    func removesFailedMemberWithoutSpare() {
        var world = TestWorld.running(["a", "b", "c", "d", "e"], spares: ["s"])
        for host in ["d", "e"] { world.powerOff(host) }
        world.run(rounds: 200) { $0.members.contains("s") && $0.clusterAtSite.healthLevel == "Yellow" }
        #expect(world.members.contains("s"), "\(world.waitReasons)")
        world.run(rounds: 10)
        let controlPlane = world.site.get(EdgeControlPlane.self, "edge-control-plane")
        #expect(controlPlane?.json["status", "datastore", "unhealthy"] == [])
        for host in ["d", "e"] { world.powerOn(host) }
        world.run(rounds: 200) { $0.members.count == 5 && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members.count == 5, "\(world.waitReasons)")
    }

    @Test("Without a health check, a member that is down yields to a waiting host only once it is revoked")
    func removesRevokedMemberForWaitingHost() {
        var world = TestWorld.running()
        world.powerOff("b")
        world.setHosts(["d", "b", "c"])
        world.run(rounds: 5)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 100)
        #expect(world.members == ["a", "b", "c"], "b may come back")
        world.hub.change(EdgeHost.self, "b") { $0.isRevoked = true }
        world.run(rounds: 300) { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed, "\(world.waitReasons)")
        #expect(world.site.get(EdgeControlPlane.self, "edge-control-plane")?.datastore?.members == ["a", "c", "d"])
    }

    @Test("A revoked spare replaces no host")
    func skipsRevokedSpare() {
        var world = TestWorld.running(spares: ["s"])
        world.hub.change(EdgeHost.self, "s") { $0.json["spec", "revoked"] = true }
        world.run(rounds: 5)
        world.powerOff("c")
        world.run(rounds: 120) { $0.waitReasons.contains("NoSpare") }
        #expect(world.waitReasons.contains("NoSpare"), "\(world.waitReasons)")
        #expect(world.members == ["a", "b", "c"])
    }

    @Test("A host that was marked as dead replaces no other host before its reset")
    func skipsSparePendingReset() {
        var world = TestWorld.running(spares: ["s"])
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        world.edit { cluster in
            cluster.changePool(0) {
                $0["hosts"] = ["a", "b", "s"]
                $0["spares"] = ["c"]
            }
        }
        world.run(rounds: 5)
        world.powerOff("b")
        world.run(rounds: 80)
        #expect(world.members == ["a", "b", "s"], "b may come back, and c cannot join")
        #expect(world.waitReasons.contains("NoSpare"), "\(world.waitReasons)")
        world.agents.dead = ["b"]
        world.run(rounds: 120) { $0.members == ["a", "c", "s"] }
        #expect(world.members == ["a", "c", "s"], "\(world.waitReasons)")
    }

    @Test(
        "A spare that its pool no longer lists does not join, but one that has joined stays", arguments: [false, true])
    func removesSpare(hasJoined: Bool) {
        var world = TestWorld.running(spares: ["s"])
        world.powerOff("c")
        if hasJoined {
            world.run(rounds: 120) { $0.members == ["a", "b", "s"] && $0.clusterAtSite.healthLevel == "Green" }
        } else {
            // The spare cannot join before another host has removed the dead member.
            world.agents.dead = ["a", "b", "c"]
            let isReplacing = { (world: TestWorld) in
                let controlPlane = world.site.get(EdgeControlPlane.self, "edge-control-plane")
                return controlPlane?.annotation(Annotation.replacements) != nil
            }
            world.run(rounds: 120, until: isReplacing)
            #expect(isReplacing(world), "\(world.waitReasons)")
        }
        world.edit { $0.changePool(0) { $0["spares"] = .array([]) } }
        world.run(rounds: 3)
        world.agents.dead = ["c"]
        world.run(rounds: 40)
        #expect(world.members.contains("s") == hasJoined, "\(world.waitReasons)")
        #expect((world.hub.get(EdgeHost.self, "s")?.consumerCluster == "edge") == hasJoined)
    }

    @Test(
        "A spare replaces a dead control-plane host automatically, once etcd has removed the dead member",
        arguments: ["masters", "heads"])
    func replacesDeadHost(pool: String) {
        var world = TestWorld.running(spares: ["s"])
        // The pool may have another name than the one that the machines were created with.
        world.edit { $0.changePool(0) { $0["name"] = .string(pool) } }
        world.run(rounds: 5)
        world.powerOff("c")
        world.run(rounds: 3)
        #expect(world.clusterAtSite.healthLevel == "Yellow")
        let unhealthy = world.site.get(EdgeControlPlane.self, "edge-control-plane")?.json[
            "status", "datastore", "unhealthy"]
        #expect(unhealthy == ["c"], "an unreachable host's last report about its member is not trusted")
        #expect(world.members == ["a", "b", "c"], "five minutes have not passed")
        var hasLeftEtcd = false
        world.run(rounds: 120) { world in
            // A removal counts from the next round on, so that a spare that joins in the same round is noticed.
            #expect(hasLeftEtcd || !world.members.contains("s"))
            let removals = world.site.snapshot.list(HostMachine.self).filter { $0.task?.type == .removeDatastoreMember }
            hasLeftEtcd = hasLeftEtcd || removals.contains { $0.taskStatus?.phase == .done }
            return world.members == ["a", "b", "s"] && world.clusterAtSite.healthLevel == "Green"
        }
        #expect(world.members == ["a", "b", "s"])
        #expect(world.clusterAtSite.healthLevel == "Green")
    }

    @Test("A spare replaces a dead control-plane host within minutes, even if an update has yet to reach it")
    func replacesDeadHostDuringUpdate() {
        var world = TestWorld.running(spares: ["s"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.site.get(HostMachine.self, "edge-c")?.taskStatus?.phase == .prepared }
        world.powerOff("c")
        world.run(rounds: 120) { $0.members == ["a", "b", "s"] }
        #expect(world.members == ["a", "b", "s"], "\(world.waitReasons)")
    }

    @Test("A dead control-plane host without a spare is replaced by another host that its pool names instead")
    func replacesDeadHostManually() {
        var world = TestWorld.running()
        world.powerOff("c")
        world.run(rounds: 3)
        let waits = world.clusterAtSite.json["status", "waits"]?.arrayValue ?? []
        let wait = waits.first { $0["reason"] == "NodeNotReady" }
        let remedy = "the pool masters names another host in its place"
        #expect(wait?["unblockedBy"]?.stringValue?.contains(remedy) == true, "\(waits)")
        world.setHosts(["a", "b", "d"])
        world.run(rounds: 120) { $0.members == ["a", "b", "d"] && $0.clusterAtSite.healthLevel == "Green" }
        #expect(world.members == ["a", "b", "d"], "\(world.waitReasons)")
        #expect(world.clusterAtSite.healthLevel == "Green")
    }

    @Test("A control-plane host that is replaced stays until its successor has joined, even if it restarts meanwhile")
    func keepsReplacedHost() {
        var world = TestWorld.running()
        world.agents.dead = ["d"]
        world.setHosts(["a", "b", "d"])
        world.run(rounds: 20)
        #expect(world.site.get(Machine.self, "edge-c")?.isDeleting == false, "d is off")
        world.powerOff("c")
        world.run(rounds: 30)
        #expect(world.site.get(Machine.self, "edge-c")?.isDeleting == false, "five minutes have not passed")
        let time = world.now
        world.site.change(Node.self, "c") { $0.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: time) }
        world.agents.dead = []
        var fewest = 3
        world.run(rounds: 60) { world in
            let staying = world.site.snapshot.list(Machine.self).filter { machine in
                !machine.isDeleting && world.site.get(HostMachine.self, machine.name)?.running != nil
            }
            fewest = min(fewest, staying.count)
            return world.members == ["a", "b", "d"]
        }
        #expect(world.members == ["a", "b", "d"], "\(world.waitReasons)")
        #expect(fewest == 3)
    }

    @Test("Control-plane hosts that are replaced stay while the hub has not claimed their successors")
    func waitsForUnclaimedSuccessors() {
        var world = TestWorld.running(["a", "b", "c", "d", "e"])
        world.edit { $0.changePool(0) { $0["hosts"] = ["a", "b", "c", "f", "g"] } }
        world.run(rounds: 20)
        #expect(!world.site.log.contains { $0.hasPrefix("delete Machine ") }, "f and g have not registered")
        #expect(world.waitReasons.contains("WaitingForSuccessor"), "\(world.waitReasons)")
        for host in ["f", "g"] { world.register(host) }
        world.run(rounds: 120) { $0.members == ["a", "b", "c", "f", "g"] }
        #expect(world.members == ["a", "b", "c", "f", "g"], "\(world.waitReasons)")
    }

    @Test("No remedy suggests replacing the only control-plane host, since etcd has no other member")
    func keepsTheOnlyHost() {
        var world = TestWorld.running(["a"], spares: ["s"])
        world.powerOff("a")
        world.run(rounds: 70)
        #expect(world.remedies(of: "NodeNotReady") == ["the node a becomes ready"])
        #expect(world.remedies(of: "ReplacementRefused") == ["a comes back"])
    }

    @Test("A failed host is not replaced once its pool turns replaceFailedHosts off")
    func honoursDisabledReplacement() {
        var world = TestWorld.running(spares: ["s"])
        world.edit { $0.changePool(0) { $0["spares"] = [] } }
        world.powerOff("c")
        world.run(rounds: 120) { $0.waitReasons.contains("NoSpare") }
        #expect(world.waitReasons.contains("NoSpare"))
        world.edit { cluster in
            cluster.changePool(0) {
                $0["spares"] = ["s"]
                $0["replaceFailedHosts"] = false
            }
        }
        world.run(rounds: 80)
        #expect(world.members == ["a", "b", "c"])
        #expect(!world.waitReasons.contains("NoSpare"))
    }

    @Test("A host that was marked as dead loses the mark when it returns, even without a health check")
    func clearsDeadMark() {
        var world = TestWorld.running(workers: ["w"])
        world.site.change(Machine.self, "edge-w") { $0.annotations[Annotation.hostIsDead] = "" }
        world.run(rounds: 5)
        #expect(world.site.get(Machine.self, "edge-w")?.annotation(Annotation.hostIsDead) == nil)
        #expect(world.members == ["a", "b", "c", "w"], "\(world.waitReasons)")
    }

    @Test("No host is replaced when most look dead, since the leader may be the one that is cut off")
    func replacesNoneWhenMostLookDead() {
        var world = TestWorld.running(spares: ["s"])
        for host in ["b", "c"] { world.powerOff(host) }
        world.run(rounds: 70)
        #expect(world.members == ["a", "b", "c"])
        #expect(world.waitReasons.contains("TooManyUnhealthy"))
        #expect(world.clusterAtSite.healthLevel == "Red")
    }
}
