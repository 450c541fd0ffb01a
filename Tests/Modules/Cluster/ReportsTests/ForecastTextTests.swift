import CorbelAPI
import Reports
import Testing

@Suite("Forecasts in words")
struct ForecastTextTests {
    private func update(_ change: (inout JSONValue) -> Void = { _ in }) -> ClusterUpdate {
        var update = Samples.update()
        var forecast: JSONValue = [
            "toRevision": .string(update.toRevision), "safe": true, "ending": "Completes",
            "totalSeconds": ["typical": 149, "atLeast": 129, "atMost": 174],
            "faultScenarios": [["text": "host-2 does not come back", "ending": "HaltsSafely", "apiAvailable": true]],
        ]
        change(&forecast)
        update.json["spec", "forecast"] = forecast
        return update
    }

    private static let short: JSONValue = ["typical": 40, "atLeast": 40, "atMost": 40]
    private static let available: JSONValue = [
        "namespace": "till", "name": "till", "pods": 2, "stayReady": 1, "mustStay": 1, "shortSeconds": short,
    ]

    private static func web(pods: Int) -> JSONValue {
        [
            "namespace": "web", "name": "web", "pods": JSONValue(pods), "stayReady": 0, "shortSeconds": short,
        ]
    }

    private static let verdicts: [(String, @Sendable (inout JSONValue) -> Void)] = [
        ("safe", { _ in }),
        (
            "safe; till/till: 1 of 2 pods stay ready, fewer than all for 40s",
            { $0["workloads"] = [["namespace": "a", "name": "a", "pods": 1, "stayReady": 1], available] }
        ),
        (
            "not safe; web/web: no pod stays ready, fewer than all for 40s",
            { $0["workloads"] = [available, web(pods: 2)] }
        ),
        ("safe; web/web: not ready for 40s", { $0["workloads"] = [available, web(pods: 1)] }),
        (
            "not safe; web/web: no pod stays ready, and none is ready at the end",
            {
                var down = web(pods: 1)
                down["down"] = true
                $0["workloads"] = [available, down]
            }
        ),
        (
            "not safe; till/till: 1 of 2 pods stay ready, but its budget requires 2",
            { $0["workloads"] = [["namespace": "till", "name": "till", "pods": 2, "stayReady": 1, "mustStay": 2]] }
        ),
        (
            "not safe if host-1 does not come back",
            {
                $0["faultScenarios"] = [
                    ["text": "host-1 does not come back", "ending": "Waits", "apiAvailable": false]
                ]
            }
        ),
        ("not known to be safe: how it ends", { $0["notRehearsed"] = ["how it ends"] }),
        (
            "not safe; 2 findings not included in the forecast, 1 of them blocking",
            { $0["findings"] = [["severity": "Blocks", "message": "a"], ["severity": "Risks", "message": "b"]] }
        ),
        (
            "not safe: it does not complete (HaltsSafely): a drain takes too long",
            { ($0["ending"], $0["message"]) = ("HaltsSafely", "a drain takes too long") }
        ),
    ]

    @Test("The text says whether the update is safe, and which workload is most affected", arguments: verdicts.indices)
    func statesWhetherUpdateIsSafe(index: Int) {
        let (words, change) = Self.verdicts[index]
        let text = ForecastText(update: update(change))
        #expect(text.sentence == "2m29s (2m9s to 2m54s), " + words)
    }

    @Test("The remaining time counts from the host that finished last")
    func estimatesRemainder() {
        let start = Timestamp(seconds: 1_767_225_600)
        var running = update { $0["hosts"] = [["name": "a", "endSeconds": Self.short]] }
        func remainder(after seconds: Int) -> String? {
            ForecastText(update: running).remainder(at: start + .seconds(seconds))
        }
        running.json["status"] = ["phase": "Progressing", "startedAt": .string(start.rfc3339)]
        #expect(remainder(after: 20) == "about 2m9s left")
        #expect(remainder(after: 200) == "taking longer than forecast")
        running.json["status", "hosts"] = [["name": "a", "completedAt": .string((start + .seconds(191)).rfc3339)]]
        #expect(remainder(after: 200) == "about 1m40s left")
        running.phase = .paused
        #expect(remainder(after: 200) == nil)
    }

    @Test("An update without a forecast says why, or nothing once it has finished")
    func explainsMissingForecast() {
        var refused = Samples.update()
        refused.json["spec", "forecast"] = [
            "toRevision": .string(refused.toRevision), "refused": ["reason": "A", "message": "so"],
        ]
        #expect(ForecastText(update: refused).sentence == "none: so")
        #expect(ForecastText(update: Samples.update()).sentence == "not rehearsed yet")
        var old = Samples.update()
        old.phase = .completed
        #expect(ForecastText(update: old).sentence == nil)
    }

    @Test("The explanation of an update that awaits approval includes the forecast")
    func appearsInExplanation() {
        let explanation = Explanation(update(), site: .reachable, now: Timestamp(seconds: 0))
        #expect(explanation.findings == ["forecast: 2m29s (2m9s to 2m54s), safe"])
    }
}
