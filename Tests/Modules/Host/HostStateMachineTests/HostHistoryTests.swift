import CorbelAPI
import HostStateMachine
import Testing

@Suite("What a host records for its cluster's history")
struct HostHistoryTests {
    private let start = Timestamp(seconds: 1_800_000_000)
    private let online = HostHistory.Observation(bootID: "1")

    private var offline: HostHistory.Observation {
        var seen = online
        seen.reachesHub = false
        return seen
    }

    /// A history whose boot the hub knows.
    private var quiet: HostHistory {
        var history = HostHistory()
        history.observe(online, now: start)
        history.record(ResourceUsage { $0.disk = 40 }, now: start)
        history.didUpload(uptime: .zero)
        return history
    }

    @Test("An outage and a reboot during it survive a restart of the agent, with their times")
    func recordsWhileCutOff() throws {
        var history = quiet
        history.observe(offline, now: start + .seconds(60))
        history = try #require(HostHistory(json: history.json))
        var rebooted = offline
        rebooted.bootID = "2"
        history.observe(rebooted, now: start + .seconds(600))
        rebooted.reachesHub = true
        history.observe(rebooted, now: start + .seconds(7260))

        let events = history.events.map { "\($0.time.map { ($0 - start).components.seconds } ?? 0) \($0.message)" }
        #expect(
            events == ["600 Booted", "60 Lost its connection to the hub", "7260 Reached the hub again after 120 min"])
    }

    @Test("A boot with a clock that is years behind erases nothing")
    func survivesAWrongClock() {
        var history = HostHistory()
        for (boot, time) in [("1", start), ("2", Timestamp(seconds: 86_400))] {
            history.observe(HostHistory.Observation(bootID: boot), now: time)
            history.record(ResourceUsage { $0.cpu = 1 }, now: time)
        }
        #expect(history.events.first?.time == start && history.usage.start == start)
    }

    @Test("A reconnection is no outage")
    func ignoresShortOutages() {
        var history = quiet
        history.observe(offline, now: start)
        history.observe(online, now: start + .seconds(30))
        #expect(history.events.isEmpty)
    }

    @Test("A problem at the site is recorded when it starts and ends, even if its message changes")
    func recordsProblemsOnce() {
        var (history, seen) = (quiet, offline)
        for (minute, percents) in [[80], [90], []].enumerated() {
            seen.findings = percents.map {
                .init(level: .yellow, reason: .resourceThreshold, message: "disk \($0)").about(host: "a")
            }
            history.observe(seen, now: start + .seconds(60 * minute))
        }
        #expect(history.events.map { $0.message } == ["Seen at the site: disk 80", "Resolved at the site: disk 90"])
    }

    @Test("An idle host sends once an hour, and at once when its disk fills")
    func sendsRarely() {
        var history = quiet
        history.record(ResourceUsage { ($0.cpu, $0.disk) = (100, 49) }, now: start)
        #expect(!history.isDue(uptime: .seconds(3599)) && history.isDue(uptime: .seconds(3600)))
        history.record(ResourceUsage { ($0.cpu, $0.disk) = (0, 50) }, now: start)
        #expect(history.isDue(uptime: .seconds(1)))
        #expect(history.usage.periods.map(\.usage) == [ResourceUsage { ($0.cpu, $0.disk) = (50, 50) }])
    }
}
