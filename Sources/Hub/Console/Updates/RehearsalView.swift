import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The result of an update's rehearsal: its verdict, its timeline, its effect on workloads, and the faults it tried.
struct RehearsalView {
    let update: ClusterUpdate
    /// The current findings, which replace those from the time of the rehearsal.
    let preflight: Preflight?
    let now: Timestamp

    var html: HTML {
        guard let sentence = ForecastText(update: update, after: preflight).sentence else { return HTML() }
        let forecast = ForecastRecord(of: update, after: preflight)
        // Once the update is approved, the rollout's chart includes the forecast.
        let chart = update.awaitsApproval ? RolloutChart(update, now: now) : nil
        let workloads = (forecast?.workloads ?? []).map { workload in workload.line { $0.text } }
        let card = HTML.card("Rehearsal", subtitle: durations, actions: verdict(forecast).badge) {
            HTML.stack {
                HTML.paragraph("Forecast: \(sentence).")
                if let bytes = forecast?.downloadBytes { HTML.paragraph(ByteCount.sentence(downloading: bytes)) }
                if let chart { HTML([chart.svg, chart.legend]) }
                if !workloads.isEmpty { HTML.disclosure("Effect on each workload") { HTML.bullets(workloads) } }
            }
        }
        return HTML([card, FaultScenarioList(scenarios: forecast?.faultScenarios ?? []).section])
    }

    private func verdict(_ forecast: ForecastRecord?) -> DisplayStatus {
        guard let forecast else {
            return update.forecast == nil ? DisplayStatus(.progress, "Pending") : DisplayStatus(.neutral, "No forecast")
        }
        if forecast.isSafe == true { return DisplayStatus(.success, "Safe") }
        return forecast.isUnsafe ? DisplayStatus(.danger, "Not safe") : DisplayStatus(.warning, "Not known to be safe")
    }

    /// The source of the durations in the forecast.
    private var durations: String {
        switch update.forecast?.durationSource {
        case .history: "Simulated with the time that each step has taken on these hosts."
        case .mixed: "Simulated with the time that steps have taken on these hosts, as far as it is known."
        case .similarClusters: "Simulated with the time that steps have taken in similar clusters."
        case .defaults: "Simulated with default durations: this cluster has no history yet."
        case nil: "The hub runs the update on a simulated copy of the cluster."
        }
    }
}
