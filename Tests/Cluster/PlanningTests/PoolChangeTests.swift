import CorbelAPI
import Planning
import Reports
import Testing

@Suite struct PoolChangeTests {
    /// Two active hosts, one that is not, and a spare.
    private static let pool = HostPool(json: ["name": "w", "replicas": 2, "hosts": ["a", "b", "c"], "spares": ["s"]])

    @Test(
        "Only the hosts that a change names join or leave a pool that sets its replicas",
        arguments: [
            (.addHosts(["n", "s"], pool: "w"), ["a", "b", "n", "s"], []), (.removeHost("a"), ["b"], ["s"]),
            (.removeHost("c"), ["a", "b"], ["s"]), (.removeHost("s"), ["a", "b"], []),
            (.replaceHost("a", with: "n"), ["n", "b"], ["s"]), (.replaceHost("a", with: "s"), ["s", "b"], []),
            (.replaceHost("s", with: "n"), ["a", "b"], ["n"]),
        ] as [(PoolChange, [String], [String])])
    func keepsOtherHosts(_ change: PoolChange, _ active: [String], _ spares: [String]) throws {
        let changed = try #require(try change.applied(to: [Self.pool]).first)
        #expect(changed.activeHosts == active && changed.spares == spares)
    }

    @Test(
        "A change that no longer fits the pools is refused",
        arguments: [.removeHost("x"), .removePool("x"), .addWorkerPool("w", hosts: ["n"])] as [PoolChange])
    func refusesOutdatedChanges(_ change: PoolChange) {
        #expect(throws: UserFacingError.self) { try change.applied(to: [Self.pool]) }
    }
}
