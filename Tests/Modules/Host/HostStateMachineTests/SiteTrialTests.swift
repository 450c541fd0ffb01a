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
        SiteAssignment(json: ["id": .string(id), "shared": properties])
    }

    private static func revision(_ name: String, _ shared: JSONValue, own: JSONValue? = nil) -> SiteTrial.Revision {
        SiteTrial.Revision(
            name: name, shared: SiteProperties(json: shared), own: own.map { SiteProperties(json: $0) },
            clusterNetworks: [])
    }

    /// Returns the event with which a task gives a host properties.
    private static func task(_ properties: JSONValue, isMember: Bool) -> SiteTrial.Event {
        isMember ? .revised(revision("1", properties), requiresHub: true) : .assigned(assignment(properties))
    }

    /// Handles an event, and then as many probes as it takes. Returns the names of the actions other than probes.
    @discardableResult
    private func run(_ event: SiteTrial.Event, in trial: inout SiteTrial, hubFailure: String? = nil) -> String {
        let addresses = ["e0": [IPAddress(Self.address)].compactMap(\.self)]
        let probe = SiteTrial.Probe(addresses: addresses, hubFailure: hubFailure, isMember: true)
        var actions = trial.handle(event, now: .zero)
        while case .probe = actions.last {
            actions.removeLast()
            actions += trial.handle(.probed(probe), now: SiteTrial.timeout)
        }
        return actions.map { "\($0)".prefix { $0 != "(" } }.joined(separator: " ")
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
        Case(properties: [:], actions: "save", result: .applied),
        Case(properties: dns, actions: kept, result: .applied),
        Case(properties: dns, successes: 0, actions: undone, result: .rolledBack, message: "no route"),
        Case(properties: dns, successes: 1, actions: undone, result: .rolledBack, message: "no route"),
        Case(properties: ["ntpServers": ["a b"]], actions: "save", result: .refused, message: "ntpServers[0]"),
        Case(properties: port(address, name: "e1"), actions: undone, result: .rolledBack, message: "no interface e1"),
        Case(properties: port("192.0.2.12"), actions: "save", result: .refused, message: "must keep its address"),
        Case(properties: port("10.0.0.2"), observed: "10.0.0.2", actions: undone, result: .rolledBack, message: "keep"),
        Case(properties: ["nodeAddresses": ["10.0.0.0/8"]], actions: "save", result: .refused, message: "must keep"),
        Case(
            properties: ["nodeAddresses": ["10.0.0.0/8"]], isMember: false, actions: undone, result: .rolledBack,
            message: "nodeAddresses"),
        Case(
            properties: ["nodeAddresses": ["10.0.0.0/8"]], observed: "10.0.0.2", isMember: false,
            actions: kept + " restartAgent", result: .applied),
        Case(properties: port("10.0.0.2"), isMember: false, actions: undone, result: .rolledBack, message: "not get"),
        Case(
            properties: port("10.0.0.2"), observed: "10.0.0.2", isMember: false, actions: kept + " restartAgent",
            result: .applied),
    ]

    @Test("Properties stay only if the host reaches the hub with them", arguments: cases)
    func decides(_ test: Case) throws {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        let addresses = ["e0": [try #require(IPAddress(test.observed))]]
        var actions = trial.handle(Self.task(test.properties, isMember: test.isMember), now: .zero)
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
        #expect((record.confirmed.id == "1") == (test.result == .applied))
        #expect(record.address == (test.actions.hasSuffix("restartAgent") ? test.observed : nil))
    }

    @Test("A host takes its overlay address unless the site uses the range, and keeps it in every revision")
    func entersAndLeavesOverlay() {
        var record = SiteRecord()
        func assign(_ overlay: String?, outer: String) -> String? {
            var assignment = Self.assignment([:], id: record.confirmed.id + "+")
            assignment.json["overlay"] = overlay.map { ["address": .string($0), "prefix": 24, "link": "e0"] }
            var trial = SiteTrial(record, own: SiteProperties(), address: record.address ?? Self.address)
            let addresses = ["a0": "172.16.0.1", "e0": outer].compactMapValues { IPAddress($0) }.mapValues { [$0] }
            let probe = SiteTrial.Probe(addresses: addresses, hubFailure: nil, isMember: false)
            _ = trial.handle(.assigned(assignment), now: .zero)
            for _ in 1...2 { _ = trial.handle(.probed(probe), now: SiteTrial.timeout) }
            record = trial.record
            return record.address
        }
        #expect(assign("192.0.2.2", outer: Self.address) == nil)
        #expect(assign("10.9.0.2", outer: Self.address) == "10.9.0.2")
        var member = SiteTrial(record, own: SiteProperties(), address: "10.9.0.2")
        run(.revised(Self.revision("r1", [:]), requiresHub: true), in: &member)
        #expect(member.record.confirmed.id == "r1" && member.record.confirmed.overlay == record.confirmed.overlay)
        #expect(assign(nil, outer: "192.0.2.77") == "192.0.2.77")
    }

    @Test("A member moves to the address that `nodeAddresses` names, and returns with its rollback", arguments: 0...2)
    func movesMember(ending: Int) throws {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        run(.revised(Self.revision("r1", [:]), requiresHub: true), in: &trial)
        var properties = Self.port("192.0.2.21")
        properties["nodeAddresses"] = ["192.0.2.21"]
        var revision = Self.revision("r2", [:], own: properties)
        #expect(run(.revised(revision, requiresHub: true), in: &trial) == "save", "only a reboot can change it")
        revision.mayChangeAddress = true
        _ = trial.handle(.revised(revision, requiresHub: true), now: .zero)
        let addresses = ["e0": [try #require(IPAddress("192.0.2.21"))]]
        let probe = SiteTrial.Probe(addresses: addresses, hubFailure: nil, isMember: true)
        let actions = (1...2).flatMap { _ in trial.handle(.probed(probe), now: .seconds(5)) }
        #expect(trial.record.address == "192.0.2.21" && !actions.contains(.restartAgent))

        trial = SiteTrial(SiteRecord(json: trial.record.json), own: SiteProperties(), address: "192.0.2.21")
        let events: [SiteTrial.Event] = [
            .revised(Self.revision("r1", [:]), requiresHub: true), .resumed(revision: "r1"), .resumed(revision: "r2"),
        ]
        let expected = ["undo save connect", "undo save connect restartAgent", ""]
        #expect(run(events[ending], in: &trial) == expected[ending])
        #expect(trial.record.address == (ending == 2 ? "192.0.2.21" : Self.address))
    }

    @Test("A member that has lost its address to a static one does not wait for the timeout")
    func undoesLostAddressAtOnce() throws {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        _ = trial.handle(Self.task(Self.port("10.0.0.2"), isMember: true), now: .zero)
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
        let events: [SiteTrial.Event] = [.assigned(assignment), .probed(probe), .probed(probe)]
        let actions = events.compactMap { trial.handle($0, now: .zero).last }
        let sent = assignment.properties
        #expect(actions == [.probe(sent), .probe(sent), .connect(sent)])
    }

    @Test("A trial that a crash interrupts is undone, and its task can repeat it")
    func undoesInterruptedTrial() {
        let own = SiteProperties(json: ["nameservers": ["192.0.2.1"]])
        var trial = SiteTrial(SiteRecord(), own: own, address: Self.address)
        _ = trial.handle(Self.task(Self.dns, isMember: true), now: .zero)
        let stored = SiteRecord(json: trial.record.json)
        #expect(stored.confirmed.laid(over: own) == own, "a boot starts with these")
        trial = SiteTrial(stored, own: own, address: Self.address)
        #expect(trial.handle(.started, now: .zero).first == .undo(SiteChange(from: .init(json: Self.dns), to: own)))
        #expect(trial.record.outcome.result == .rolledBack && trial.record.outcome.message.contains("restarted"))
        #expect(run(Self.task(Self.dns, isMember: true), in: &trial) == "save apply save connect")
    }

    @Test("A rollback needs no trial and no hub, also after a restart", arguments: [false, true])
    func rollsBack(afterRestart: Bool) {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        run(.revised(Self.revision("r1", [:]), requiresHub: true), in: &trial)
        run(.revised(Self.revision("r2", Self.dns), requiresHub: true), in: &trial)
        trial = SiteTrial(SiteRecord(json: trial.record.json), own: SiteProperties(), address: Self.address)
        let event: SiteTrial.Event =
            afterRestart ? .resumed(revision: "r1") : .revised(Self.revision("r1", [:]), requiresHub: true)
        #expect(run(event, in: &trial, hubFailure: "no route") == "undo save connect")
        #expect(trial.record.confirmed.id == "r1" && trial.record.confirmed.properties.isEmpty)
    }

    @Test(
        "The hub decides a trial only if the change concerns the way there, and the host has had it",
        arguments: [(dns, true, false), (dns, false, true), (["ntpServers": ["a"]], true, true)]
            as [(JSONValue, Bool, Bool)])
    func needsHub(properties: JSONValue, requiresHub: Bool, isKept: Bool) {
        var trial = SiteTrial(SiteRecord(), own: SiteProperties(), address: Self.address)
        run(.revised(Self.revision("r1", properties), requiresHub: requiresHub), in: &trial, hubFailure: "no route")
        #expect((trial.record.confirmed.id == "r1") == isKept)
    }

    @Test("A revision that does not name a host gives it the properties that it has joined with")
    func keepsOwnProperties() {
        var record = SiteRecord()
        record.confirmed.own.ntpServers = ["joined"]
        var trial = SiteTrial(record, own: SiteProperties(), address: Self.address)
        var first = Self.revision("r1", [:])
        first.isJoining = true
        let own: JSONValue = ["ntpServers": ["edited"]]
        let servers = [first, Self.revision("r2", [:], own: own), Self.revision("r3", [:])].map { revision in
            run(.revised(revision, requiresHub: true), in: &trial)
            return trial.record.confirmed.properties.ntpServers
        }
        #expect(servers == [["joined"], ["edited"], ["joined"]])
    }
}
