import HostStateMachine
import Testing

@Suite("Taking down a member of etcd")
struct DatastoreDowntimeCheckTests {
    struct Row: Sendable {
        var isHealthy = true
        var uptime = 3600
        var voters: Int
        var others: Int
        var mayGoDown: Bool
    }

    @Test(
        "A host may go down if etcd keeps its quorum without it or has none to lose",
        arguments: [
            Row(voters: 3, others: 2, mayGoDown: true), Row(voters: 3, others: 1, mayGoDown: false),
            Row(voters: 2, others: 1, mayGoDown: false), Row(voters: 1, others: 0, mayGoDown: true),
            Row(voters: 5, others: 3, mayGoDown: true), Row(voters: 5, others: 2, mayGoDown: false),
            Row(voters: 0, others: 0, mayGoDown: true), Row(isHealthy: false, voters: 3, others: 0, mayGoDown: true),
            Row(isHealthy: false, uptime: 119, voters: 3, others: 2, mayGoDown: false),
            Row(isHealthy: false, uptime: 120, voters: 3, others: 2, mayGoDown: true),
            Row(uptime: 1, voters: 3, others: 2, mayGoDown: true),
        ])
    func allowsDowntimeOnlyIfQuorumHolds(_ row: Row) {
        let check = DatastoreDowntimeCheck(
            datastore: "etcd", isHealthy: row.isHealthy, uptime: .seconds(row.uptime), voters: row.voters,
            healthyOthers: row.others)
        #expect((check.blocker == nil) == row.mayGoDown)
        #expect(check.blocker.map { $0.kind == .unavailable } ?? true)
    }
}
