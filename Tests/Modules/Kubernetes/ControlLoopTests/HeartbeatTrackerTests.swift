import ControlLoop
import CorbelAPI
import Testing

@Suite("Heartbeat tracker")
struct HeartbeatTrackerTests {
    private let host = "h"

    private enum Step {
        case expect(Int)
        case heartbeat(Int, changes: Bool)
        case expire(Int, changes: Bool)
        case exclude(Int, Int)
    }

    /// The steps of one host, in seconds of uptime, and its state after them.
    private static let rows: [(name: String, steps: [Step], state: Reachability)] = [
        ("unknown", [], .unknown),
        ("expected", [.expect(0)], .unknown),
        ("no heartbeat for less than the timeout after a start", [.expect(0), .expire(299, changes: false)], .unknown),
        ("no heartbeat for the timeout after a start", [.expect(0), .expire(300, changes: true)], .unreachable),
        ("one heartbeat", [.expect(0), .heartbeat(10, changes: true)], .reachable),
        ("two heartbeats", [.heartbeat(10, changes: true), .heartbeat(20, changes: false)], .reachable),
        (
            "no heartbeat for less than the timeout", [.heartbeat(10, changes: true), .expire(309, changes: false)],
            .reachable
        ),
        ("no heartbeat for the timeout", [.heartbeat(10, changes: true), .expire(310, changes: true)], .unreachable),
        (
            "reported only once",
            [.heartbeat(10, changes: true), .expire(310, changes: true), .expire(400, changes: false)],
            .unreachable
        ),
        (
            "reachable again",
            [.heartbeat(10, changes: true), .expire(310, changes: true), .heartbeat(311, changes: true)],
            .reachable
        ),
        ("expected again", [.heartbeat(10, changes: true), .expect(20), .expire(309, changes: false)], .reachable),
        (
            "the timeout starts with the last heartbeat",
            [.heartbeat(10, changes: true), .heartbeat(200, changes: false), .expire(499, changes: false)], .reachable
        ),
        (
            "a period that is left out does not count",
            [.heartbeat(10, changes: true), .exclude(100, 900), .expire(1109, changes: false)], .reachable
        ),
        (
            "what precedes and follows it does",
            [.heartbeat(10, changes: true), .exclude(100, 900), .expire(1110, changes: true)], .unreachable
        ),
        (
            "a heartbeat at its end starts a whole timeout, and no more",
            [.heartbeat(899, changes: true), .exclude(100, 900), .expire(1200, changes: true)], .unreachable
        ),
    ]

    @Test("The reachability of a host after each sequence of events", arguments: rows.indices)
    func tracksReachability(index: Int) {
        let row = Self.rows[index]
        var machine = HeartbeatTracker<String>(timeout: .seconds(300))
        for step in row.steps {
            switch step {
            case .expect(let moment): machine.expect(host, at: .seconds(moment))
            case .heartbeat(let moment, let changes):
                #expect((machine.recordHeartbeat(from: host, at: .seconds(moment)) != nil) == changes, "\(row.name)")
            case .expire(let moment, let changes):
                #expect(machine.expire(at: .seconds(moment)).isEmpty != changes, "\(row.name)")
            case .exclude(let start, let end): machine.excludePeriod(from: .seconds(start), to: .seconds(end))
            }
        }
        #expect(machine.state(of: host) == row.state, "\(row.name)")
    }

    @Test("After the loss of a hub, no host is marked while others still return, and a dead one is afterwards")
    func awaitsFleet() {
        var machine = HeartbeatTracker<Int>(timeout: .seconds(300))
        for host in 0...10 { machine.expect(host, at: .zero) }
        machine.awaitReturn(at: .zero)
        for host in 1...10 {
            let now = Duration.seconds(60 * host)
            #expect(machine.correction(of: 0, shownAs: .isTrue, at: now) == nil)
            #expect(machine.expire(at: now).isEmpty)
            for returned in 1...host { _ = machine.recordHeartbeat(from: returned, at: now) }
        }
        _ = machine.recordHeartbeat(from: 1, at: .seconds(650))
        #expect(machine.expire(at: .seconds(675)).map(\.host) == [0])
    }

    @Test("Hosts that keep returning hide a dead one for no more than three timeouts")
    func limitsWait() {
        var machine = HeartbeatTracker<Int>(timeout: .seconds(300))
        for host in 0...20 { machine.expect(host, at: .zero) }
        machine.awaitReturn(at: .zero)
        for host in 1...14 { _ = machine.recordHeartbeat(from: host, at: .seconds(60 * host)) }
        #expect(!machine.expire(at: .seconds(899)).contains { $0.host == 0 })
        #expect(machine.expire(at: .seconds(900)).contains { $0.host == 0 })
    }

    @Test("A forgotten host does not time out, and ages count from the last heartbeat")
    func forgottenHostNeverExpires() {
        var machine = HeartbeatTracker<String>(timeout: .seconds(300))
        _ = machine.recordHeartbeat(from: host, at: .seconds(10))
        #expect(machine.age(of: host, at: .seconds(25)) == .seconds(15))
        machine.forget(host)
        #expect(machine.expire(at: .seconds(1000)) == [])
        #expect(machine.age(of: host, at: .seconds(1000)) == nil)
    }

    @Test("An unreachable host shows the time of its last heartbeat until it is reachable again")
    func lastHeartbeatTime() {
        var host = EdgeHost(namespace: "default", name: "a")
        let (timeout, heard) = (Duration.seconds(3600), Timestamp(seconds: 1000))
        host.record(.unreachable, timeout: timeout, heartbeatAge: timeout, now: heard + timeout)
        #expect(host.lastHeartbeatTime == heard)
        // A restarted hub has received no heartbeat.
        host.record(.unreachable, timeout: timeout, heartbeatAge: nil, now: heard + timeout * 3)
        #expect(host.lastHeartbeatTime == heard)
        host.record(.reachable, timeout: timeout, heartbeatAge: .zero, now: heard + timeout * 4)
        #expect(host.lastHeartbeatTime == nil)
    }
}
