/// How much of its CPU, memory and disk the host of the same name has used in the last 30 days. The object has the
/// last day at most, and its archive the rest (``Archivable``).
public struct UsageHistory: TypedResource, JSONView {
    public final class Fields: Sendable {
        public let series = Field<UsageSeries>("usage", "The usage in periods of ten minutes.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "UsageHistory", plural: "usagehistories",
        schema: schema(
            "The CPU, memory and disk usage of the host of the same name. The hub writes it, and moves it to an "
                + "archive daily."),
        hasStatus: false, columns: [.age])

    /// Where a host posts `{"events": [TimelineEvent], "usage": UsageSeries}`.
    public static let uploadPath = "/registration/v1alpha1/history"
}

/// The usage of a host's resources in consecutive periods: `UsageHistory.usage`.
public struct UsageSeries: NestedObject {
    public final class Fields: Sendable {
        public let start = Field<Timestamp?>("start", "The start of the first period.")
        public let samples = Field<String>(
            "samples", "Three bytes for each period, in base64: CPU, memory and disk in per cent, or 255 if unknown.",
            .length(0...20_000))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// The length of a period.
    public static let step = Duration.seconds(600)
    private static let unknown: UInt8 = 255

    /// Returns the start of the period that contains a time.
    public static func period(of time: Timestamp) -> Timestamp {
        let length = step.components.seconds * 1_000_000
        return Timestamp(microseconds: time.microseconds - time.microseconds % length)
    }

    /// The periods with a known value, oldest first.
    public var periods: [(start: Timestamp, usage: ResourceUsage)] {
        guard let first = self.start.map(Self.period(of:)), let bytes = Base64.decode(self.samples) else { return [] }
        return (0..<bytes.count / 3).compactMap { index in
            let values = bytes[3 * index..<3 * index + 3].map { $0 <= 100 ? Int($0) : nil }
            guard values.contains(where: { $0 != nil }) else { return nil }
            var usage = ResourceUsage()
            (usage.cpu, usage.memory, usage.disk) = (values[0], values[1], values[2])
            return (first + Self.step * index, usage)
        }
    }

    /// Creates the series of the one period that contains a time.
    public init(_ usage: ResourceUsage, at time: Timestamp) {
        json = [:]
        self.start = Self.period(of: time)
        let values: [Int?] = [usage.cpu, usage.memory, usage.disk]
        self.samples = Base64.encode(values.map { value in value.map { UInt8(clamping: $0) } ?? Self.unknown })
    }

    /// Returns the series with the known periods of a later one, and without those outside the retention.
    public func merging(_ later: UsageSeries, now: Timestamp) -> UsageSeries {
        let first = Self.period(of: now - Timeline.retention) + Self.step
        let count = Int((now + .seconds(3600) - first) / Self.step) + 1
        var bytes = [UInt8](repeating: Self.unknown, count: 3 * count)
        for series in [self, later] {
            guard let start = series.start, let samples = Base64.decode(series.samples) else { continue }
            let offset = Int(((Self.period(of: start) - first) / Self.step).rounded())
            for index in 0..<samples.count / 3 where (0..<count).contains(offset + index) {
                let values = samples[3 * index..<3 * index + 3]
                guard values.contains(where: { $0 <= 100 }) else { continue }
                let position = 3 * (offset + index)
                bytes[position..<position + 3] = values
            }
        }
        guard let lower = bytes.firstIndex(where: { $0 <= 100 }), let upper = bytes.lastIndex(where: { $0 <= 100 })
        else { return UsageSeries() }
        var series = UsageSeries()
        series.start = first + Self.step * (lower / 3)
        series.samples = Base64.encode(Array(bytes[lower / 3 * 3..<upper / 3 * 3 + 3]))
        return series
    }
}
