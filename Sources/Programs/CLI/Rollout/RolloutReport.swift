import APIMachinery
import ClusterControllers
import CorbelAPI
import Reports
import Revisions

/// The state of an update, for display and as JSON.
struct RolloutReport: Sendable {
    let update: ClusterUpdate
    let now: Timestamp

    /// `{update, cluster, fromRevision, toRevision, phase, impact, approved, attempt, updatedHosts, totalHosts,
    /// hosts: [{name, phase, since?, ageSeconds?, message?}], waits: […], orderChanges: […], failedPod?,
    /// forecast?, calibration?}`. The forecast is the one stored in the update.
    var json: JSONValue {
        var json: JSONValue = [
            "update": .string(update.name), "cluster": .string(update.clusterName),
            "fromRevision": .string(update.fromRevision), "toRevision": .string(update.toRevision),
            "phase": .string(update.phase.rawValue), "impact": .string(update.plan.impact.rawValue),
            "approved": .bool(update.isApproved), "attempt": JSONValue(update.attempt),
            "updatedHosts": JSONValue(update.updatedHosts), "totalHosts": JSONValue(update.totalHosts),
            "hosts": .array(update.orderedHostStatuses.map(json)),
            "waits": .array(UpdateWaits(update: update).all.map { $0.json(now: now) }),
        ]
        json["orderChanges"] = JSONValue(update.orderChanges)
        json["failedPod"] = update.layerRollout?.failedPod?.json
        json["forecast"] = update.forecast?.json
        json["calibration"] = ForecastCalibration(of: update)?.json
        return json
    }

    private func json(_ host: HostRolloutStatus) -> JSONValue {
        var json: JSONValue = ["name": .string(host.name), "phase": .string(host.phaseName)]
        json["since"] = host.since.map { .string($0.rfc3339) }
        json["ageSeconds"] = host.since.map { .integer(max(0, (now - $0).components.seconds)) }
        if !host.message.isEmpty { json["message"] = .string(host.message) }
        return json
    }

    var text: String {
        let remainder = ForecastText(update: update).remainder(at: now).map { ", \($0)" } ?? ""
        let header = """
            Update \(update.name) of \(update.clusterName): \(update.phaseText)\(remainder)
            \(update.citation)
            \(update.fromRevision) -> \(update.toRevision), impact \(update.plan.impact.rawValue)

            """
        let forecast = ForecastText(update: update).sentence.map { "Forecast: \($0)\n" } ?? ""
        return header + forecast + hostTable + Self.section("Not in the planned order", update.orderChanges) + waits
            + Self.section(update.failedLogTitle, update.layerRollout?.failedPod?.log ?? [])
            + CalibrationTable(update: update).text
    }

    private static func section(_ title: String, _ lines: [String]) -> String {
        lines.isEmpty ? "" : "\n\(title):\n" + lines.map { "  \($0)\n" }.joined()
    }

    private var hostTable: String {
        let entries = update.orderedHostStatuses
        let rows =
            entries.isEmpty
            ? update.plan.hosts.map { [$0.name, "Planned", "", $0.impact.rawValue] }
            : entries.map {
                [$0.name, $0.phaseName, $0.since.map { HumanDuration.text(max(now - $0, .zero)) } ?? "", $0.message]
            }
        return rows.isEmpty ? "" : "\n" + TextTable(["Host", "Phase", "For", "Message"], rows).text
    }

    private var waits: String {
        Self.section("Waiting because", UpdateWaits(update: update).all.flatMap { $0.lines(now: now) })
    }
}
