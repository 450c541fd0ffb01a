import CorbelAPI
import HTML
import WebUI

/// The fault scenarios that an update's rehearsal has tried, and their results.
struct FaultScenarioList {
    let scenarios: [ForecastRecord.FaultScenario]

    var section: HTML {
        guard !scenarios.isEmpty else { return HTML() }
        return HTML.card("If something goes wrong", subtitle: "The rehearsal has tried each of these faults.") {
            HTML.table(["If", "Result", "Details"], scenarios.map(row))
        }
    }

    private func row(_ scenario: ForecastRecord.FaultScenario) -> [HTML] {
        let remedy = scenario.unblockedBy.map { "It continues when \($0)." }
        let details = [scenario.message, remedy].compactMap { $0 }.joined(separator: ". ")
        return [HTML(text: scenario.text ?? ""), Self.result(of: scenario).badge, HTML.prose(details)]
    }

    private static func result(of scenario: ForecastRecord.FaultScenario) -> DisplayStatus {
        let down = scenario.workloadsDown
        if scenario.isAPIAvailable, let first = down.first {
            let others = down.count > 1 ? ", nor of \(down.count - 1) more" : ""
            return DisplayStatus(.danger, "No pod of \(first) is ready\(others)")
        }
        let tone: Tone = scenario.isAPIAvailable ? .attention : .danger
        let api = scenario.isAPIAvailable ? "API available" : "API unavailable"
        return switch scenario.ending {
        case .completes: DisplayStatus(.success, "Still completes")
        case .haltsSafely: DisplayStatus(tone, "Halts; \(api)")
        case .waits: DisplayStatus(tone, "Waits; \(api)")
        case .violatesAnInvariant, nil: DisplayStatus(.danger, "Unsafe")
        }
    }
}
