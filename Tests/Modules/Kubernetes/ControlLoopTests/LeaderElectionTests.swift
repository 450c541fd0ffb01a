import ControlLoop
import CorbelAPI
import Testing

/// The lease on one API server, with compare-and-swap.
private struct LeaseServer {
    var lease: Lease?
    private var version = 0

    mutating func respond(to action: LeaderElection.Action) -> LeaderElection.Event? {
        switch action {
        case .read: return .read(lease)
        case .write(.create(let object)): return store(object, isAllowed: lease == nil)
        case .write(.update(let object)):
            return store(object, isAllowed: lease?.resourceVersion == object.resourceVersion)
        default: return nil
        }
    }

    private mutating func store(_ object: Unstructured, isAllowed: Bool) -> LeaderElection.Event {
        guard isAllowed else { return .failed(StatusError(.conflict, "the lease has changed")) }
        version += 1
        var stored = Lease(object)
        stored.resourceVersion = String(version)
        stored.uid = "lease"
        lease = stored
        return .written(stored)
    }
}

@Suite struct LeaderElectionTests {
    private func candidate(_ identity: String) -> LeaderElection {
        LeaderElection(.init(identity: identity, lease: Lease.key(namespace: "n", name: "leader")))
    }

    /// Sends an event (a tick by default) to a candidate at a second, and responds to all of its requests. Returns what
    /// it announces.
    private func step(
        _ election: inout LeaderElection, _ server: inout LeaseServer, at moment: Int64, reachable: Bool = true,
        event: LeaderElection.Event = .tick
    ) -> [LeaderElection.Action] {
        var announced: [LeaderElection.Action] = []
        var pending = [event]
        while let event = pending.popLast() {
            for action in election.handle(event, now: second(moment), wallClock: second(9999 + moment), random: 0) {
                switch action {
                case .startLeading, .stopLeading: announced.append(action)
                case .read, .write:
                    let unreachable = LeaderElection.Event.failed(StatusError(.serviceUnavailable, "no link"))
                    if let response = reachable ? server.respond(to: action) : unreachable { pending.append(response) }
                }
            }
        }
        return announced
    }

