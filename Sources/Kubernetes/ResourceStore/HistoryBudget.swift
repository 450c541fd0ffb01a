/// The room left in a batch of history, which a watch holds in memory while it catches up. It counts bytes too, because
/// each watch has its own copies of the values.
///
/// A batch has at least one event, however large.
public struct HistoryBudget: Sendable {
    private var events = 500
    private var bytes = 1 << 20

    public init() {}

    /// Whether the batch is full.
    public var isSpent: Bool { events <= 0 || bytes <= 0 }

    public mutating func add(_ event: StoreEvent) {
        events -= 1
        bytes -= event.size
    }
}
