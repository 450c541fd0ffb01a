import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The progress of an approved update: a lane for each host, what it waits for, and what the hosts report.
struct RolloutView {
    let update: ClusterUpdate
    var cluster: EdgeCluster?
    let waits: [RecordedWait]
    let now: Timestamp

    var html: HTML {
        guard !update.awaitsApproval else { return HTML() }
        let card = HTML.card("Rollout", subtitle: approval) {
            HTML.stack {
                if update.totalHosts > 0 {
                    HTML.progress("Progress", done: update.updatedHosts, of: update.totalHosts, text: update.completion)
                }
                if !layers.isEmpty { HTML.paragraph(layers) }
                if update.totalHosts > 0, let chart = RolloutChart(update, now: now) {
                    HTML([chart.svg, chart.legend])
                }
                HTML(update.orderChanges.map { HTML.notice($0, .warning, title: "Not in the planned order") })
                if !timing.isEmpty { HTML.paragraph(timing) }
            }
        }
        let findings = update.isFinal ? [] : cluster?.lastKnownHealth?.findings ?? []
        let waiting = WaitList(waits: waits, explainedBy: update.layerRollout == nil ? [] : findings, now: now).section
        return HTML([waiting, update.isApproved ? card : HTML(), workloads, update.totalHosts > 0 ? hosts : HTML()])
    }

    /// The workloads of the changed layers, while the update is the one that decides their state.
    private var workloads: HTML {
        let names = Set(update.plan.layers.map { $0.name })
        guard let cluster, update.layerRollout != nil, !update.isFinal || update.toRevision == cluster.currentRevision,
            let layers = cluster.layers?.filter({ names.contains($0.name) && !$0.workloads.isEmpty }), !layers.isEmpty
        else { return HTML() }
        return HTML.card("Workloads") { Causes.table(ofWorkloadsIn: layers, of: cluster) }
    }

    /// What happens to the workloads. The waits above the card name the objects that are not ready.
    private var layers: String {
        guard let rollout = update.layerRollout, !update.isFinal, update.phase != .halted else { return "" }
        let names = update.plan.layers.map { "`\($0.name)`" }.joined(separator: ", ")
        if names.isEmpty || rollout.isReverted { return "" }
        return rollout.readySince == nil
            ? "The site applies these layers, and waits for their workloads: \(names)."
            : "The workloads of these layers are ready, and the site checks that they stay ready: \(names)."
    }

    private var approval: String {
        guard let approver = update.approval.approver else { return "" }
        let time = update.approval.time.map { " on \($0.dateAndTime)" } ?? ""
        return "Approved by \(TenantName.shortName(ofUser: approver))\(time)"
    }

    /// The expected duration, followed by the remaining time or the actual duration.
    private var timing: String {
        let expected = ForecastRecord(of: update)?.total.map { "The forecast is \($0.text)." }
        let actual = ForecastCalibration(of: update).map { "It took \($0.total.actual.goNotation)." }
        let remainder = ForecastText(update: update).remainder(at: now).map { "Now: \($0)." }
        return [expected, remainder, actual].compactMap(\.self).joined(separator: " ")
    }

    private var hosts: HTML {
        let rows = update.orderedHostStatuses.map { host -> [HTML] in
            [
                HTML.link(ConsolePath.host(update.namespace, host.name), host.name),
                HTML.badge(host.phaseName, Self.tone(of: host.phase)), HTML.value(host.taskPhase?.rawValue),
                HTML.ago(host.since, now: now), host.message.isEmpty ? HTML.dash : HTML.prose(host.message),
            ]
        }
        guard !rows.isEmpty else { return HTML() }
        return HTML.card("Progress of each host") { HTML.table(["Host", "Phase", "Step", "Since", "Details"], rows) }
    }

    private static func tone(of phase: HostRolloutStatus.Phase?) -> Tone {
        switch phase {
        case .done: .success
        case .failed, .reverted: .danger
        case .pending, .prepared, nil: .neutral
        case .preparing, .draining, .drained, .applying, .settling: .progress
        }
    }
}
