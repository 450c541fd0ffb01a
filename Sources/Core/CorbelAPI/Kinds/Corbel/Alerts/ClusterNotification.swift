/// A change of an alert, or an event of an update: an element of `AlertLog.status.notifications`.
public struct ClusterNotification: NestedObject {
    public final class Fields: Sendable {
        public let sequence = Field<Int>("sequence", "The position in the log, from 1.")
        public let time = Field<Timestamp?>("time", "When the hub recorded it.")
        public let state = Field<State>("state", "What has happened.", ifAbsent: .event)
        public let name = Field<String>("name", "The name of the alert, or of the event, such as UpdateHalted.")
        public let severity = Field<ClusterAlert.Severity>("severity", "How urgent it is.", ifAbsent: .info)
        public let message = Field<String>("message", "The cause of the alert, or the description of the event.")
        public let since = Field<Timestamp?>("since", "When the alert's problem was first seen.")
        public let isEscalation = Field<Bool>(
            "escalation", "Whether the alert was already firing as a warning.", .omitEmpty)
        public let updateName = Field<String?>("update", "The ClusterUpdate of an event.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum State: String, CaseIterable, FieldValue {
        case firing = "Firing"
        case resolved = "Resolved"
        /// Something has happened to an update. An event is never resolved.
        case event = "Event"
    }
}
