import CorbelAPI
import HostStateMachine
import Testing

@Suite("Reported usage of CPU, memory and disk")
struct UsageAveragerTests {
    @Test(
        "Usage is reported as an average in steps of ten, with few changes",
        arguments: [
            ([95, 95, 95, 95], nil),
            ([95, 95, 95, 95, 95], 90),
            // A peak
            ([40, 40, 100, 40, 40], 50),
            ([80, 80, 80, 80, 80, 100, 80, 80, 80, 80], 80),
            // Values around the border between two steps
            ([90, 90, 90, 90, 90, 86, 86, 86, 86, 86], 90),
            ([90, 90, 90, 90, 90, 84, 84, 84, 84, 84], 80),
            ([89, 89, 89, 89, 89, 90, 90, 90, 90, 90], 90),
            ([100, 100, 100, 100, 100], 100),
        ] as [([Int], Int?)])
    func reportsAverageInSteps(samples: [Int], reported: Int?) {
        var usage = UsageAverager()
        for percent in samples { usage.record(ResourceUsage { $0.memory = percent }) }
        #expect(usage.reported.memory == reported)
    }

    @Test("A resource that cannot be read keeps its reported value")
    func keepsValueWithoutSample() {
        var usage = UsageAverager()
        for _ in 0..<5 { usage.record(ResourceUsage(json: ["cpu": 20, "memory": 50])) }
        for _ in 0..<5 { usage.record(ResourceUsage(json: ["cpu": 70])) }
        #expect(usage.reported.json == ["cpu": 70, "memory": 50])
    }

    @Test("A full disk is reported with the first sample that shows it")
    func reportsDiskAtOnce() {
        var usage = UsageAverager()
        for percent in [20, 20, 20, 20, 100] { usage.record(ResourceUsage { $0.disk = percent }) }
        #expect(usage.reported.disk == 100)
    }
}
