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
}
