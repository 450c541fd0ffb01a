import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// A timeline with a lane for each host: a bar for each step that it has taken, above the time that was forecast.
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
        var steps: [RolloutStep] = []
        /// The host's phase; empty until the site reports one.
        var phase = ""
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
        // A host that was only prepared, or whose update was aborted, reports no end.
        let now = update.isFinal ? update.latestReportTime ?? now : now
        let reported = Dictionary(update.hostStatuses.map { ($0.name, $0) }) { first, _ in first }
        let records = update.forecast?.hosts ?? []
        let expected = (forecast?.hosts ?? []).prefix(Self.limit)
        // A rehearsal that halts has no time for the hosts that would come last.
        let names = (expected.filter { $0.start != nil } + expected.filter { $0.start == nil }).map(\.name)
        let others = update.orderedHostStatuses.map(\.name).filter { !names.contains($0) }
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
        if rows.allSatisfy({ $0.expected == nil && $0.actual == nil && $0.steps.isEmpty }) { return nil }
    }

    /// What the colours mean.
    var legend: HTML {
        let taken = Set(rows.flatMap(\.steps).map(\.kind))
        var keys = RolloutStep.Kind.allCases.filter(taken.contains).map { (style: $0.style, text: $0.rawValue) }
        if rows.contains(where: { $0.actual != nil }) { keys.append(("actual", "Disrupted")) }
        if rows.contains(where: { $0.expected != nil }) {
            keys += [("expected", "Expected disruption"), ("latest", "Latest end in any rehearsal")]
        }
        return HTML("ul", .class("rollout-legend")) { for key in keys { HTML("li", .class(key.style)) { key.text } } }
    }

    /// The chart at the full width of the page: positions are percentages, and text keeps its size.
    var svg: HTML {
        let (axis, lane) = (axis, hasStarted ? Layout.lane : Layout.forecastLane)
        let height = Layout.top + lane * Double(rows.count)
        let chart = HTML("svg", Attribute("role", "img"), Attribute("width", "100%"), number("height", height)) {
            HTML("title") { rows.map(\.altText).joined(separator: "; ") }
            for offset in axis.ticks { tick(offset, height, axis) }
            for (index, row) in rows.enumerated() { group(of: row, at: Layout.top + lane * Double(index), axis) }
        }
        return HTML("div", .class("rollout")) { chart }
    }

    private var axis: TimeAxis {
        let ends = rows.flatMap { [$0.latest, $0.actual?.upperBound, $0.steps.last?.span.upperBound] }
        return TimeAxis(until: ends.compactMap(\.self).max() ?? .zero)
    }

    private var hasStarted: Bool { rows.contains { $0.actual != nil || !$0.steps.isEmpty } }

    private func tick(_ offset: Duration, _ height: Double, _ axis: TimeAxis) -> HTML {
        let x = axis.position(of: offset)
        return HTML([
            HTML(
                "line", .class("tick"), percentage("x1", x), percentage("x2", x), number("y1", 20), number("y2", height)
            ),
            HTML("text", .class("tick"), percentage("x", x), number("y", 12)) { offset.goNotation },
        ])
    }

    private func group(of row: Row, at top: Double, _ axis: TimeAxis) -> HTML {
        let notes = [row.phase, row.downtime.map { "expected to be down \($0.goNotation)" } ?? ""]
        let label = HTML("text", number("x", 0), number("y", top + 14)) {
            row.host
            HTML("tspan", .class("note"), number("dx", 8)) { notes.filter { !$0.isEmpty }.joined(separator: " · ") }
        }
        var parts = [label] + row.steps.map { bar(of: $0, at: top + 20, axis) }
        if let actual = row.actual { parts.append(bar("actual \(row.tone.rawValue)", actual, top + 42, 3, axis)) }
        if let expected = row.expected {
            let (y, height) = hasStarted ? (top + 48, 6.0) : (top + 20, 16.0)
            let latest = expected.lowerBound...max(row.latest ?? .zero, expected.upperBound)
            parts += [bar("latest", latest, y, height, axis), bar("expected", expected, y, height, axis)]
        }
        return HTML("g") { HTML(parts) }
    }

    private func bar(of step: RolloutStep, at top: Double, _ axis: TimeAxis) -> HTML {
        let (start, end) = (axis.position(of: step.span.lowerBound), axis.position(of: step.span.upperBound))
        let (name, duration) = (step.kind.rawValue, (step.span.upperBound - step.span.lowerBound).goNotation)
        return HTML("g") {
            HTML("title") { "\(name): \(duration)" }
            bar("step \(step.kind.style)", step.span, top, 20, axis)
            if end - start >= Layout.letterWidth * Double(name.count) {
                HTML("text", .class("step-name"), percentage("x", (start + end) / 2), number("y", top + 14)) { name }
            }
        }
    }

    private func bar(
        _ name: String, _ span: ClosedRange<Duration>, _ top: Double, _ height: Double, _ axis: TimeAxis
    ) -> HTML {
        let (start, end) = (axis.position(of: span.lowerBound), axis.position(of: span.upperBound))
        return HTML(
            "rect", .class(name), percentage("x", start), number("y", top), percentage("width", max(0.3, end - start)),
            number("height", height), number("rx", 2))
    }

    private func number(_ name: StaticString, _ value: Double) -> Attribute {
        Attribute(name, String((value * 10).rounded() / 10))
    }

    private func percentage(_ name: StaticString, _ value: Double) -> Attribute {
        Attribute(name, "\((value * 10).rounded() / 10)%")
    }

    private enum Layout {
        static let (top, lane, forecastLane) = (24.0, 64.0, 46.0)
        /// The share of the width, in per cent, that each letter of a step's name needs in its bar.
        static let letterWidth = 1.1
    }
}

extension RolloutChart.Row {
    /// The row in words, for users who cannot see the chart.
    fileprivate var altText: String {
        func text(_ span: ClosedRange<Duration>?, _ verb: String) -> String? {
            span.map { "\(verb) \($0.lowerBound.goNotation) to \($0.upperBound.goNotation)" }
        }
        let outage = downtime.map { "down \($0.goNotation)" }
        let parts: [String?] = [text(expected, "expected"), outage, text(actual, "actual")]
        let taken: [String?] = steps.map { text($0.span, $0.kind.rawValue) }
        return "\(host) " + (parts + taken).compactMap(\.self).joined(separator: ", ")
    }

    fileprivate var tone: Tone { hasFailed ? .danger : isInProgress ? .progress : .success }

    /// Adds what the site has reported about the host.
    fileprivate mutating func record(_ status: HostRolloutStatus, from start: Timestamp, now: Timestamp) {
        phase = status.phaseName
        hasFailed = status.phase == .failed || status.phase == .reverted
        let ended = hasFailed ? status.since : status.completedAt
        steps = RolloutStep.all(of: status, from: start, to: ended ?? now)
        guard let started = status.startedAt else { return }
        isInProgress = ended == nil
        let first = max(started - start, .zero)
        actual = first...max((ended ?? now) - start, first)
    }
}

extension RolloutStep.Kind {
    /// The CSS class.
    fileprivate var style: String { "step-\(rawValue.lowercased())" }
}
