public import CorbelAPI

/// Turns samples of a host's CPU, memory and disk usage into the values that the agent reports.
///
/// Every change of a reported value is written to the cluster's datastore and wakes reconcilers. The values are
/// therefore moving averages in coarse steps, with hysteresis at the boundary between two steps.
public struct UsageAverager: Sendable {
    private var cpu = Average(window: 5)
    private var memory = Average(window: 5)
    // A disk has no peaks that pass by themselves, and a full one is urgent.
    private var disk = Average(window: 1)

    public init() {}

    /// The usage to report. CPU and memory are absent until they have five samples.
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
        /// The size of a step in per cent. The thresholds of a cluster's health are multiples of it.
        private static let step = 10
        /// How far the average must fall below `reported` to lower it, in per cent.
        private static let hysteresis = 5

        /// The number of samples that are averaged.
        let window: Int
        var samples: [Int] = []
        var reported: Int?

        mutating func record(_ percent: Int?) {
            guard let percent else { return }
            samples = Array((samples + [percent]).suffix(window))
            guard samples.count == window else { return }
            let average = samples.reduce(0, +) / window
            if let reported, average >= reported - Self.hysteresis, average < reported + Self.step { return }
            reported = average / Self.step * Self.step
        }
    }
}
