import CorbelAPI
import HTML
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
        /// How long the host is unavailable.
        var downtime: Duration?
        var actual: ClosedRange<Duration>?
        var isInProgress = false
        /// Whether the host could not be updated.
        var hasFailed = false
    }

    /// The maximum number of rows that still make a readable chart.
    private static let limit = 200

    let rows: [Row]

    /// Returns `nil` if there is neither a forecast nor a host whose update has started.
    init?(_ update: ClusterUpdate, now: Timestamp) {
        let forecast = ForecastRecord(of: update)
        let start = update.startedAt
        let reported = Dictionary(update.hostStatuses.map { ($0.name, $0) }) { first, _ in first }
        let records = update.forecast?.hosts ?? []
        let expected = (forecast?.hosts ?? []).prefix(Self.limit)
        let names = expected.map(\.name)
        let others = reported.keys.filter { !names.contains($0) }.sorted()
        rows = (names + others).prefix(Self.limit).map { name in
            var row = Row(host: name)
            if let host = expected.first(where: { $0.name == name }), let expectedStart = host.start,
                let end = host.end, expectedStart.typical <= end.typical
            {
                row.expected = expectedStart.typical...end.typical
                row.latest = end.atMost
            }
            row.downtime = records.first { $0.name == name }?.downtime?.typical
            if let start, let status = reported[name] { row.record(status, from: start, now: now) }
            return row
        }
        if rows.allSatisfy({ $0.expected == nil && $0.actual == nil }) { return nil }
    }

    /// What the colours mean.
    var legend: HTML {
        HTML("p", .class("legend")) {
            HTML("span", .class("expected")) { "expected" }
            HTML("span", .class("latest")) { "latest end in any rehearsal" }
            if rows.contains(where: { $0.actual != nil }) { HTML("span", .class("actual")) { "what happened" } }
        }
    }

    /// The chart at the full width of the page: positions are percentages, and text keeps its size.
    var svg: HTML {
        let height = Layout.top + Layout.row * Double(rows.count)
        let chart = HTML("svg", Attribute("role", "img"), Attribute("width", "100%"), number("height", height)) {
            HTML("title") { rows.map(\.altText).joined(separator: "; ") }
            for offset in axis.ticks { tick(offset, height) }
            for (index, row) in rows.enumerated() { group(of: row, at: Layout.top + Layout.row * Double(index)) }
        }
        return HTML("div", .class("rollout")) { chart }
    }

    private var axis: TimeAxis {
        TimeAxis(until: rows.flatMap { [$0.latest, $0.actual?.upperBound].compactMap(\.self) }.max() ?? .zero)
    }

    private func tick(_ offset: Duration, _ height: Double) -> HTML {
        let x = position(offset)
        return HTML([
            HTML(
                "line", .class("tick"), percentage("x1", x), percentage("x2", x), number("y1", 20), number("y2", height)
            ),
            HTML("text", .class("tick"), percentage("x", x), number("y", 12)) { offset.goNotation },
        ])
    }

    private func group(of row: Row, at top: Double) -> HTML {
        HTML("g") {
            HTML("text", number("x", 0), number("y", top + 14)) {
                row.host
                if let down = row.downtime {
                    HTML("tspan", .class("note"), number("dx", 8)) { "down \(down.goNotation)" }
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
            "rect", .class(name), percentage("x", start), number("y", top), percentage("width", max(0.3, end - start)),
            number("height", height), number("rx", 2))
    }

    /// Returns the position of an offset on the axis, in per cent.
    private func position(_ offset: Duration) -> Double { 100 * min(max(offset / axis.end, 0), 1) }

    private func number(_ name: StaticString, _ value: Double) -> Attribute {
        Attribute(name, String((value * 10).rounded() / 10))
    }

    private func percentage(_ name: StaticString, _ value: Double) -> Attribute {
        Attribute(name, "\((value * 10).rounded() / 10)%")
    }

    private enum Layout {
        static let (top, row) = (24.0, 54.0)
    }
}

extension RolloutChart.Row {
    /// The row in words, for users who cannot see the chart.
    fileprivate var altText: String {
        func text(_ span: ClosedRange<Duration>?, _ verb: String) -> String? {
            span.map { "\(verb) \($0.lowerBound.goNotation) to \($0.upperBound.goNotation)" }
        }
        let outage = downtime.map { "down \($0.goNotation)" }
        return host + " "
            + [text(expected, "expected"), outage, text(actual, "actual")].compactMap(\.self).joined(separator: ", ")
    }

    fileprivate var tone: Tone { hasFailed ? .danger : isInProgress ? .progress : .success }

    /// Adds what the site has reported about the host.
    fileprivate mutating func record(_ status: HostRolloutStatus, from start: Timestamp, now: Timestamp) {
        guard let started = status.startedAt else { return }
        hasFailed = status.phase == .failed || status.phase == .reverted
        let ended = hasFailed ? status.since : status.completedAt
        isInProgress = ended == nil
        let first = max(started - start, .zero)
        actual = first...max((ended ?? now) - start, first)
    }
}
