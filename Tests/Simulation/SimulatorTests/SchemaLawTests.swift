import ControlLoop
import CorbelAPI
import Testing

@testable import Simulator

@Suite("Schema law")
struct SchemaLawTests {
    private let world = SimulatedWorld(seed: 1, configuration: .one)

    private let machine: HostMachine = {
        var machine = HostMachine(namespace: "site", name: "edge-a")
        machine.clusterName = "edge"
        machine.hostName = "a"
        machine.role = .worker
        return machine
    }()

    private func broken(_ change: (inout HostMachine) -> Void) -> [String] {
        var law = SchemaLaw()
        var machine = machine
        change(&machine)
        return law.observe(.write(.create(Unstructured(machine)), .centre, author: "edge-cluster"), in: world)
    }

    @Test("An object that does not match the schema of its kind is caught")
    func mistakes() {
        #expect(broken { _ in } == [])
        #expect(broken { $0.json["spec", "role"] = nil }.first?.contains("spec.role") == true)
        #expect(broken { $0.json["spec", "role"] = "spare" }.first?.contains("spec.role") == true)
        #expect(broken { $0.json["kind"] = "Nothing" }.first?.contains("whose kind is not served") == true)
    }

    @Test("An invalid status is caught")
    func status() {
        var world = world
        world.centre.put(machine, now: world.now)
        var reported = machine
        for (slot, isValid) in [("A", true), ("C", false)] {
            var law = SchemaLaw()
            reported.json["status", "slots", "booted"] = .string(slot)
            let write = Observation.write(.updateStatus(Unstructured(reported)), .centre, author: "agent a")
            #expect(law.observe(write, in: world).isEmpty == isValid)
        }
    }

    @Test("Later writes are checked too, if not all of them")
    func laterWrites() {
        var law = SchemaLaw()
        var wrong = machine
        wrong.json["spec", "role"] = "spare"
        for _ in 0..<100 {
            let write = Observation.write(.create(Unstructured(machine)), .centre, author: "edge-cluster")
            #expect(law.observe(write, in: world).isEmpty)
        }
        let write = Observation.write(.create(Unstructured(wrong)), .centre, author: "edge-cluster")
        #expect((0..<100).contains { _ in !law.observe(write, in: world).isEmpty })
    }
}
