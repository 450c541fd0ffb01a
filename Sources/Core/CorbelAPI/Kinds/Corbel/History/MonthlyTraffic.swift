/// An element of `Timeline.traffic`: the TCP payload between a site's hosts and the hub, with the overhead of TLS.
public struct MonthlyTraffic: NestedObject {
    public final class Fields: Sendable {
        public let month = Field<String>("month", "The month in UTC, such as 2026-12.", .length(0...7))
        public let downloaded = Field<Int64>("downloadedBytes", "The bytes from the hub to the site.")
        public let uploaded = Field<Int64>("uploadedBytes", "The bytes from the site to the hub.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// The number of months that are kept: this one, and the same one a year ago.
    public static let limit = 13
}

extension [MonthlyTraffic] {
    /// Returns the months with more bytes in that of `now`.
    public func adding(downloaded: Int64, uploaded: Int64, now: Timestamp) -> [MonthlyTraffic] {
        let month = String(now.rfc3339.prefix(7))
        var current = first { $0.month == month } ?? MonthlyTraffic()
        current.month = month
        current.downloaded += downloaded
        current.uploaded += uploaded
        return (filter { $0.month != month } + [current]).sorted { $0.month < $1.month }.suffix(MonthlyTraffic.limit)
    }
}
