/// When updates may take the hosts of a cluster down: `spec.update.windows` of the EdgeCluster.
///
/// A pure function of the cluster and the time, so that a site needs neither the hub nor a time zone database.
public struct MaintenanceWindows: Sendable, Hashable {
    /// The range of a window's duration in whole seconds. In less time, a host might never be drained and restarted.
    public static let durationSeconds = 1800...604_800
    private static let dayNames = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]

    private struct Window: Sendable, Hashable {
        /// The days on which it opens, from 0 for Sunday.
        var days: [Int64]
        /// When it opens, in seconds since midnight.
        var start: Int64
        var duration: Int64
    }

    private let windows: [Window]
    private let zone: TimeZoneRule
    private let zoneName: String

    /// - Parameter update: `spec.update`.
    /// - Returns: `nil` if it has no windows, so that hosts may go down at any time.
    init?(_ update: JSONValue?) {
        guard let windows = update?["windows"]?.arrayValue, !windows.isEmpty else { return nil }
        self.windows = windows.map { window in
            let names = window["days"]?.stringList ?? Self.dayNames
            let start = Timestamp(rfc3339: "1970-01-01T\(window["start"]?.stringValue ?? ""):00Z")
            let duration = window["duration"]?.stringValue.flatMap(Duration.init(goNotation:))
            return Window(
                days: names.compactMap { Self.dayNames.firstIndex(of: $0) }.map { Int64($0) },
                start: (start?.microseconds ?? 0) / 1_000_000, duration: duration?.components.seconds ?? 0)
        }
        zoneName = update?["timeZone"]?.stringValue ?? "UTC"
        zone = update?["timeZoneRule"]?.stringValue.flatMap { TimeZoneRule($0) } ?? .utc
    }

    /// Returns when a host may go down for a while: `now` if a window stays open for that long, otherwise when the next
    /// one opens. Half a window always suffices, so that a host that takes longer is updated too.
    public func opening(at now: Timestamp, lasting length: Duration) -> Timestamp {
        let (moment, needed) = (now.microseconds.dividedByFlooring(1_000_000), length.components.seconds)
        let today = (moment + zone.offset(at: moment)).dividedByFlooring(86_400)
        var openings: [Int64] = []
        // A window is open for a week at most, and opens at least once a week.
        for day in (today - 7)...(today + 7) {
            for window in windows where window.days.contains(CivilDate.weekday(daysSinceEpoch: day)) {
                let opens = zone.moment(ofLocalTime: day * 86_400 + window.start)
                if opens > moment {
                    openings.append(opens)
                } else if moment + min(needed, window.duration / 2) < opens + window.duration {
                    return now
                }
            }
        }
        return openings.min().map { Timestamp(seconds: $0) } ?? now
    }

    /// Returns a time in the time zone of the windows, such as `Sun 2026-11-29 at 02:00 (Europe/Berlin)`.
    public func text(of time: Timestamp) -> String {
        let moment = time.microseconds.dividedByFlooring(1_000_000)
        let local = moment + zone.offset(at: moment)
        let day = Self.dayNames[Int(CivilDate.weekday(daysSinceEpoch: local.dividedByFlooring(86_400)))]
        let text = Timestamp(seconds: local).rfc3339
        return "\(day) \(text.prefix(10)) at \(text.dropFirst(11).prefix(5)) (\(zoneName))"
    }
}

extension MaintenanceWindows {
    static let schema = Schema.array(
        "When updates may take hosts down. If unset, at any time.",
        of: .object(
            "A maintenance window.", required: ["start", "duration"],
            [
                "days": .array(
                    "The days on which the window opens. If unset, every day.",
                    of: .string("A day of the week.", oneOf: dayNames), .set
                ).items(1...7),
                "start": .string("The local time at which the window opens, such as 02:00.")
                    .matching("^([01][0-9]|2[0-3]):[0-5][0-9]$", "a quoted time from 00:00 to 23:59"),
                "duration": .duration("How long the window stays open, past midnight too: 30m to 168h."),
            ])
    ).items(1...50)
}

extension EdgeCluster {
    /// When updates may take hosts down; `nil` if at any time.
    public var maintenanceWindows: MaintenanceWindows? { MaintenanceWindows(json["spec", "update"]) }
}
