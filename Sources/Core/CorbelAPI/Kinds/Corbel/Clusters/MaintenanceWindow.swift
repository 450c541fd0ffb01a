/// A weekly period in which updates may take hosts down. ``MaintenanceWindows`` evaluates those of a cluster.
public struct MaintenanceWindow: NestedObject {
    public final class Fields: Sendable {
        public let days = Field<[Day]>(
            "days", "The days on which the window opens. If unset, every day.", ifAbsent: Day.allCases, .set,
            .count(1...7))
        public let start = Field<String>(
            "start", "The local time at which the window opens, such as 02:00.", .required,
            .pattern("^([01][0-9]|2[0-3]):[0-5][0-9]$", "a quoted time from 00:00 to 23:59"))
        public let duration = Field<Duration>(
            "duration", "How long the window stays open, past midnight too: 30m to 168h.", .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Day: String, CaseIterable, FieldValue {
        case sunday = "Sun"
        case monday = "Mon"
        case tuesday = "Tue"
        case wednesday = "Wed"
        case thursday = "Thu"
        case friday = "Fri"
        case saturday = "Sat"
    }
}
