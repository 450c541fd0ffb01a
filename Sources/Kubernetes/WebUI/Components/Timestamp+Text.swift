public import CorbelAPI

extension Timestamp {
    /// The time to the second, such as `2026-03-01 14:05:09 UTC`.
    public var dateAndTime: String { "\(rfc3339.prefix(10)) \(rfc3339.dropFirst(11).prefix(8)) UTC" }
}
