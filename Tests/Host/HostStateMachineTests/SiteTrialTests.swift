import CorbelAPI
import HostStateMachine
import Testing

@Suite("Trials of site properties")
struct SiteTrialTests {
    private static let address = "192.0.2.11"
    private static let dns: JSONValue = ["nameservers": ["192.0.2.53"]]

    private static func port(_ address: String, name: String = "e0") -> JSONValue {
        ["interfaces": [["name": .string(name), "addresses": [.string("\(address)/24")]]]]
    }

    private static func assignment(_ properties: JSONValue, id: String = "1") -> SiteAssignment {
        SiteAssignment(json: ["id": .string(id), "properties": properties])
    }

    /// A host whose port `e0` has `observed` during a trial.
    struct Case: Sendable {
        var properties: JSONValue
        var observed = SiteTrialTests.address
        var isMember = true
        /// The number of probes that reach the hub before the rest fail.
        var successes = Int.max
        /// The actions, without repeated probes.
        var actions: String
        var result: SiteOutcome.Result
        var message = ""
    }

    private static let kept = "save apply probe save connect"
    private static let undone = "save apply probe undo save connect"
    private static let cases = [
        Case(properties: [:], actions: "save connect", result: .applied),
        Case(properties: dns, actions: kept, result: .applied),
        Case(properties: dns, successes: 0, actions: undone, result: .rolledBack, message: "no route"),
        Case(properties: dns, successes: 1, actions: undone, result: .rolledBack, message: "no route"),
        Case(properties: ["ntpServers": ["a b"]], actions: "save", result: .refused, message: "ntpServers[0]"),
        Case(properties: port(address, name: "e1"), actions: undone, result: .rolledBack, message: "no interface e1"),
        Case(properties: port("192.0.2.12"), actions: "save", result: .refused, message: "must keep its address"),
        Case(properties: port("10.0.0.2"), observed: "10.0.0.2", actions: undone, result: .rolledBack, message: "keep"),
        Case(properties: port("10.0.0.2"), isMember: false, actions: undone, result: .rolledBack, message: "not get"),
        Case(
            properties: port("10.0.0.2"), observed: "10.0.0.2", isMember: false, actions: kept + " restartAgent",
            result: .applied),
    ]

