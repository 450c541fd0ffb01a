import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage

/// Reads how much of its CPU, memory and disk the host uses.
struct ResourceReporter: Component {
    let name = "resource usage"
    let interval: Duration? = .seconds(60)

    let effects: HostEffects
    /// A directory on the disk for persistent data.
    let dataDirectory: String

    /// The latest sample, without the averaging and the rounding of the reports.
    let sample = Observed<ResourceUsage?>(nil)
    private let report: @Sendable (ResourceUsage) async -> Void
    private var averager = UsageAverager()
    private var last = ProcessorTime()

    /// - Parameter report: Called after each sample.
    init(effects: HostEffects, dataDirectory: String, report: @escaping @Sendable (ResourceUsage) async -> Void) {
        self.effects = effects
        self.dataDirectory = dataDirectory
        self.report = report
    }

    mutating func reconcile() async {
        var sample = ResourceUsage()
        // A resource that cannot be read is left out of this sample.
        if let time = try? await processorTime() {
            sample.cpu = Self.percent(time.busy - last.busy, of: time.total - last.total)
            last = time
        }
        sample.memory = try? await memory()
        sample.disk = try? await disk()
        self.sample.change { $0 = sample }
        averager.record(sample)
        await report(averager.reported)
    }

    private func processorTime() async throws -> ProcessorTime? {
        ProcessorTime(stat: String(repairing: try await effects.files.read("/proc/stat", limit: 4 << 20)))
    }

    /// Memory that the kernel can reclaim, such as its cache of files, counts as free.
    private func memory() async throws -> Int? {
        guard let total = try await effects.files.memory("MemTotal"),
            let available = try await effects.files.memory("MemAvailable")
        else { return nil }
        return Self.percent(total - available, of: total)
    }

    /// Space that is reserved for root counts as used, as it does for kubelet.
    private func disk() async throws -> Int {
        let total = try await effects.files.totalBytes(at: dataDirectory)
        let free = try await effects.files.freeBytes(at: dataDirectory)
        return Self.percent(total - free, of: total)
    }

    private static func percent(_ part: Int64, of whole: Int64) -> Int {
        guard whole > 0 else { return 0 }
        return Int(min(max(0, Double(part) / Double(whole)), 1) * 100)
    }
}

/// The time that all processors together have spent since the boot, in clock ticks.
private struct ProcessorTime {
    var busy: Int64 = 0
    var total: Int64 = 0

    init() {}

    /// - Parameter stat: The content of `/proc/stat`; see proc_stat(5).
    init?(stat: String) {
        // user, nice, system, idle, iowait, irq, softirq, steal. The times of guests follow, and are part of the first
        // two.
        let ticks = stat.prefix { $0 != "\n" }.split(separator: " ").dropFirst().prefix(8).compactMap { Int64($0) }
        guard ticks.count == 8 else { return nil }
        total = ticks.reduce(0, +)
        busy = total - ticks[3] - ticks[4]
    }
}
