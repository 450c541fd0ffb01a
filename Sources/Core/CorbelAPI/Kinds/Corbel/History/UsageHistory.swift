/// How much of its CPU, memory and disk the host of the same name has used in the last 30 days.
public struct UsageHistory: TypedResource, JSONView {
    public final class Fields: Sendable {
        public let series = Field<UsageSeries>("usage", "The usage in periods of ten minutes.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "UsageHistory", plural: "usagehistories",
        schema: schema("The CPU, memory and disk usage of the host of the same name. The hub writes it."),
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

    /// Returns the series with other values for some periods, and without those outside the retention.
    public func setting(_ changes: [(start: Timestamp, usage: ResourceUsage)], now: Timestamp) -> UsageSeries {
        let kept = (now - Timeline.retention)...(now + .seconds(3600))
        let all = (periods + changes).map { (Self.period(of: $0.start), $0.usage) }.filter { kept.contains($0.0) }
        let values = Dictionary(all) { _, later in later }
        guard let first = values.keys.min(), let last = values.keys.max() else { return UsageSeries() }
        let bytes = (0...Int(((last - first) / Self.step).rounded())).flatMap { index -> [UInt8] in
            let usage = values[first + Self.step * index]
            return [usage?.cpu, usage?.memory, usage?.disk].map { $0.map { UInt8(clamping: $0) } ?? Self.unknown }
        }
        var series = UsageSeries()
        (series.start, series.samples) = (first, Base64.encode(bytes))
        return series
    }
}
