import CorbelAPI
import HTML
import WebUI

/// The graphs of CPU, memory and disk, with one line for each host. `charts.js` draws them.
struct UsageCharts {
    let histories: [UsageHistory]
    let days: Int
    let now: Timestamp

    /// The time for which a point stands. It has the highest value in that time, so that no peak is lost.
    private var step: Duration { UsageSeries.step * days }
    private var start: Timestamp { UsageSeries.period(of: now) + UsageSeries.step - step * pointCount }
    /// Enough for the whole period, or fewer for hosts that are younger.
    private let pointCount: Int

    init(histories: [UsageHistory], days: Int, now: Timestamp) {
        (self.histories, self.days, self.now) = (histories, days, now)
        let age = now - (histories.compactMap { $0.series.start }.min() ?? now)
        pointCount = min(max(Int(age / (UsageSeries.step * days)) + 1, 12), 144)
    }

    var card: HTML {
        let series = histories.map { (name: $0.name, periods: $0.series.periods.filter { $0.start >= start }) }
        guard let latest = series.compactMap(\.periods.last?.start).max() else {
            return .card("Usage") { HTML.paragraph("No host has reported its usage for this period.") }
        }
        let resources: [(String, (ResourceUsage) -> Int?)] = [
            ("CPU", { $0.cpu }), ("Memory", { $0.memory }), ("Disk", { $0.disk }),
        ]
        let note = "Hosts report hourly, and after an event. The latest values are from \(latest.dateAndTime)."
        return .card("Usage", subtitle: note) {
            HTML("div", .class("usage-charts")) {
                for (title, value) in resources { figure(title, series.map { ($0.name, points($0.periods, value)) }) }
            }
        }
    }

    private func points(
        _ periods: [(start: Timestamp, usage: ResourceUsage)], _ value: (ResourceUsage) -> Int?
    ) -> [Int?] {
        var points = [Int?](repeating: nil, count: pointCount)
        for period in periods {
            let index = Int((period.start - start) / step)
            if let value = value(period.usage), index < pointCount { points[index] = max(points[index] ?? 0, value) }
        }
        return points
    }

    private func figure(_ title: String, _ lines: [(name: String, points: [Int?])]) -> HTML {
        let series = lines.map { line -> JSONValue in
            ["name": .string(line.name), "values": .array(line.points.map { $0.map { JSONValue($0) } ?? .null })]
        }
        let data: JSONValue = [
            "start": .integer(start.microseconds / 1_000_000), "step": .integer(step.components.seconds),
            "series": .array(series),
        ]
        let peaks = lines.compactMap { line in line.points.compactMap(\.self).max().map { (name: line.name, value: $0) }
        }
        let summary = peaks.max { $0.value < $1.value }.map { "At most \($0.value) %, on \($0.name)" } ?? "Not known"
        return HTML("figure", Attribute("data-chart", data.encodedText)) {
            HTML("figcaption") { HTML([HTML("strong") { title }, .detail(summary)]) }
            HTML("div", Attribute("data-keep")) {
                HTML("canvas", Attribute("role", "img"), Attribute("aria-label", "\(title): \(summary)"))
            }
        }
    }
}
