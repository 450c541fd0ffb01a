public import CorbelAPI

/// Turns samples of a host's CPU, memory and disk usage into the values that the agent reports.
///
/// Every change of a reported value is written to the cluster's datastore and wakes reconcilers. The values are
/// therefore moving averages in coarse steps, with hysteresis at the boundary between two steps.
public struct UsageAverager: Sendable {
    private var cpu = Average()
    private var memory = Average()
    private var disk = Average()

    public init() {}

    /// The usage to report. A resource is absent until it has five samples.
    public var reported: ResourceUsage {
        ResourceUsage {
            $0.cpu = cpu.reported
            $0.memory = memory.reported
            $0.disk = disk.reported
        }
    }

    /// Adds a sample. A resource that is absent from `sample` keeps its reported value.
    public mutating func record(_ sample: ResourceUsage) {
        cpu.record(sample.cpu)
        memory.record(sample.memory)
        disk.record(sample.disk)
    }

    private struct Average: Sendable {
        private static let window = 5
        /// The size of a step in per cent. The thresholds of a cluster's health are multiples of it.
        private static let step = 10
        /// How far the average must fall below `reported` to lower it, in per cent.
        private static let hysteresis = 5

        var samples: [Int] = []
        var reported: Int?

        mutating func record(_ percent: Int?) {
            guard let percent else { return }
            samples = Array((samples + [percent]).suffix(Self.window))
            guard samples.count == Self.window else { return }
            let average = samples.reduce(0, +) / Self.window
            if let reported, average >= reported - Self.hysteresis, average < reported + Self.step { return }
            reported = average / Self.step * Self.step
        }
    }
}