    @Test("Properties stay only if the host reaches the hub with them, and are tried once", arguments: cases)
    func decides(_ test: Case) throws {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        let assignment = Self.assignment(test.properties)
        let addresses = ["e0": [try #require(IPAddress(test.observed))]]
        var actions = trial.handle(.assigned(assignment, isMember: test.isMember), now: .zero)
        for count in 0..<100 {
            guard case .probe = actions.last else { break }
            let failure = count < test.successes ? nil : "no route"
            let probe = SiteTrial.Probe(addresses: addresses, hubFailure: failure, isMember: test.isMember)
            let next = trial.handle(.probed(probe), now: SiteTrial.probeInterval * (count + 1))
            if next != Array(actions.suffix(1)) { actions += next }
        }
        #expect(actions.map { "\($0)".prefix { $0 != "(" } }.joined(separator: " ") == test.actions)
        let record = trial.record
        #expect(record.outcome.result == test.result && record.trial == nil)
        #expect(test.message.isEmpty || record.outcome.message.contains(test.message), "\(record.outcome.message)")
        #expect((record.confirmed == assignment) == (test.result == .applied))
        #expect(record.address == (test.actions.hasSuffix("restartAgent") ? test.observed : nil))
        #expect(trial.handle(.assigned(assignment, isMember: test.isMember), now: .zero).isEmpty)
    }

    @Test("A host takes its overlay address unless the site uses the range, and gives it up only as no member")
    func entersAndLeavesOverlay() {
        var record = SiteRecord()
        func assign(_ overlay: String?, outer: String, isMember: Bool = false) -> String? {
            var assignment = Self.assignment([:], id: record.outcome.id + "+")
            assignment.json["overlay"] = overlay.map { ["address": .string($0), "prefix": 24, "link": "e0"] }
            var trial = SiteTrial(record, own: SiteProperties(), address: record.address ?? Self.address)
            let addresses = ["a0": "172.16.0.1", "e0": outer].compactMapValues { IPAddress($0) }.mapValues { [$0] }
            let probe = SiteTrial.Probe(addresses: addresses, hubFailure: nil, isMember: isMember)
            _ = trial.handle(.assigned(assignment, isMember: isMember), now: .zero)
            for _ in 1...2 { _ = trial.handle(.probed(probe), now: SiteTrial.timeout) }
            record = trial.record
            return record.address
        }
        #expect(assign("192.0.2.2", outer: Self.address) == nil)
        #expect(assign("10.9.0.2", outer: Self.address) == "10.9.0.2")
        #expect(assign(nil, outer: "192.0.2.77", isMember: true) == "10.9.0.2")
        #expect(record.outcome.result == .refused)
        #expect(assign(nil, outer: "192.0.2.77") == "192.0.2.77")
    }

    @Test("A member that has lost its address to a static one does not wait for the timeout")
    func undoesLostAddressAtOnce() throws {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        _ = trial.handle(.assigned(Self.assignment(Self.port("10.0.0.2")), isMember: true), now: .zero)
        let addresses = ["e0": [try #require(IPAddress("10.0.0.2"))]]
        _ = trial.handle(.probed(.init(addresses: addresses, hubFailure: nil, isMember: true)), now: .seconds(5))
        #expect(trial.record.trial == nil && trial.record.outcome.result == .rolledBack)
    }

    @Test("A local change stays only if a browser confirms it", arguments: [false, true])
    func triesLocalChange(isConfirmed: Bool) {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        var probe = SiteTrial.Probe(addresses: [:], hubFailure: nil, isMember: false)
        _ = trial.handle(.edited(SiteProperties(json: Self.dns), isMember: false), now: .zero)
        #expect(trial.handle(.probed(probe), now: SiteTrial.timeout) == [.awaitConfirmation])
        probe.isConfirmed = isConfirmed
        _ = trial.handle(.probed(probe), now: SiteTrial.confirmationTimeout)
        let record = SiteRecord(json: trial.record.json)
        #expect(record.trial == nil && record.outcome == SiteOutcome())
        #expect(record.confirmed.laid(over: SiteProperties()).nameservers.isEmpty == !isConfirmed)
    }

    @Test("A local property applies until the hub gives it a new value")
    func prefersLaterChange() {
        var previous = Self.assignment(["ntpServers": ["a"], "searchDomains": ["a"]])
        previous.local = SiteProperties(json: ["ntpServers": ["local"], "searchDomains": ["local"]])
        let next = Self.assignment(["ntpServers": ["a"], "searchDomains": ["b"]]).succeeding(previous)
        let properties = next.laid(over: SiteProperties())
        #expect(properties.ntpServers == ["local"] && properties.searchDomains == ["b"])
    }

    @Test("A hub in one of the cluster's networks is still reached through the proxy")
    func keepsProxyForHub() {
        var assignment = Self.assignment(["proxy": ["httpProxy": "http://proxy:3128"]])
        assignment.clusterNetworks = ["192.0.2.0/24"]
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        let probe = SiteTrial.Probe(addresses: [:], hubFailure: nil, isMember: false)
        let events: [SiteTrial.Event] = [.assigned(assignment, isMember: false), .probed(probe), .probed(probe)]
        let actions = events.compactMap { trial.handle($0, now: .zero).last }
        let sent = assignment.properties
        #expect(actions == [.probe(sent), .probe(sent), .connect(sent)])
    }

    @Test("A trial that a crash interrupts is undone, and is repeated only under a new ID")
    func undoesInterruptedTrial() {
        let own = SiteProperties(json: ["nameservers": ["192.0.2.1"]])
        var trial = SiteTrial(SiteRecord(), own: own, address: Self.address)
        _ = trial.handle(.assigned(Self.assignment(Self.dns), isMember: true), now: .zero)
        let stored = SiteRecord(json: trial.record.json)
        #expect(stored.confirmed.laid(over: own) == own, "a boot starts with these")
        trial = SiteTrial(stored, own: own, address: Self.address)
        #expect(trial.handle(.started, now: .zero).first == .undo(SiteChange(from: .init(json: Self.dns), to: own)))
        #expect(trial.record.outcome.result == .rolledBack && trial.record.outcome.message.contains("restarted"))
        #expect(trial.handle(.assigned(Self.assignment(Self.dns), isMember: true), now: .zero).isEmpty)
        #expect(!trial.handle(.assigned(Self.assignment(Self.dns, id: "2"), isMember: true), now: .zero).isEmpty)
    }
}
