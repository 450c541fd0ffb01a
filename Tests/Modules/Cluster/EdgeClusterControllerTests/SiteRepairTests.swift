import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

@Suite("The hub's repair of a site whose Kubernetes is down")
struct SiteRepairTests {
    /// Returns a cluster that cannot report, with a pending change.
    private static func broken(
        reporting hosts: [String] = ["a", "b", "c"], _ variable: String = "os", _ value: String = "2.0.0"
    ) -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        world.linkIsUp = false
        let now = world.now
        for machine in world.site.snapshot.list(HostMachine.self) {
            world.hub.change(EdgeHost.self, machine.hostName) {
                $0.set(Condition(.reachable, .isTrue, reason: "Test"), now: now)
                if hosts.contains(machine.hostName) { $0.outage = HostOutage { $0.running = machine.running } }
            }
        }
        world.setVariable(variable, value)
        world.run(rounds: 3)
        return world
    }

    @Test("Only a repair is assigned, and only if all hosts agree", arguments: [false, true], [false, true])
    func requiresApprovalAndOutage(isRepair: Bool, allAgree: Bool) {
        var world = Self.broken(reporting: allAgree ? ["a", "b", "c"] : ["a", "b"])
        #expect(world.edgeCluster.healthLevel == (allAgree ? "Red" : "Green"))
        #expect(world.waitReasons.contains("KubernetesDown") == allAgree)
        world.approveAtHub(isRepair: isRepair)
        #expect(world.repairedHosts == (isRepair && allAgree ? ["a"] : []))
        #expect(world.pendingWrites(of: world.hub) == [])
    }

    @Test("The health of a site with a full etcd names the alarm and its remedy")
    func reportsAlarm() {
        var world = Self.broken()
        world.hub.change(EdgeHost.self, "b") { $0.outage?.alarm = .noSpace }
        world.step()
        let findings = world.edgeCluster.health?.findings ?? []
        #expect(findings.map { $0.reason } == [.kubernetesDown, .datastoreAlarm])
        #expect(findings.last?.message.contains("quota-backend-bytes") == true)
    }

    @Test("Control-plane hosts follow each other, and the repair halts if it has not helped")
    func repairsInTurn() {
        var world = Self.broken()
        world.approveAtHub()
        for host in ["a", "b", "c"] {
            world.reportRepair(.rebooting, on: host)
            #expect(world.repairedHosts == [host])
            world.reportRepair(.done, on: host)
        }
        let end = world.now
        #expect(world.repairedHosts == [] && world.updatePhases == [.progressing], "Kubernetes needs time to return")
        world.run(rounds: 60) { $0.updatePhases == [.halted] }
        #expect(world.updatePhases == [.halted] && (.seconds(90) ... .seconds(130)).contains(world.now - end))
        #expect(world.hub.snapshot.list(HostMachine.self).isEmpty)
    }

    @Test("A failure halts the repair, and the next repair supersedes it")
    func haltsOnFailure() {
        var world = Self.broken()
        world.approveAtHub()
        world.reportRepair(.reverted, on: "a")
        #expect(world.repairedHosts == [] && world.updatePhases == [.halted])
        world.setVariable("os", "3.0.0")
        world.run(rounds: 3)
        world.approveAtHub()
        #expect(world.repairedHosts == ["a"] && world.updatePhases == [.superseded, .progressing])
    }

    @Test("A repair does not change the version of Kubernetes")
    func refusesUpgrade() {
        var world = Self.broken(reporting: ["a", "b", "c"], "kubernetes", "1.33.7")
        world.approveAtHub()
        #expect(world.repairedHosts == [] && world.updatePhases == [.halted])
    }

    @Test("An update that the site cannot abort is aborted at the hub")
    func abortsAtHub() throws {
        var world = Self.broken()
        world.approveAtHub(isRepair: false)
        world.hub.change(ClusterUpdate.self, try #require(world.edgeCluster.latestRevision)) { $0.isAborted = true }
        world.setVariable("os", "3.0.0")
        world.run(rounds: 3)
        #expect(world.updatePhases == [.aborted, .pendingApproval])
    }

    @Test("The returning site takes over, although two of its three nodes are not ready")
    func handsOverToSite() {
        var world = Self.broken()
        world.approveAtHub()
        let now = world.now
        for host in ["a", "b", "c"] { world.hub.change(EdgeHost.self, host) { $0.outage = nil } }
        for host in ["b", "c"] {
            world.site.change(Node.self, host) { $0.set(Condition(.ready, .isFalse, reason: "Test"), now: now) }
        }
        world.linkIsUp = true
        let hasStarted = { (world: TestWorld) in ["b", "c"].contains { world.hostPhases[$0] == "Applying" } }
        world.run(until: hasStarted)
        #expect(hasStarted(world) && world.repairedHosts == [], "\(world.hostPhases) \(world.waitReasons)")
        #expect(world.pendingWrites(of: world.hub) == [])
    }
}

extension TestWorld {
    fileprivate var repairedHosts: [String] {
        hub.snapshot.list(EdgeHost.self).filter { $0.assignedTask?.isRepair == true }.map(\.name)
    }

    fileprivate mutating func approveAtHub(isRepair: Bool = true) {
        approve(downtime: true)
        let name = edgeCluster.latestRevision ?? ""
        hub.change(ClusterUpdate.self, name) { $0.approval.isRepair = isRepair }
        run(rounds: 2)
    }

    /// Reports on the assigned task, as the agent of a host does while Kubernetes stays down.
    fileprivate mutating func reportRepair(_ phase: HostTaskStatus.Phase, on name: String) {
        let now = now
        hub.change(EdgeHost.self, name) { host in
            guard let task = host.assignedTask else { return }
            host.repairStatus = HostTaskStatus(id: task.id, phase: phase, since: now)
            if phase == .done { host.outage?.running = task.target }
        }
        run(rounds: 2)
    }
}
