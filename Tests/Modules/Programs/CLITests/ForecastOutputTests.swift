import CorbelAPI
import Planning
import Testing

@testable import CLI

@Suite("Display of an update's forecast")
struct ForecastOutputTests {
    private func update() -> ClusterUpdate {
        var update = Samples.update()
        update.json["spec", "forecast"] = [
            "toRevision": .string(update.toRevision), "safe": true, "ending": "Completes",
            "totalSeconds": ["typical": 149, "atLeast": 129, "atMost": 174],
            "hosts": [
                [
                    "name": "host-1", "startSeconds": ["typical": 5, "atLeast": 5, "atMost": 6],
                    "endSeconds": ["typical": 45, "atLeast": 45, "atMost": 60],
                ]
            ],
            "faultScenarios": [
                ["text": "host-2 does not come back", "ending": "HaltsSafely", "apiAvailable": true]
            ],
        ]
        return update
    }

    private func preview(_ update: ClusterUpdate) -> ApprovalPreview {
        ApprovalPreview(update: update, findings: UpdateFindings(of: update, after: nil))
    }

    @Test("The forecast is part of the report and of the preview of an approval")
    func showsForecastInReportAndPreview() {
        let report = RolloutReport(update: update(), now: Timestamp(seconds: 0))
        #expect(report.text.contains("\nForecast: 2m29s (2m9s to 2m54s), safe\n"))
        #expect(report.json["forecast", "safe"] == true && report.json["calibration"] == nil)
        #expect(preview(update()).lines.contains("  forecast: 2m29s (2m9s to 2m54s), safe"))
        var blocked = update()
        blocked.forecast?.json["findings"] = [["severity": "Blocks", "message": "it is paused", "remedy": "resume it"]]
        let lines = preview(blocked).lines
        #expect(lines.contains { $0.contains("not safe; 1 finding") })
        #expect(lines.suffix(2) == ["  blocks: it is paused", "    resume it"])
    }

    @Test("After the update, the report compares the forecast with what happened")
    func comparesForecastWithActualTimes() {
        var ended = update()
        ended.json["status"] = [
            "phase": "Completed", "startedAt": "2026-01-01T00:00:00Z", "completedAt": "2026-01-01T00:05:00Z",
            "hosts": [
                [
                    "name": "host-1", "phase": "Done", "startedAt": "2026-01-01T00:00:05Z",
                    "completedAt": "2026-01-01T00:00:50Z",
                ]
            ],
        ]
        let report = RolloutReport(update: ended, now: Timestamp(seconds: 0))
        #expect(report.json["calibration", "within"] == false)
        #expect(report.json["calibration", "total", "actualSeconds"] == 300)
        let lines = report.text.split(separator: "\n").map { $0.split(separator: " ").joined(separator: " ") }
        #expect(lines.contains("host-1 5s (5s to 6s): 5s 45s (45s to 1m): 50s yes"), "\(report.text)")
        #expect(lines.contains("total 2m29s (2m9s to 2m54s): 5m no"), "\(report.text)")
    }
}
