/// The room left on a page of a limited list. It counts bytes too, since one entry may be as long as a thousand others.
///
/// A page has at least one entry, however long that is.
public struct PageBudget: Sendable {
    /// The number of bytes of values at which a page is full.
    public static let bytes = 8 << 20

    private var entries: Int
    private var bytes: Int

    /// - Parameter limit: The maximum number of entries on the page; `nil` for a list that is returned whole,
    ///   whatever its size.
    public init(limit: Int?) {
        entries = limit ?? .max
        bytes = limit == nil ? .max : Self.bytes
    }

    /// Whether the page is full.
    public var isSpent: Bool { entries <= 0 || bytes <= 0 }

    /// Counts an entry towards the page, or returns `false` if the page is full.
    public mutating func admit(_ entry: StoreEntry) -> Bool {
        if isSpent { return false }
        entries -= 1
        bytes -= entry.value.count
        return true
    }
}
