/// When updates may take the hosts of a cluster down: `spec.update.windows` of the EdgeCluster.
///
/// A pure function of the cluster and the time, so that a site needs neither the hub nor a time zone database.
public struct MaintenanceWindows: Sendable, Hashable {
    /// The range of a window's duration in whole seconds. In less time, a host might never be drained and restarted.
    public static let durationSeconds = 1800...604_800

    private struct Window: Sendable, Hashable {
        /// The days on which the window opens, from 0 for Sunday.
        var days: [Int64]
        /// When the window opens, in seconds since midnight.
        var start: Int64
        var duration: Int64
    }

    private let windows: [Window]
    private let zone: TimeZoneRule
    private let zoneName: String

    /// Returns `nil` if `policy` has no windows, so that hosts may go down at any time.
    init?(_ policy: UpdatePolicy) {
        let days = MaintenanceWindow.Day.allCases
        windows = policy.windows.map { window in
            let start = Timestamp(rfc3339: "1970-01-01T\(window.start):00Z")
            return Window(
                days: window.days.compactMap { days.firstIndex(of: $0) }.map { Int64($0) },
                start: (start?.microseconds ?? 0) / 1_000_000, duration: window.duration.components.seconds)
        }
        zoneName = policy.timeZone ?? "UTC"
        zone = policy.timeZoneRule.flatMap { TimeZoneRule($0) } ?? .utc
        if windows.isEmpty { return nil }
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
        let weekday = CivilDate.weekday(daysSinceEpoch: local.dividedByFlooring(86_400))
        let day = MaintenanceWindow.Day.allCases[Int(weekday)]
        let text = Timestamp(seconds: local).rfc3339
        return "\(day.rawValue) \(text.prefix(10)) at \(text.dropFirst(11).prefix(5)) (\(zoneName))"
    }
}

extension EdgeCluster {
    /// When updates may take hosts down; `nil` if at any time.
    public var maintenanceWindows: MaintenanceWindows? { MaintenanceWindows(self.updatePolicy) }
}
