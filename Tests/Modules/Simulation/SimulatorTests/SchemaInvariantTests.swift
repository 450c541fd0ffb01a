import ControlLoop
import CorbelAPI
import Testing

@testable import Simulator

@Suite("Schema invariant")
struct SchemaInvariantTests {
    private let world = SimulatedWorld(seed: 1, configuration: .one)

    private let machine: HostMachine = {
        var machine = HostMachine(namespace: "site", name: "edge-a")
        machine.clusterName = "edge"
        machine.hostName = "a"
        machine.role = .worker
        return machine
    }()

    private func violated(_ change: (inout HostMachine) -> Void) -> [String] {
        var invariant = SchemaInvariant()
        var machine = machine
        change(&machine)
        return invariant.observe(.write(.create(Unstructured(machine)), .hub, author: "edge-cluster"), in: world)
    }

    @Test("An object that does not match the schema of its kind is caught")
    func detectsInvalidObject() {
        #expect(violated { _ in } == [])
        #expect(violated { $0.json["spec", "role"] = nil }.first?.contains("spec.role") == true)
        #expect(violated { $0.json["spec", "role"] = "spare" }.first?.contains("spec.role") == true)
        #expect(violated { $0.json["kind"] = "Nothing" }.first?.contains("whose kind is not served") == true)
    }

    @Test("An invalid status is caught")
    func detectsInvalidStatus() {
        var world = world
        world.hub.put(machine, now: world.now)
        var reported = machine
        for (slot, isValid) in [("A", true), ("C", false)] {
            var invariant = SchemaInvariant()
            reported.json["status", "slots", "booted"] = .string(slot)
            let write = Observation.write(.updateStatus(Unstructured(reported)), .hub, author: "agent a")
            #expect(invariant.observe(write, in: world).isEmpty == isValid)
        }
    }

    @Test("Later writes are checked too, if not all of them")
    func samplesLaterWrites() {
        var invariant = SchemaInvariant()
        var wrong = machine
        wrong.json["spec", "role"] = "spare"
        for _ in 0..<100 {
            let write = Observation.write(.create(Unstructured(machine)), .hub, author: "edge-cluster")
            #expect(invariant.observe(write, in: world).isEmpty)
        }
        let write = Observation.write(.create(Unstructured(wrong)), .hub, author: "edge-cluster")
        #expect((0..<100).contains { _ in !invariant.observe(write, in: world).isEmpty })
    }
}
