import ControlLoop
import CorbelAPI
import Disruption
import Testing

/// Each table describes a pool whose hosts are named a, b, c and so on, and expects a verdict on b.
@Suite struct PoolBudgetTests {
    private static let update = ClusterUpdate.key(namespace: "site", name: "update")
    private static let restart = PoolBudget.Operation.restart(update: update, allowsDowntime: false)
    private static let approvedRestart = PoolBudget.Operation.restart(update: update, allowsDowntime: true)
    private static let removeVoter = PoolBudget.Operation.removeMember(isLearner: false)

    private static func hosts(_ states: [Availability]) -> [PoolHost] {
        zip(["a", "b", "c", "d", "e"], states).map { name, state in
            let problem: WaitReason? = state == .leaving ? .machineDeleting : state == .unready ? .nodeNotReady : nil
            return PoolHost(
                name, key: HostMachine.key(namespace: "site", name: name), availability: state,
                maintenance: state == .maintenance ? Wait(.hostInMaintenance, "", unblockedBy: "it ends") : nil,
                problem: problem.map { Wait($0, "", unblockedBy: "") })
        }
    }

    private static func workers(_ states: [Availability], maxUnavailable: Int = 1) -> PoolBudget {
        PoolBudget(pool: "workers", role: .workers(maxUnavailable: maxUnavailable), hosts: hosts(states))
    }

    private static func text(of verdict: Verdict) -> String {
        switch verdict {
        case .allowed: "allowed"
        case .deferred(let wait): "deferred: \(wait.reason.rawValue)"
        case .blocked(let wait): "blocked: \(wait.reason.rawValue)"
        }
    }

    private static let deferred = "deferred: MaxUnavailable"
    private static let blocked = "blocked: MaxUnavailable"

    private static let neighbours: [(Availability, String, String)] = [
        (.available, "allowed", "allowed"), (.notJoined, "allowed", "allowed"), (.awaitingQuorum, "allowed", "allowed"),
        (.maintenance, blocked, "allowed"), (.abandoned, "allowed", blocked), (.cordoned, deferred, deferred),
        (.disrupted, deferred, deferred), (.stalled, blocked, blocked), (.unready, blocked, blocked),
        (.leaving, blocked, blocked), (.outOfService, blocked, blocked),
    ]

    @Test("Another worker's availability decides on a restart and on a removal", arguments: neighbours)
    func countsNeighbour(neighbour: Availability, onRestart: String, onRemoval: String) {
        let budget = Self.workers([.available, .available, neighbour])
        #expect(Self.text(of: budget.verdict(on: Self.restart, of: "b")) == onRestart)
        #expect(Self.text(of: budget.verdict(on: .remove, of: "b")) == onRemoval)
    }

    @Test("A host's own availability never counts against it", arguments: Availability.allCases)
    func ignoresOwnAvailability(own: Availability) {
        let budget = Self.workers([.available, own])
        #expect(budget.verdict(on: Self.restart, of: "b") == .allowed)
        #expect(budget.verdict(on: .remove, of: "b") == .allowed)
    }

    @Test("Of two cordoned hosts that exceed the budget, only the later one yields")
    func breaksTieByOrder() {
        let budget = Self.workers([.cordoned, .cordoned])
        #expect(Self.text(of: budget.verdict(on: Self.restart, of: "a")) == Self.deferred)
        #expect(Self.text(of: budget.verdict(on: Self.restart, of: "b")) == Self.blocked)
    }

    @Test("Removals use up maxUnavailable")
    func countsRemovals() {
        #expect(Self.workers([.leaving, .available], maxUnavailable: 2).verdict(on: .remove, of: "b") == .allowed)
        let budget = Self.workers([.leaving, .leaving, .available], maxUnavailable: 2)
        let remedy = budget.verdict(on: .remove, of: "c").wait?.unblockedBy
        #expect(remedy == "a has left the pool, or the pool's maxUnavailable is raised")
    }

    struct Row: Sendable {
        var operation: PoolBudget.Operation
        /// The datastore member of each host: `+` is a healthy voter, `-` an unhealthy one, and `.` no voter.
        var members: String
        /// The hosts that are not available.
        var states: [String: Availability] = [:]
        var desiredSize: Int?
        var expected: String
    }

    private static let quorumAtRisk = "blocked: QuorumAtRisk"

