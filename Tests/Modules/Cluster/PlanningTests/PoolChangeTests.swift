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
        "A host that would make the control plane even becomes a worker",
        arguments: [
            (["n"], false, [["a", "b", "c"], ["n"]]), (["s"], true, [["a", "b", "c"], ["w1", "s"]]),
            (["m", "n"], true, [["a", "b", "c", "m", "n"], ["w1"]]),
            (["l", "m", "n"], false, [["a", "b", "c", "l", "m"], ["n"]]),
        ] as [([String], Bool, [[String]])])
    func offersWorker(_ added: [String], _ hasWorkers: Bool, _ hosts: [[String]]) throws {
        var control = HostPool(name: "cp", role: .controlPlane, hosts: ["a", "b", "c"])
        control.spares = ["s"]
        let pools = [control] + (hasWorkers ? [HostPool(name: "w", role: .worker, hosts: ["w1"])] : [])
        let (changes, notice) = PoolChange.adding(added, to: control, among: pools)
        let changed = try changes.reduce(pools) { try $1.applied(to: $0) }
        #expect(changed.map { $0.hosts } == hosts && changed[0].spares.contains("s") != added.contains("s"))
        #expect((notice == nil) == added.count.isMultiple(of: 2))
    }

    @Test(
        "A change that no longer fits the pools is refused",
        arguments: [.removeHost("x"), .removePool("x"), .addWorkerPool("w", hosts: ["n"])] as [PoolChange])
    func refusesOutdatedChanges(_ change: PoolChange) {
        #expect(throws: UserFacingError.self) { try change.applied(to: [Self.pool]) }
    }
}
