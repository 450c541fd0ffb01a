/// What has happened to the cluster of the same name in the last 30 days, and its traffic by month.
public struct Timeline: TypedResource, JSONView {
    public final class Fields: Sendable {
        public let events = Field<[TimelineEvent]>(
            "events", "The events, oldest first.", .count(0...Timeline.capacity), .omitEmpty)
        public let traffic = Field<[MonthlyTraffic]>(
            "traffic", "The traffic between the site and the hub in the last months, oldest first.",
            .count(0...MonthlyTraffic.limit), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "Timeline", plural: "timelines",
        schema: schema(
            "What has happened to the cluster of the same name. The hub writes it, and moves the events to an archive "
                + "daily. `corbel cluster history` prints those of 30 days."),
        hasStatus: false, columns: [.age])

    /// How long events and usage are kept.
    public static let retention = Duration.seconds(30 * 86_400)
    /// The most events of a cluster.
    public static let capacity = 600
}

/// An element of `Timeline.events`.
public struct TimelineEvent: NestedObject {
    public final class Fields: Sendable {
        public let time = Field<Timestamp?>("time", "When it happened, by the clock of whoever recorded it.")
        public let category = Field<Category>("category", "What it is about.", ifAbsent: .alert)
        public let severity = Field<ClusterAlert.Severity>("severity", "How urgent it was.", ifAbsent: .info)
        public let message = Field<String>("message", "What happened.", .length(0...1024))
        public let host = Field<String?>("host", "The host that recorded it. Absent if the hub did.", .length(0...253))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// - Parameter message: Is cut off after 300 bytes.
    public init(_ category: Category, _ message: String, severity: ClusterAlert.Severity = .info, at time: Timestamp) {
        json = [:]
        self.time = time
        self.category = category
        self.severity = severity
        self.message = String(repairing: message.utf8.prefix(300))
    }

    public enum Category: String, CaseIterable, FieldValue {
        case update = "Update"
        case alert = "Alert"
        case reboot = "Reboot"
        /// A host has lost or regained its connection to the hub.
        case link = "Link"
        /// A person has done something. Only the hub records these.
        case action = "Action"
    }
}

extension [TimelineEvent] {
    /// Returns the events with those of `others` that are new, oldest first, within the retention and the capacity.
    ///
    /// The most frequent kind of event loses its oldest first, so a flapping link or a stolen host cannot displace the
    /// rare ones.
    public func adding(_ others: [TimelineEvent], now: Timestamp) -> [TimelineEvent] {
        let period = (now - Timeline.retention)...(now + .seconds(3600))
        var seen: Set<TimelineEvent> = []
        let timed = (self + others).compactMap { event in event.time.map { (time: $0, event: event) } }
        let events = timed.filter { period.contains($0.time) && seen.insert($0.event).inserted }
            .sorted { $0.time < $1.time }.map(\.event)

        let kinds = events.map { "\($0.category.rawValue) \($0.host ?? "")" }
        var counts = Dictionary(kinds.map { ($0, 1) }, uniquingKeysWith: +)
        var excess: [String: Int] = [:]
        for _ in 0..<Swift.max(0, events.count - Timeline.capacity) {
            guard let kind = counts.max(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key else { break }
            counts[kind, default: 0] -= 1
            excess[kind, default: 0] += 1
        }
        return zip(events, kinds).compactMap { event, kind in
            excess[kind, default: 0] -= 1
            return excess[kind, default: 0] < 0 ? event : nil
        }
    }
}
