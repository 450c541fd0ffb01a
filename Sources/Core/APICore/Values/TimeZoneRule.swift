/// How local time follows UTC, in the notation of the environment variable `TZ`: `CET-1CEST,M3.5.0,M10.5.0/3`. Every
/// file of the time zone database ends with such a rule.
///
/// Of the three forms of a date, only `Mm.w.d` is supported: the database uses no other.
///
/// Source: POSIX.1-2024, 8.3, and RFC 9636, 3.3.
public struct TimeZoneRule: Sendable, Hashable {
    package static let utc = TimeZoneRule(standard: 0)

    /// A yearly change of the clocks, such as `M10.5.0/3`: the last Sunday in October at 3:00.
    fileprivate struct Change: Sendable, Hashable {
        var month: Int64
        /// From 1; 5 is the last one of the month.
        var week: Int64
        /// From 0 for Sunday.
        var weekday: Int64
        /// The time of day before the change, in seconds. It may lie on another day.
        var seconds: Int64
    }

    private struct Saving: Sendable, Hashable {
        var offset: Int64
        var begins: Change
        var ends: Change
    }

    /// The seconds by which local time is ahead of UTC.
    private var standard: Int64
    /// Daylight saving time.
    private var saving: Saving?

    private init(standard: Int64) { self.standard = standard }

    /// Returns the seconds by which local time is ahead of UTC at a moment, given in seconds since 1970.
    package func offset(at moment: Int64) -> Int64 {
        guard let saving else { return standard }
        let year = CivilDate(daysSinceEpoch: (moment + standard).dividedByFlooring(86_400)).year
        let begins = saving.begins.localTime(in: year) - standard
        let ends = saving.ends.localTime(in: year) - saving.offset
        let isSaving = begins < ends ? (begins..<ends).contains(moment) : !(ends..<begins).contains(moment)
        return isSaving ? saving.offset : standard
    }

    /// Returns the moment at which clocks first show a local time; both are in seconds since 1970. A time that clocks
    /// skip counts as if they did not.
    package func moment(ofLocalTime time: Int64) -> Int64 {
        let other = saving?.offset ?? standard
        let (least, most) = (min(standard, other), max(standard, other))
        return offset(at: time - most) == most ? time - most : time - least
    }
}

// Reading the notation.
extension TimeZoneRule {
    /// `nil` for other text.
    public init?(_ text: String) {
        let parts = text.split(separator: ",", omittingEmptySubsequences: false)
        var zone = parts[0]
        guard zone.skipName(), let west = zone.takeSeconds() else { return nil }
        standard = -west
        if zone.isEmpty, parts.count == 1 { return }
        guard parts.count == 3, zone.skipName(), let begins = Change(parts[1]), let ends = Change(parts[2]) else {
            return nil
        }
        // Without an offset of its own, daylight saving time is an hour ahead.
        let offset = zone.isEmpty ? standard + 3600 : zone.takeSeconds().map { -$0 }
        guard let offset, zone.isEmpty else { return nil }
        saving = Saving(offset: offset, begins: begins, ends: ends)
    }
}

extension TimeZoneRule.Change {
    fileprivate init?(_ text: Substring) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        let date = parts[0].dropFirst().split(separator: ".", omittingEmptySubsequences: false).map { Int64($0) ?? -1 }
        var time = parts.count > 1 ? parts[1] : "2"
        guard text.first == "M", date.count == 3, (1...12).contains(date[0]), (1...5).contains(date[1]),
            (0...6).contains(date[2]), let seconds = time.takeSeconds(), time.isEmpty
        else { return nil }
        self.init(month: date[0], week: date[1], weekday: date[2], seconds: seconds)
    }

    /// Returns the local time of the change in a year, in seconds since 1970.
    fileprivate func localTime(in year: Int64) -> Int64 {
        let first = CivilDate(year: year, month: month, day: 1).daysSinceEpoch
        let day = first + (weekday - CivilDate.weekday(daysSinceEpoch: first) + 7) % 7 + 7 * (week - 1)
        let isInMonth = day < first + CivilDate.days(in: month, of: year)
        return (isInMonth ? day : day - 7) * 86_400 + seconds
    }
}

extension Substring {
    /// Removes the abbreviation of a time zone, such as `CET` or `<+01>`, and returns whether there was one.
    fileprivate mutating func skipName() -> Bool {
        let isQuoted = first == "<"
        let name = prefix { isQuoted ? $0 != ">" : $0.isLetter }
        self = dropFirst(name.count + (isQuoted ? 1 : 0))
        return name.count >= 3
    }

    /// Removes a time, such as `3`, `-1` or `+12:45`, and returns it in seconds.
    fileprivate mutating func takeSeconds() -> Int64? {
        let text = prefix { "+-:0123456789".contains($0) }
        self = dropFirst(text.count)
        let parts = text.drop { "+-".contains($0) }.split(separator: ":", omittingEmptySubsequences: false)
        var (seconds, unit) = (Int64(0), Int64(3600))
        for part in parts {
            guard unit > 0, let number = Int64(part), (0...167).contains(number) else { return nil }
            seconds += number * unit
            unit /= 60
        }
        return text.first == "-" ? -seconds : seconds
    }
}
