import CorbelAPI
import HTML
import Reports
import Revisions

/// One update: its changes, its expected effect and timeline, what could go wrong, and its progress.
struct UpdatePage: Page {
    let update: ClusterUpdate
    /// What would delay the update, while it awaits approval.
    var preflight: Preflight?
    let site: SiteConnectivity
    let now: Timestamp

    var title: String { "Change to \(update.clusterName)" }
    var section: Section? { .clusters }

    var content: HTML {
        HTML("h1") {
            "Change to "
            HTML.link(ConsolePath.cluster(update.namespace, update.clusterName), update.clusterName)
            DisplayStatus(update).badge
        }
        HTML("p", .class("meta")) { "\(update.fromRevision) → \(update.toRevision)" }
        if let notice = site.notice(now: now) { HTML("p", .class("notice neutral")) { notice } }
        if let halt = update.haltReason { HTML("p", .class("notice danger")) { halt } }
        if !update.isAborted, update.awaitsApproval || update.awaitsWindow || update.missingDowntime != nil {
            ApprovalForm(update: update, preflight: preflight).section
        }
        controls
        timeline
        WaitList(waits: waits, now: now).section
        progress
        ChangeList(plan: update.plan).section
        if !update.isFinal { FaultScenarioList(scenarios: update.forecast?.faultScenarios ?? []).section }
    }

    /// The waits, except for a pending approval and a halt, which the top of the page shows.
    private var waits: [RecordedWait] {
        if update.awaitsApproval { return [] }
        return UpdateWaits(update: update, site: site).all.filter { $0.message != update.haltReason }
    }

    /// The actions that are available now.
    private var controls: HTML {
        let actions = RolloutAction.allCases.filter { $0.isAvailable(for: update) }
        guard !actions.isEmpty else { return HTML() }
        return HTML("section", .class("actions")) {
            for action in actions {
                HTML.button(action.label(for: update), "\(ConsolePath.update(update))/\(action.rawValue)")
                HTML("span") { action.explanation(for: update) }
            }
            if update.haltReason != nil, let remedy = update.haltRemedy {
                HTML("p") {
                    "The halt ends when "
                    HTML.prose(remedy)
                    "."
                }
            }
        }
    }

    private var timeline: HTML {
        guard let chart = RolloutChart(update, now: now) else { return HTML() }
        return HTML("section") {
            HTML("h2") { update.awaitsApproval ? "What will happen, and when" : "Forecast and progress" }
            if !update.awaitsApproval { HTML("p") { comparison } }
            chart.svg
            chart.legend
            if !durations.isEmpty { HTML("p", .class("meta")) { durations } }
        }
    }

    /// The forecast in a sentence, followed by the actual duration once it is known.
    private var comparison: String {
        let actual = ForecastCalibration(of: update).map { " It took \($0.total.actual.goNotation)." } ?? ""
        return (ForecastText(update: update).sentence.map { "Forecast: \($0)." } ?? "") + actual
    }

    /// The source of the durations in the forecast.
    private var durations: String {
        switch update.forecast?.durationSource {
        case .history: "The forecast is based on how long each step has taken on these hosts."
        case .mixed: "The forecast is based partly on how long steps have taken on these hosts, partly on defaults."
        case .defaults: "The forecast is based on default durations: this cluster has no history yet."
        case nil: ""
        }
    }

    private var progress: HTML {
        if update.awaitsApproval { return HTML() }
        let rows = update.orderedHostStatuses.map { host in
            [
                HTML(text: host.name), HTML(text: host.phaseName), host.since.map { HTML.ago($0, now: now) } ?? HTML(),
                HTML(text: host.message),
            ]
        }
        guard !rows.isEmpty else { return HTML() }
        return HTML("section") {
            HTML("h2") { update.completion }
            HTML.table(["Host", "Step", "Since", "Details"], rows)
        }
    }
}