    @Test("The second candidate takes over only after it has observed a full lease duration without a renewal")
    func acquiresExpiredLease() {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        #expect(step(&a, &server, at: 0) == [.startLeading(transitions: 0)])
        for moment in stride(from: Int64(1), through: 15, by: 2) { #expect(step(&b, &server, at: moment) == []) }
        #expect(step(&b, &server, at: 16) == [])
        #expect(step(&b, &server, at: 18) == [.startLeading(transitions: 1)])
        #expect(server.lease?.holder == "b")
    }

    @Test("A leader that renews its lease keeps it, and the transition count stays the same")
    func renewalKeepsLease() {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        _ = step(&a, &server, at: 0)
        for moment in stride(from: Int64(2), through: 60, by: 2) {
            #expect(step(&a, &server, at: moment) == [])
            #expect(step(&b, &server, at: moment) == [])
        }
        #expect(a.isLeading && !b.isLeading)
        #expect(server.lease?.transitions == 0)
    }

    @Test("A leader that cannot renew its lease steps down before another candidate may lead")
    func stepsDownWithoutRenewal() {
        var server = LeaseServer()
        var a = candidate("a")
        _ = step(&a, &server, at: 0)
        for moment in stride(from: Int64(2), through: 8, by: 2) {
            #expect(step(&a, &server, at: moment, reachable: false) == [])
        }
        #expect(a.nextWake == second(10))
        let announced = step(&a, &server, at: 10, reachable: false)
        #expect(announced == [.stopLeading(reason: "the lease was not renewed within 10s")])
    }

    @Test("A leader without a response steps down when its renewal is overdue, and a late response renews nothing")
    func ignoresLateResponses() {
        var server = LeaseServer()
        var a = candidate("a")
        _ = step(&a, &server, at: 0)
        let writes = a.handle(.tick, now: second(2), wallClock: second(2), random: 0)
        #expect(a.responseDeadline == second(10))
        let late = writes.compactMap { server.respond(to: $0) }
        let timeout = LeaderElection.Event.failed(StatusError(.timeout, "no response"))
        let announced = a.handle(timeout, now: second(10), wallClock: second(10), random: 0)
        #expect(announced == [.stopLeading(reason: "the lease was not renewed within 10s")])
        #expect(late.count == 1)
        for response in late { #expect(a.handle(response, now: second(11), wallClock: second(11), random: 0) == []) }
        #expect(!a.isLeading)
        _ = a.handle(.tick, now: second(12), wallClock: second(12), random: 0)
        #expect(a.responseDeadline == second(22))
    }

    @Test("A slow leader extends its lease, still stops before its successor starts, and later shortens it again")
    func extendsLease() {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        _ = step(&a, &server, at: 0)
        var moment: Int64 = 2
        for latency: Int64 in [3, 6, 20, 20] {
            let writes = a.handle(.tick, now: second(moment), wallClock: second(moment), random: 0)
            let responses = writes.compactMap { server.respond(to: $0) }
            #expect(step(&b, &server, at: moment) == [])
            moment += latency
            for response in responses { #expect(step(&a, &server, at: moment, event: response) == []) }
        }
        var recovered = a
        var fastServer = server
        for later in moment..<moment + 100 {
            _ = step(&recovered, &fastServer, at: later)
            _ = step(&a, &server, at: later, reachable: false)
            _ = step(&b, &server, at: later)
            #expect(recovered.isLeading && !(a.isLeading && b.isLeading))
        }
        #expect(b.isLeading && fastServer.lease?.duration == .seconds(15))
    }

    @Test("The only candidate outlasts a sudden stall, and shortens its lease once another could take over")
    func onlyCandidateHasLongLease() {
        var server = LeaseServer()
        var a = candidate("a")
        a.isOnlyCandidate = true
        _ = step(&a, &server, at: 0)
        for moment: Int64 in 1...50 { #expect(step(&a, &server, at: moment, reachable: false) == []) }
        a.isOnlyCandidate = false
        for moment: Int64 in 51...150 { #expect(step(&a, &server, at: moment) == []) }
        #expect(a.isLeading && server.lease?.duration == .seconds(15))
    }

    @Test("A process that restarts with the same identity counts as a new leader")
    func restartStartsNewTerm() {
        var server = LeaseServer()
        var before = candidate("a")
        _ = step(&before, &server, at: 0)
        var after = candidate("a")
        #expect(step(&after, &server, at: 1) == [.startLeading(transitions: 1)])
        #expect(step(&before, &server, at: 2) == [])
        #expect(
            step(&before, &server, at: 10).first
                == .stopLeading(reason: "the lease was not renewed within 10s"))
    }

    @Test(
        "The transition count continues if the lease is deleted or restored from a backup", arguments: [true, false])
    func transitionsSurviveLostLease(isDeleted: Bool) {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        _ = step(&a, &server, at: 0)
        server.lease?.transitions = 7
        #expect(step(&b, &server, at: 1) == [])
        if isDeleted { server.lease = nil } else { server.lease?.transitions = 3 }
        var announced: [LeaderElection.Action] = []
        for moment in stride(from: Int64(4), through: 22, by: 3) where announced.isEmpty {
            announced = step(&b, &server, at: moment)
        }
        #expect(announced == [.startLeading(transitions: 8)], "hosts refuse the tasks of an earlier term")
    }

    @Test("A leader corrects the transition count of a restored lease, so that a later process repeats no term")
    func correctsRestoredLease() {
        var server = LeaseServer()
        var a = candidate("a")
        _ = step(&a, &server, at: 0)
        var leader = candidate("a")
        #expect(step(&leader, &server, at: 1) == [.startLeading(transitions: 1)])
        server.lease?.transitions = 0
        server.lease?.resourceVersion = "restored"
        for moment in [3, 5] as [Int64] { #expect(step(&leader, &server, at: moment) == []) }
        var next = candidate("a")
        #expect(step(&next, &server, at: 6) == [.startLeading(transitions: 2)])
    }

    @Test("A leader that exits releases its lease at once")
    func releasesOnExit() {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        _ = step(&a, &server, at: 0)
        _ = step(&b, &server, at: 1)
        #expect(step(&a, &server, at: 3, event: .release) == [.stopLeading(reason: "the process is stopping")])
        #expect(step(&b, &server, at: 4) == [.startLeading(transitions: 1)])
        #expect(a.nextWake == nil)
    }

    @Test("A leader that exits during a renewal releases its lease, although it never sees the renewal's response")
    func releasesDuringRenewal() {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        _ = step(&a, &server, at: 0)
        _ = step(&b, &server, at: 1)
        for renewal in a.handle(.tick, now: second(3), wallClock: second(3), random: 0) {
            _ = server.respond(to: renewal)
        }
        #expect(step(&a, &server, at: 3, event: .release) == [.stopLeading(reason: "the process is stopping")])
        #expect(step(&b, &server, at: 4) == [.startLeading(transitions: 1)])
    }

    @Test("A release is repeated if an interrupted renewal changes the lease after it was read")
    func releasesAfterConflict() {
        var server = LeaseServer()
        var a = candidate("a")
        _ = step(&a, &server, at: 0)
        let renewals = a.handle(.tick, now: second(3), wallClock: second(3), random: 0)
        _ = a.handle(.release, now: second(3), wallClock: second(3), random: 0)
        let stale = server.lease
        for renewal in renewals { _ = server.respond(to: renewal) }
        _ = step(&a, &server, at: 3, event: .read(stale))
        #expect(server.lease?.holder == "")
    }

    @Test("A candidate that exits while it acquires the lease releases it")
    func releasesDuringAcquisition() {
        var server = LeaseServer()
        var a = candidate("a")
        _ = a.handle(.tick, now: second(0), wallClock: second(0), random: 0)
        for write in a.handle(.read(nil), now: second(0), wallClock: second(0), random: 0) {
            _ = server.respond(to: write)
        }
        #expect(step(&a, &server, at: 0, event: .release) == [])
        #expect(server.lease?.holder == "")
    }

    @Test("A leader that exits leaves a lease alone that another process holds by now")
    func keepsLeaseOfOtherHolder() {
        var server = LeaseServer()
        var a = candidate("a")
        _ = step(&a, &server, at: 0)
        server.lease?.holder = "b"
        _ = step(&a, &server, at: 3, event: .release)
        #expect(server.lease?.holder == "b")
    }

    @Test("Of two candidates that write at the same time, the slower one does not lead")
    func slowerCandidateLoses() {
        var server = LeaseServer()
        var a = candidate("a")
        var b = candidate("b")
        let now = second(0)
        _ = a.handle(.tick, now: now, wallClock: now, random: 0)
        _ = b.handle(.tick, now: now, wallClock: now, random: 0)
        let writeOfA = a.handle(.read(nil), now: now, wallClock: now, random: 0)
        let writeOfB = b.handle(.read(nil), now: now, wallClock: now, random: 0)
        let responses = [(writeOfA, true), (writeOfB, false)].compactMap { server.respond(to: $0.0[0]) }
        #expect(a.handle(responses[0], now: now, wallClock: now, random: 0) == [.startLeading(transitions: 0)])
        #expect(b.handle(responses[1], now: now, wallClock: now, random: 0) == [])
    }
}
