/// The room left in a stretch of history, which a watch holds in memory while it catches up. It counts bytes too: the
/// values of many watches, each with its own copies, would fill the memory.
///
/// A stretch has at least one event, however large.
public struct StretchBudget: Sendable {
    private var events = 500
    private var bytes = 1 << 20

    public init() {}

    /// Whether the stretch is full.
    public var isSpent: Bool { events <= 0 || bytes <= 0 }

    public mutating func take(_ event: StoreEvent) {
        events -= 1
        bytes -= event.size
    }
}
