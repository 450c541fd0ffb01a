import CorbelAPI
import HostStateMachine
import Testing

@Suite struct HostClockTests {
    private static let year = 8760

    /// Times are hours after the last known time.
    private func time(_ hours: Int) -> Timestamp { Timestamp(seconds: 1_800_000_000) + .seconds(hours * 3600) }

    private func boot(at hours: Int, as role: HostClock.Role = .server, id: String = "new") -> HostClock {
        var before = HostClock(record: nil, role: role, bootID: "old", now: time(-9), uptime: .zero)
        before.observe(role: role, sourceStratum: 2, now: time(0), uptime: .zero)
        return HostClock(record: before.record, role: role, bootID: id, now: time(hours), uptime: .zero)
    }

    @Test(
        "After a boot, a member takes the hub's time only if that is more credible than its own",
        arguments: [
            (-20 * year, 1, true), (-5, 1, true), (5, 1, true), (20 * year, 1, true), (-5, 2 * year, true),
            (1, 5, false), (1, year, false), (1, -1, false), (-5, -1, false), (year, -1, false),
        ] as [(Int, Int, Bool)])
    func weighsHub(own: Int, hub: Int, isAccepted: Bool) {
        #expect(boot(at: own).accepts(hubTime: time(hub), now: time(own)) == isAccepted)
        #expect(boot(at: own, as: .unassigned).accepts(hubTime: time(hub), now: time(own)))
    }

    @Test("A running member ignores the hub, also after a restart of its agent")
    func ignoresHub() {
        var clock = boot(at: 5)
        clock.observe(role: .server, sourceStratum: nil, now: time(5), uptime: HostClock.gracePeriod)
        #expect(!clock.consultsHub && !boot(at: 5, id: "old").consultsHub)
    }

    @Test(
        "Only a good source verifies a lost clock, and any better one goes before the hub",
        arguments: [(nil, true, true), (15, true, true), (13, true, false), (12, false, false)] as [(Int?, Bool, Bool)])
    func verifies(stratum: Int?, isUnverified: Bool, consultsHub: Bool) {
        var clock = boot(at: -5)
        clock.observe(role: .server, sourceStratum: stratum, now: time(1), uptime: .seconds(3600))
        #expect(clock.isUnverified == isUnverified && clock.consultsHub == consultsHub)
        let next = HostClock(record: clock.record, role: .server, bootID: "next", now: time(2), uptime: .zero)
        #expect(next.isUnverified == isUnverified)
    }

    @Test("Neither the hub's time nor a new control-plane host outranks the running control plane")
    func yields() {
        var (corrected, joined) = (boot(at: Self.year), boot(at: 0, as: .client, id: "old"))
        #expect(corrected.confidence == .improbable)
        corrected.agreeWithHub(now: time(1), uptime: .zero)
        joined.observe(role: .server, sourceStratum: nil, now: time(1), uptime: .seconds(3600))
        #expect(corrected.confidence == .plausible && joined.confidence == .plausible)
    }

    @Test("Noise does not change the status, and one wrong neighbour is not this host's skew")
    func reportsSteadily() {
        var status = ClockStatus()
        let reports: [Int?] = [1, 119, 121, 118, 130, -3600, 3].map { (seconds: Int) in
            status.record(hub: .seconds(seconds), controlPlane: [.seconds(-900), .milliseconds(3)])
            return status.hubOffset
        }
        #expect(reports == [nil, nil, 121, 121, 121, -3600, nil] && status == ClockStatus())
    }

    @Test(
        "Configured servers go before DHCP, the fallback and the OS image",
        arguments: [
            ("NTP=old\nNTP=\n#NTP=no\nNTP = a", "NTP=dhcp", "server a iburst"),
            ("NTP=\nFallbackNTP=b", "DNS=x\nNTP=dhcp", "server dhcp iburst"), ("FallbackNTP=b", "", "server b iburst"),
            ("", "", "pool image nts"),
        ])
    func choosesSources(settings: String, network: String, expected: String) {
        let sources = ChronyConfiguration.externalSources(
            settings: settings, networkState: network, imageConfiguration: "# pool no\npool image nts\nallow all")
        #expect(sources == [expected])
    }

    @Test("A source that no longer responds does not count, although chronyd keeps it selected")
    func readsSources() {
        let output = "^,*,192.0.2.1,2,6,0,900,0.0,0.0,0.1\n^,?,192.0.2.2,12,6,377,3,-4.0,-4.0,0.1\n506 Cannot talk"
        #expect(ChronySource.reachable(in: output).map(\.offset) == [.seconds(-4)])
    }
}
