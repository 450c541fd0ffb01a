import CorbelAPI
import Testing

@Suite("Timelines and usage")
struct HistoryTests {
    private let now = Timestamp(seconds: 1_800_000_000)

    private func usage(_ cpu: Int?, disk: Int? = nil) -> ResourceUsage {
        ResourceUsage { ($0.cpu, $0.disk) = (cpu, disk) }
    }

    @Test("A timeline is sorted, has no event twice, and drops what is too old or far in the future")
    func keepsThePeriod() {
        let events = [-31 * 86_400, -60, -120, -60, 86_400].map {
            TimelineEvent(.reboot, "\($0)", at: now + .seconds($0))
        }
        #expect([TimelineEvent]().adding(events, now: now).map { $0.message } == ["-120", "-60"])
    }

    @Test("A flood of one kind displaces only its own oldest events")
    func protectsRareEvents() {
        let action = TimelineEvent(.action, "ada opened a shell", at: now - .seconds(86_400))
        let flood = (1...2000).map { TimelineEvent(.link, "\($0)", at: now - .seconds(2000 - $0)) }
        let kept = [action].adding(flood, now: now)
        #expect(kept == [action] + flood.suffix(Timeline.capacity - 1))
    }

    @Test("A series keeps gaps and unknown values, and a later value replaces that of its period")
    func mergesPeriods() {
        let series = UsageSeries().setting([(now - .seconds(1800), usage(10)), (now, usage(20))], now: now)
            .setting([(now + .seconds(599), usage(nil, disk: 90))], now: now)
        #expect(series.periods.map(\.start) == [now - .seconds(1800), now])
        #expect(series.periods.map(\.usage) == [usage(10), usage(nil, disk: 90)])
    }

    @Test("Whatever the times, a series fits its field")
    func staysBounded() {
        let oldest = now - Timeline.retention + UsageSeries.step
        let times = [Timestamp(seconds: 0), oldest, now + .seconds(3600), now + .seconds(9e9)]
        let series = UsageSeries().setting(times.map { ($0, usage(1)) }, now: now)
        #expect(series.periods.count == 2)
        #expect(series.samples.utf8.count <= 20_000)
    }
}

extension UsageSeries {
    fileprivate func setting(_ periods: [(Timestamp, ResourceUsage)], now: Timestamp) -> UsageSeries {
        periods.reduce(self) { $0.merging(UsageSeries($1.1, at: $1.0), now: now) }
    }
}
