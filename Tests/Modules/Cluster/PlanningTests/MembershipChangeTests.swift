import CorbelAPI
import Testing

@testable import Planning

@Suite("Membership changes")
struct MembershipChangeTests {
    @Test("Changes of membership are listed pool by pool")
    func listsJoinsBeforeLeaves() {
        func pool(_ name: String, _ hosts: [String], _ replicas: Int) -> HostPool {
            HostPool(json: ["name": .string(name), "hosts": JSONValue(hosts), "replicas": JSONValue(replicas)])
        }
        let changes = MembershipChange.changes(
            from: [pool("a", ["h1", "h2"], 2), pool("b", ["h3"], 1)],
            to: [pool("a", ["h1", "h2"], 1), pool("c", ["h3"], 1)])
        #expect(
            changes.map(\.line) == [
                "    + h3 joins pool c", "    - h2 leaves pool a", "    - h3 leaves pool b",
            ])
    }

    @Test("A plan warns that a changed machine template replaces no machine")
    func warnsOfTemplate() {
        func pool(_ name: String, cpus: Int) -> HostPool {
            HostPool(json: ["name": .string(name), "machineTemplate": ["cpus": JSONValue(cpus)]])
        }
        let found = PlanDraft.templateFindings(
            from: [pool("a", cpus: 2), pool("b", cpus: 2)],
            to: [pool("b", cpus: 4), pool("a", cpus: 2), pool("c", cpus: 4)])
        let messages: [String] = found.map { $0.message }
        #expect(messages == ["the new machineTemplate of the pool b does not change its existing machines"])
    }

    @Test("A plan counts the virtual machines that are created and deleted, and no other hosts")
    func countsMachines() {
        let old = HostPool(json: ["name": "a", "hosts": ["a1"], "replicas": 1, "machineTemplate": [:]])
        let new = HostPool(json: ["name": "b", "hosts": ["b1", "b2", "b3"], "replicas": 2, "machineTemplate": [:]])
        let metal = HostPool(json: ["name": "c", "hosts": ["c1"]])
        let actions = MembershipChange.providerActions(in: MembershipChange.changes(from: [old], to: [new, metal]))
        let expected = [
            "The provider creates 2 virtual machines.",
            "The provider deletes 1 virtual machine, with all data on disk.",
        ]
        #expect(actions == expected)
    }
}
