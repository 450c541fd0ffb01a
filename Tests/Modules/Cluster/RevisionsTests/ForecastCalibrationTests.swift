import CorbelAPI
import Testing

@testable import Revisions

@Suite("Forecasts compared with actual updates")
struct ForecastCalibrationTests {
    private func update(total: Int = 120, started: Int? = 10, ended: Int? = 60) -> ClusterUpdate {
        func timestamp(_ seconds: Int) -> JSONValue {
            .string((Timestamp(seconds: 1_767_225_600) + .seconds(seconds)).rfc3339)
        }
        func span(_ typical: Int) -> JSONValue {
            ["typical": JSONValue(typical), "atLeast": JSONValue(typical - 5), "atMost": JSONValue(typical + 5)]
        }
        var update = ClusterUpdate(namespace: "default", name: "u")
        update.toRevision = "to"
        update.json["spec", "forecast"] = [
            "toRevision": "to", "safe": true, "ending": "Completes", "totalSeconds": span(120),
            "hosts": [["name": "b", "startSeconds": span(10), "endSeconds": span(60)], ["name": "gone"]],
        ]
        var host: JSONValue = ["name": "b", "phase": "Done"]
        host["startedAt"] = started.map(timestamp)
        host["completedAt"] = ended.map(timestamp)
        update.json["status"] = [
            "phase": "Completed", "startedAt": timestamp(0), "completedAt": timestamp(total),
            "hosts": [["name": "a"], host],
        ]
        return update
    }

    @Test(
        "A forecast is accurate if the actual duration is within its range, give or take a second",
        arguments: [
            (120, true), (126, true), (114, true), (127, false), (113, false),
        ])
    func comparesTotal(seconds: Int, isWithin: Bool) throws {
        let calibration = try #require(ForecastCalibration(of: update(total: seconds)))
        #expect(calibration.total.isWithin == isWithin && calibration.isWithin == isWithin)
        #expect(calibration.json["total", "actualSeconds"] == JSONValue(seconds))
        #expect(calibration.json["total", "expectedSeconds", "atMost"] == 125)
    }

    @Test("Each host is compared separately")
    func comparesHosts() throws {
        let late = try #require(ForecastCalibration(of: update(ended: 90)))
        #expect(late.hosts.map(\.name) == ["b"])
        #expect(late.hosts.first?.start?.isWithin == true && late.hosts.first?.end?.isWithin == false)
        #expect(!late.isWithin)
        let unknown = try #require(ForecastCalibration(of: update(started: nil)))
        #expect(unknown.hosts.first?.start == nil && unknown.isWithin)
    }

    @Test("There is no comparison before the update ends or without a forecast for its revision")
    func requiresCompletedForecast() {
        var open = update()
        open.phase = .progressing
        #expect(ForecastCalibration(of: open) == nil)
        var other = update()
        other.forecast?.toRevision = "another"
        #expect(ForecastCalibration(of: other) == nil)
        var refused = update()
        refused.json["spec", "forecast"] = ["toRevision": "to", "refused": ["reason": "Failed", "message": "so"]]
        #expect(ForecastCalibration(of: refused) == nil)
    }

    @Test("Fault scenarios that violate an invariant or leave the API or a workload down are dangers")
    func listsDangers() {
        var update = update()
        update.forecast?.json["faultScenarios"] = [
            ["text": "well", "ending": "Completes", "apiAvailable": false],
            ["text": "halt", "ending": "HaltsSafely", "apiAvailable": true],
            ["text": "gone", "ending": "Waits", "apiAvailable": false],
            ["text": "invariant", "ending": "ViolatesAnInvariant", "apiAvailable": true],
            ["text": "served", "ending": "Waits", "apiAvailable": true, "workloadsDown": []],
            ["text": "down", "ending": "Waits", "apiAvailable": true, "workloadsDown": ["web/web"]],
        ]
        #expect(ForecastRecord(of: update)?.dangers == ["gone", "invariant", "down"])
    }
}
