import CorbelAPI
import HTML
import Testing
import WebUI

@testable import Console

@Suite("Chart of a rollout")
struct RolloutChartTests {
    private static let now = Timestamp(seconds: 1_800_000_000)

    @Test("Actual times appear beside the expected ones, counted from the start")
    func showsActualTimes() throws {
        var update = Samples.update()
        update.json["status"] = [
            "phase": "Progressing", "startedAt": .string((Self.now - .seconds(200)).rfc3339),
            "hosts": [
                [
                    "name": "a", "phase": "Done", "startedAt": .string((Self.now - .seconds(190)).rfc3339),
                    "completedAt": .string((Self.now - .seconds(70)).rfc3339),
                ],
                ["name": "b", "phase": "Draining", "startedAt": .string((Self.now - .seconds(60)).rfc3339)],
                ["name": "c", "phase": "Pending"],
            ],
        ]
        let rows = try #require(RolloutChart(update, now: Self.now)).rows
        #expect(rows.map(\.host) == ["a", "b", "c"])
        #expect(rows.map(\.actual) == [.seconds(10) ... .seconds(130), .seconds(140) ... .seconds(200), nil])
        #expect(rows.map(\.isInProgress) == [false, true, false])
        #expect(rows.map(\.expected) == [.seconds(10) ... .seconds(140), .seconds(150) ... .seconds(290), nil])
    }

    @Test("Each step ends when the next begins, and a host's clock cannot move one out of the rollout")
    func showsSteps() throws {
        func time(_ seconds: Int) -> JSONValue { .string((Self.now + .seconds(seconds - 100)).rfc3339) }
        let phases = [("Downloading", -50), ("Writing", 20), ("Prepared", 30), ("Applying", 60), ("Rebooting", 70)]
        let transitions = JSONValue.array(phases.map { ["phase": .string($0.0), "since": time($0.1)] })
        let first: JSONValue = ["name": "a", "phase": "Applying", "startedAt": time(40), "phases": transitions]
        let second: JSONValue = ["name": "b", "phase": "Draining", "startedAt": time(90)]
        var update = Samples.update()
        update.json["status"] = ["phase": "Progressing", "startedAt": time(0), "hosts": [first, second]]
        let chart = try #require(RolloutChart(update, now: Self.now))
        let steps = chart.rows.flatMap(\.steps)
        #expect(steps.map(\.kind) == [.download, .write, .drain, .apply, .reboot, .drain])
        #expect(steps.map(\.span.lowerBound.components.seconds) == [0, 20, 40, 60, 70, 90])
        #expect(steps.map(\.span.upperBound.components.seconds) == [20, 30, 60, 70, 100, 100])
        #expect(chart.svg.markup.contains("<title>Reboot: 30s</title>"))
    }

    @Test("The bar of a host that rolled back ends when it did, so that it does not outgrow the others")
    func endsBarAtRollback() throws {
        var update = Samples.update()
        update.json["status"] = [
            "phase": "Halted", "startedAt": .string((Self.now - .seconds(9000)).rfc3339),
            "hosts": [
                [
                    "name": "a", "phase": "Reverted", "startedAt": .string((Self.now - .seconds(8990)).rfc3339),
                    "since": .string((Self.now - .seconds(8800)).rfc3339),
                ]
            ],
        ]
        let chart = try #require(RolloutChart(update, now: Self.now))
        #expect(chart.rows.map(\.actual) == [.seconds(10) ... .seconds(200), nil])
        #expect(chart.svg.markup.contains("class=\"actual danger\""))
    }

    @Test("Extreme numbers in a forecast do not break the chart")
    func toleratesExtremeForecast() throws {
        var update = Samples.update()
        let span: JSONValue = ["typical": 0, "atLeast": .integer(.min), "atMost": .integer(.max)]
        update.forecast?.json["hosts"] = [["name": "a", "startSeconds": span, "endSeconds": span, "downSeconds": span]]
        let chart = try #require(RolloutChart(update, now: Self.now))
        #expect(chart.svg.markup.contains("class=\"latest\""))
    }

    @Test("An update without a forecast and without progress has no chart")
    func omitsEmptyChart() {
        var update = Samples.update()
        update.forecast = nil
        #expect(RolloutChart(update, now: Self.now) == nil)
    }

    @Test("An axis has few ticks, at round times", arguments: [0, 9, 75, 300, 4000, 90_000, 3_000_000])
    func limitsAxisTicks(_ seconds: Int) {
        let axis = TimeAxis(until: .seconds(seconds))
        #expect((2...9).contains(axis.ticks.count))
        #expect(axis.end > .seconds(seconds) && axis.ticks.allSatisfy { $0 <= axis.end })
    }
}
