import APICore

/// A point in the history of a store: the number of the write that led to it.
///
/// Revisions increase strictly across the whole store. An empty store is at 1, so that 0, which has its own meaning
/// in Kubernetes, is never a revision. The `resourceVersion` of an object is the revision of the write that stored
/// it, in decimal digits.
public struct StoreRevision: RawRepresentable, Sendable, Hashable, Comparable {
    public var rawValue: Int64

    public init(rawValue: Int64) { self.rawValue = rawValue }

    public init(_ rawValue: Int64) { self.rawValue = rawValue }

    /// Parses a `resourceVersion`: decimal digits without a sign, above zero.
    public init?(resourceVersion text: some StringProtocol) {
        guard text.utf8.allSatisfy(\.isDigit), let value = Int64(text), value > 0 else { return nil }
        rawValue = value
    }

    /// The revision of a store without any writes.
    public static let initial = StoreRevision(1)

    public var next: StoreRevision { StoreRevision(rawValue + 1) }

    public var resourceVersion: String { String(rawValue) }

    public static func < (left: StoreRevision, right: StoreRevision) -> Bool { left.rawValue < right.rawValue }
}

extension StoreRevision: ExpressibleByIntegerLiteral, CustomStringConvertible {
    public init(integerLiteral value: Int64) { self.init(value) }

    public var description: String { String(rawValue) }
}
