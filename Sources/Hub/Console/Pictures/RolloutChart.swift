import APIMachinery
import CorbelAPI
import Reports
import Revisions

/// A timeline of hosts: when each is expected to be disrupted, and when it was.
struct RolloutChart {
    struct Row: Sendable, Hashable {
        var host: String
        /// The time from the first disruption to the end in a typical rehearsal.
        var expected: ClosedRange<Duration>?
        /// The latest end in any rehearsal.
        var latest: Duration?
        /// The time for which the host itself is down.
        var down: Duration?
        var actual: ClosedRange<Duration>?
        var isUnderWay = false
        /// Whether the host could not be updated.
        var hasFailed = false
    }

    /// The maximum number of rows that still make a readable chart.
    private static let limit = 200

    let rows: [Row]

    /// Returns `nil` if there is neither a forecast nor a host whose update has begun.
    init?(_ update: ClusterUpdate, now: Timestamp) {
        let forecast = UpdateForecast(of: update)
        let start = update.json["status", "startedAt"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        let reported = Self.byName(update.json["status", "hosts"])
        let downtimes = Self.byName(update.forecast?["hosts"])
        let expected = (forecast?.hosts ?? []).prefix(Self.limit)
        let names = expected.map(\.name)
        let others = reported.keys.filter { !names.contains($0) }.sorted()
        rows = (names + others).prefix(Self.limit).map { name in
            var row = Row(host: name)
            if let host = expected.first(where: { $0.name == name }), let begins = host.begins,
                let ends = host.ends, begins.typical <= ends.typical
            {
                row.expected = begins.typical...ends.typical
                row.latest = ends.atMost
            }
            row.down = downtimes[name]?["downSeconds", "typical"]?.intValue.map { .seconds($0) }
            if let start, let entry = reported[name] { row.take(entry, from: start, now: now) }
            return row
        }
        if rows.allSatisfy({ $0.expected == nil && $0.actual == nil }) { return nil }
    }

    private static func byName(_ list: JSONValue?) -> [String: JSONValue] {
        Dictionary((list?.arrayValue ?? []).map { ($0["name"]?.stringValue ?? "", $0) }) { first, _ in first }
    }

    /// What the colours mean.
    var legend: HTML {
        HTML("p", .class("legend")) {
            HTML("span", .class("expected")) { "expected" }
            HTML("span", .class("latest")) { "latest end in any rehearsal" }
            if rows.contains(where: { $0.actual != nil }) { HTML("span", .class("actual")) { "what happened" } }
        }
    }

    /// A picture as wide as its page: positions are percentages, and text keeps its size.
    var drawing: HTML {
        let height = Measure.top + Measure.row * Double(rows.count)
        let picture = HTML("svg", Attribute("role", "img"), Attribute("width", "100%"), number("height", height)) {
            HTML("title") { rows.map(\.sentence).joined(separator: "; ") }
            for moment in axis.ticks { tick(moment, height) }
            for (index, row) in rows.enumerated() { drawing(of: row, at: Measure.top + Measure.row * Double(index)) }
        }
        return HTML("div", .class("rollout")) { picture }
    }

    private var axis: TimeAxis {
        TimeAxis(until: rows.flatMap { [$0.latest, $0.actual?.upperBound].compactMap(\.self) }.max() ?? .zero)
    }

    private func tick(_ moment: Duration, _ height: Double) -> HTML {
        let x = position(moment)
        return HTML([
            HTML("line", .class("tick"), share("x1", x), share("x2", x), number("y1", 20), number("y2", height)),
            HTML("text", .class("tick"), share("x", x), number("y", 12)) { HumanDuration.text(moment) },
        ])
    }

    private func drawing(of row: Row, at top: Double) -> HTML {
        HTML("g") {
            HTML("text", number("x", 0), number("y", top + 14)) {
                row.host
                if let down = row.down {
                    HTML("tspan", .class("note"), number("dx", 8)) { "down \(HumanDuration.text(down))" }
                }
            }
            if let expected = row.expected {
                if let latest = row.latest {
                    bar("latest", expected.lowerBound...max(latest, expected.upperBound), top + 20, 12)
                }
                bar("expected", expected, top + 20, 12)
            }
            if let actual = row.actual { bar("actual \(row.tone.rawValue)", actual, top + 34, 6) }
        }
    }

    private func bar(_ name: String, _ span: ClosedRange<Duration>, _ top: Double, _ height: Double) -> HTML {
        let (start, end) = (position(span.lowerBound), position(span.upperBound))
        return HTML(
            "rect", .class(name), share("x", start), number("y", top), share("width", max(0.3, end - start)),
            number("height", height), number("rx", 2))
    }

    /// Returns the place of a moment on the axis, in per cent.
    private func position(_ moment: Duration) -> Double { 100 * min(max(moment / axis.end, 0), 1) }

    private func number(_ name: StaticString, _ value: Double) -> Attribute {
        Attribute(name, String((value * 10).rounded() / 10))
    }

    private func share(_ name: StaticString, _ value: Double) -> Attribute {
        Attribute(name, "\((value * 10).rounded() / 10)%")
    }

    private enum Measure {
        static let (top, row) = (24.0, 54.0)
    }
}

extension RolloutChart.Row {
    /// The row in words, for users who cannot see the chart.
    fileprivate var sentence: String {
        func text(_ span: ClosedRange<Duration>?, _ verb: String) -> String? {
            span.map { "\(verb) \(HumanDuration.text($0.lowerBound)) to \(HumanDuration.text($0.upperBound))" }
        }
        let away = down.map { "down \(HumanDuration.text($0))" }
        return host + " "
            + [text(expected, "expected"), away, text(actual, "actual")].compactMap(\.self).joined(separator: ", ")
    }

    fileprivate var tone: Tone { hasFailed ? .bad : isUnderWay ? .busy : .good }

    /// Adds what the site has reported about the host.
    fileprivate mutating func take(_ entry: JSONValue, from start: Timestamp, now: Timestamp) {
        func moment(_ field: String) -> Timestamp? { entry[field]?.stringValue.flatMap(Timestamp.init(rfc3339:)) }
        guard let began = moment("beganAt") else { return }
        hasFailed = ["Failed", "Reverted"].contains(entry["phase"]?.stringValue)
        let ended = moment(hasFailed ? "since" : "endedAt")
        isUnderWay = ended == nil
        let first = max(began - start, .zero)
        actual = first...max((ended ?? now) - start, first)
    }
}

/// A time axis that starts at zero, with ticks at round times.
struct TimeAxis {
    private static let steps: [Int] = [10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200, 86_400]
    private static let maximumTicks = 8
    /// Limits the axis, since a forecast may contain any number.
    private static let longest = Duration.seconds(366 * 86_400)

    let end: Duration
    let ticks: [Duration]

    init(until last: Duration) {
        let seconds = max(10, Int(min(last, Self.longest).components.seconds) + 1)
        let step = Self.steps.first { seconds / $0 < Self.maximumTicks } ?? (seconds / Self.maximumTicks)
        end = .seconds(seconds)
        ticks = stride(from: 0, through: seconds, by: step).map { .seconds($0) }
    }
}
