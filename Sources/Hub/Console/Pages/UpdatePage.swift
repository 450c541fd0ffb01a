import APIMachinery
import CorbelAPI
import Reports
import Revisions

/// One update: its changes, its expected effect and timeline, what could go wrong, and its progress.
struct UpdatePage: Page {
    let update: ClusterUpdate
    /// What would hold up the update, while it awaits approval.
    var preflight: Preflight?
    let site: SiteContact
    let now: Timestamp

    var title: String { "Change to \(update.clusterName)" }
    var section: Section? { .clusters }

    var content: HTML {
        let standing = UpdateStanding(update)
        HTML("h1") {
            "Change to "
            HTML.link(ConsolePath.cluster(update.namespace, update.clusterName), update.clusterName)
            HTML.badge(standing.tone, standing.word)
        }
        HTML("p", .class("facts")) { "\(update.fromRevision) → \(update.toRevision)" }
        if let silence = site.silence(now: now) {
            HTML("p", .class("notice silent")) { "\(silence). The information below is from its last report." }
        }
        if let halt = update.halt { HTML("p", .class("notice bad")) { halt } }
        if !update.isAborted, update.awaitsApproval || update.awaitsWindow || update.missingDowntime != nil {
            ApprovalForm(update: update, preflight: preflight).section
        }
        controls
        timeline
        WaitList(waits: waits, now: now).section
        progress
        ChangeList(plan: update.plan).section
        if !update.isFinal { MishapList(forecast: update.forecast).section }
    }

    /// The waits that the page does not already begin with: the question for an approval, and the reason of a halt.
    private var waits: [WaitReason] {
        if update.awaitsApproval { return [] }
        return UpdateWaits(update: update, site: site).all.filter { $0.message != update.halt }
    }

    /// The actions that are available now.
    private var controls: HTML {
        let actions = RolloutAction.allCases.filter { $0.isOffered(for: update) }
        guard !actions.isEmpty else { return HTML() }
        return HTML("section", .class("steering")) {
            for action in actions {
                HTML.button(action.word(for: update), "\(ConsolePath.update(update))/\(action.rawValue)")
                HTML("span") { action.meaning(for: update) }
            }
            if update.halt != nil, let remedy = update.haltRemedy {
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
            chart.drawing
            chart.legend
            if !durations.isEmpty { HTML("p", .class("facts")) { durations } }
        }
    }

    /// The forecast in a sentence, followed by the actual duration once it is known.
    private var comparison: String {
        let actual = ForecastCalibration(of: update).map { " It took \(HumanDuration.text($0.total.actual))." } ?? ""
        return (ForecastText(update: update).sentence.map { "Forecast: \($0)." } ?? "") + actual
    }

    /// The source of the durations in the forecast.
    private var durations: String {
        switch update.forecast?["durations"]?.stringValue {
        case "History": "The forecast is based on how long each step has taken on these hosts."
        case "Mixed": "The forecast is based partly on how long steps have taken on these hosts, partly on defaults."
        case "Defaults": "The forecast is based on default durations: this cluster has no history yet."
        default: ""
        }
    }

    private var progress: HTML {
        if update.awaitsApproval { return HTML() }
        let rows = update.hostEntries.map { host in
            [
                HTML(text: host.name), HTML(text: host.phase), host.since.map { HTML.ago($0, now: now) } ?? HTML(),
                HTML(text: host.message),
            ]
        }
        guard !rows.isEmpty else { return HTML() }
        return HTML("section") {
            HTML("h2") { "\(update.updatedHosts) of \(update.totalHosts) hosts are done" }
            HTML.table(["Host", "Step", "Since", "Details"], rows)
        }
    }
}
