/// How a host's clock compares with others: `HostMachine.status.clock`.
///
/// An offset is absent while it is harmless or unknown, so the status of a host with a good clock never changes.
public struct ClockStatus: NestedObject {
    /// The largest offset that is reported, in seconds: about 300 years.
    public static let offsetLimit = 10_000_000_000

    public final class Fields: Sendable {
        public let hubOffset = Field<Int?>(
            "hubOffsetSeconds", "How far the clock is ahead of the hub's, once they differ by two minutes.",
            .range(-ClockStatus.offsetLimit...ClockStatus.offsetLimit))
        public let siteOffset = Field<Int?>(
            "siteOffsetSeconds",
            "How far the clock is ahead of the closest clock of another control-plane host, once they differ by two "
                + "seconds.", .range(-ClockStatus.offsetLimit...ClockStatus.offsetLimit))
        public let isUnverified = Field<Bool>(
            "unverified", "Whether the clock was implausible at a boot, and no source has confirmed the time since.",
            ifAbsent: false)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
