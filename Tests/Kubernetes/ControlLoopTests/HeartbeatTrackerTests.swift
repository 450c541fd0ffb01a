import ControlLoop
import Testing

@Suite("Heartbeat tracker")
struct HeartbeatTrackerTests {
    private let host = "h"

    private enum Step {
        case expect(Int)
        case heard(Int, changes: Bool)
        case expire(Int, changes: Bool)
        case leaveOut(Int, Int)
    }

    /// The steps of one host, in seconds of uptime, and its state after them.
    private static let rows: [(name: String, steps: [Step], state: Reachability)] = [
        ("unknown", [], .unknown),
        ("expected", [.expect(0)], .unknown),
        ("silent for less than the timeout after a start", [.expect(0), .expire(299, changes: false)], .unknown),
        ("silent for the timeout after a start", [.expect(0), .expire(300, changes: true)], .unreachable),
        ("one heartbeat", [.expect(0), .heard(10, changes: true)], .reachable),
        ("two heartbeats", [.heard(10, changes: true), .heard(20, changes: false)], .reachable),
        ("silent for less than the timeout", [.heard(10, changes: true), .expire(309, changes: false)], .reachable),
        ("silent for the timeout", [.heard(10, changes: true), .expire(310, changes: true)], .unreachable),
        (
            "reported only once",
            [.heard(10, changes: true), .expire(310, changes: true), .expire(400, changes: false)],
            .unreachable
        ),
        (
            "reachable again", [.heard(10, changes: true), .expire(310, changes: true), .heard(311, changes: true)],
            .reachable
        ),
        ("expected again", [.heard(10, changes: true), .expect(20), .expire(309, changes: false)], .reachable),
        (
            "the timeout starts with the last heartbeat",
            [.heard(10, changes: true), .heard(200, changes: false), .expire(499, changes: false)], .reachable
        ),
        (
            "a period that is left out does not count",
            [.heard(10, changes: true), .leaveOut(100, 900), .expire(1109, changes: false)], .reachable
        ),
        (
            "what precedes and follows it does",
            [.heard(10, changes: true), .leaveOut(100, 900), .expire(1110, changes: true)], .unreachable
        ),
        (
            "a heartbeat at its end begins a whole timeout, and no more",
            [.heard(899, changes: true), .leaveOut(100, 900), .expire(1200, changes: true)], .unreachable
        ),
    ]

    @Test("The reachability of a host after each sequence of events", arguments: rows.indices)
    func table(index: Int) {
        let row = Self.rows[index]
        var machine = HeartbeatTracker<String>(timeout: .seconds(300))
        for step in row.steps {
            switch step {
            case .expect(let moment): machine.expect(host, at: .seconds(moment))
            case .heard(let moment, let changes):
                #expect((machine.heard(host, at: .seconds(moment)) != nil) == changes, "\(row.name)")
            case .expire(let moment, let changes):
                #expect(machine.expire(at: .seconds(moment)).isEmpty != changes, "\(row.name)")
            case .leaveOut(let start, let end): machine.leaveOut(from: .seconds(start), to: .seconds(end))
            }
        }
        #expect(machine.state(of: host) == row.state, "\(row.name)")
    }

    @Test("A forgotten host does not time out, and ages count from the last heartbeat")
    func forgotten() {
        var machine = HeartbeatTracker<String>(timeout: .seconds(300))
        _ = machine.heard(host, at: .seconds(10))
        #expect(machine.age(of: host, at: .seconds(25)) == .seconds(15))
        machine.forget(host)
        #expect(machine.expire(at: .seconds(1000)) == [])
        #expect(machine.age(of: host, at: .seconds(1000)) == nil)
    }
}