    private static let rows: [Row] = [
        Row(operation: restart, members: "+++", expected: "allowed"),
        Row(operation: restart, members: "+-+", expected: "allowed"),
        Row(operation: restart, members: "++-", expected: quorumAtRisk),
        Row(operation: restart, members: "++++-", expected: quorumAtRisk),
        Row(operation: restart, members: "+-++-", expected: "allowed"),
        Row(operation: restart, members: "+--", expected: quorumAtRisk),
        Row(operation: restart, members: "+++-", states: ["d": .notJoined], expected: "allowed"),
        Row(operation: restart, members: "+++", states: ["c": .disrupted], expected: deferred),
        Row(operation: restart, members: "++-", states: ["c": .disrupted], expected: blocked),
        Row(operation: restart, members: "+-+", states: ["c": .awaitingQuorum], expected: "allowed"),
        Row(operation: restart, members: "++++", states: ["d": .leaving], expected: "blocked: MachineDeleting"),
        Row(operation: restart, members: ".+", desiredSize: 1, expected: "blocked: DowntimeNotApproved"),
        Row(operation: restart, members: "++", desiredSize: 3, expected: "blocked: DowntimeNotApproved"),
        Row(operation: approvedRestart, members: ".+", expected: "allowed"),
        Row(operation: approvedRestart, members: "++", expected: quorumAtRisk),
        Row(operation: .reload, members: "++", expected: "allowed"),
        Row(operation: .restartUnavailable, members: "+++", states: ["a": .unready], expected: "allowed"),
        Row(
            operation: .restartUnavailable, members: "+++", states: ["a": .disrupted],
            expected: "blocked: HostDisrupted"),
        Row(
            operation: .restartUnavailable, members: "-++++", states: ["a": .awaitingQuorum],
            expected: "blocked: HostDisrupted"),
        Row(operation: .reload, members: "+++", states: ["a": .maintenance], expected: blocked),
        Row(operation: .remove, members: "++++", desiredSize: 3, expected: "allowed"),
        Row(operation: .remove, members: "++", desiredSize: 1, expected: "allowed"),
        Row(operation: .remove, members: "+++", desiredSize: 1, expected: "blocked: ScaleInRefused"),
        Row(operation: .remove, members: "++-", expected: quorumAtRisk),
        Row(operation: .remove, members: "+.-", expected: "allowed"),
        Row(operation: .replace, members: "+-+", expected: "allowed"),
        Row(operation: .replace, members: "+--", expected: "blocked: ReplacementRefused"),
        Row(operation: removeVoter, members: "++++", states: ["a": .disrupted], expected: "deferred: WaitingForHost"),
        Row(operation: removeVoter, members: "++++", states: ["a": .stalled], expected: "deferred: WaitingForHost"),
        Row(operation: removeVoter, members: "+-+", states: ["a": .stalled], expected: "allowed"),
        Row(operation: removeVoter, members: "-++++", states: ["a": .stalled], expected: "allowed"),
        Row(operation: removeVoter, members: "+-+", states: ["a": .awaitingQuorum], expected: "allowed"),
        Row(operation: removeVoter, members: ".+", expected: quorumAtRisk),
        Row(operation: .removeMember(isLearner: true), members: "+.+", states: ["a": .disrupted], expected: "allowed"),
        Row(operation: .renewCertificates, members: "++", states: ["a": .maintenance], expected: "allowed"),
        Row(
            operation: .renewCertificates, members: "++", states: ["b": .maintenance],
            expected: "blocked: HostInMaintenance"),
        Row(operation: .renewCertificates, members: "+++", states: ["c": .unready], expected: "blocked: NodeNotReady"),
    ]

    @Test("A control-plane host goes down only if the datastore can spare it", arguments: rows)
    func protectsDatastore(row: Row) {
        let members = Array(zip(["a", "b", "c", "d", "e"], row.members))
        let voters = members.filter { $0.1 != "." }.map { DatastoreQuorum.Voter(host: $0.0, isHealthy: $0.1 == "+") }
        let budget = PoolBudget(
            pool: "control-plane",
            role: .controlPlane(DatastoreQuorum(voters: voters), desiredSize: row.desiredSize ?? members.count),
            hosts: Self.hosts(members.map { row.states[$0.0] ?? .available }))
        #expect(Self.text(of: budget.verdict(on: row.operation, of: "b")) == row.expected)
    }

    @Test(
        "A user's restart takes its place in the budget of the host's pool",
        arguments: [([], 1, true), (["a"], 1, false), (["a"], 2, true), (["a", "b"], 1, true), (["x"], 1, true)])
    func limitsRestarts(unavailable: [String], maxUnavailable: Int, isAllowed: Bool) {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.spec["pools"] = [["name": "w", "hosts": ["a", "b", "c"], "maxUnavailable": JSONValue(maxUnavailable)]]
        cluster.claimedPools = cluster.pools
        cluster.unavailableHosts = unavailable
        #expect((PoolBudget.verdict(onRestartOf: "b", in: cluster).wait == nil) == isAllowed)
    }
}
