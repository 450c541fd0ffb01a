import CorbelAPI
import HostStateMachine
import Testing

@Suite("The maintenance of etcd")
struct EtcdMaintenanceTests {
    typealias Step = EtcdMaintenance.Step

    /// Returns members with a quota of 100, of which `a` leads.
    private func etcd(
        _ total: Int64, inUse: Int64, count: Int = 3, alarm: DatastoreStatus.Alarm? = nil
    ) -> EtcdMaintenance.Observation {
        let size = DatabaseSize(total: total, inUse: inUse, quota: 100)
        let members = ["a", "b", "c"].prefix(count).map {
            EtcdMaintenance.Member(name: $0, isHealthy: true, size: size)
        }
        return EtcdMaintenance.Observation(members: members, leader: "a", revision: 7, alarm: alarm)
    }

    /// Returns the steps of a host if none of them has an effect.
    private func steps(_ etcd: EtcdMaintenance.Observation, on host: String = "a", hosts: [HostMachine]? = []) -> [Step]
    {
        var maintenance = EtcdMaintenance(host: host)
        return (0..<9).compactMap { maintenance.nextStep(for: etcd, hosts: hosts, at: .seconds($0)) }
    }

    @Test("Only the leader's host defragments: the followers, once each, and then it hands over")
    func defragmentsInTurn() {
        #expect(
            steps(etcd(40, inUse: 20)) == [.defragment(member: "b"), .defragment(member: "c"), .moveLeader(from: "a")])
        #expect(steps(etcd(40, inUse: 20), on: "b") == [])
    }

    @Test(
        "A defragmentation has to be worth its pause",
        arguments: [
            (4, 0, 3, false), (40, 21, 3, false), (80, 75, 3, true), (90, 86, 3, false), (79, 1, 1, false),
            (79, 1, 2, false), (80, 1, 1, true),
        ] as [(Int64, Int64, Int, Bool)])
    func appliesThresholds(total: Int64, inUse: Int64, count: Int, isDue: Bool) {
        #expect(steps(etcd(total, inUse: inUse, count: count)).isEmpty != isDue)
    }

    @Test("An unhealthy member, unknown tasks and corrupt data each prevent it")
    func protectsQuorum() {
        var degraded = etcd(90, inUse: 1)
        degraded.members[2].isHealthy = false
        #expect(steps(degraded) == [])
        #expect(steps(etcd(90, inUse: 1), hosts: nil) == [])
        #expect(steps(etcd(90, inUse: 1, alarm: .corrupt)) == [])
    }

    @Test(
        "It waits for a task that may take a member down",
        arguments: [
            ("Prepare", "Prepared", false), ("Proceed", "Prepared", true), ("Prepare", "Validating", true),
            ("Proceed", "Done", false),
        ])
    func waitsForTasks(gate: String, phase: String, waits: Bool) {
        var host = HostMachine(namespace: "site", name: "edge-c")
        host.role = .controlPlane
        host.json["spec", "task"] = ["id": "one", "type": "Repave", "gate": .string(gate)]
        host.json["status", "task"] = ["id": "one", "phase": .string(phase)]
        #expect(steps(etcd(90, inUse: 1), hosts: [host]).isEmpty == waits)
    }

    @Test("A recovery waits for nothing, and is repeated only while that can help")
    func recovers() {
        var full = etcd(100, inUse: 100, alarm: .noSpace)
        full.members[2] = .init(name: "c", isHealthy: false, size: nil)
        var maintenance = EtcdMaintenance(host: "a")
        func attempt(at seconds: Int) -> [Step] {
            (0..<9).compactMap { _ in maintenance.nextStep(for: full, hosts: nil, at: .seconds(seconds)) }
        }
        let all: [Step] = [.compact(revision: 7), .defragment(member: "a"), .defragment(member: "b")]
        #expect([0, 60, 120, 900].map(attempt) == [all, [], all, []])
        maintenance.stepDidFail()
        #expect(attempt(at: 900) == all)
        full.revision = 8
        #expect(attempt(at: 1020).first == .compact(revision: 8))
    }

    @Test("The host of the member that has raised the alarm disarms it, or else the leader's")
    func disarms() {
        var etcd = etcd(94, inUse: 94, alarm: .noSpace)
        etcd.members[1].hasAlarm = true
        #expect(steps(etcd) == [] && steps(etcd, on: "b").first == .disarm)
        etcd.members[1].size = nil
        #expect(steps(etcd).first == .disarm)
    }
}
