import CorbelAPI
import Digests
import HTML
import Reports
import Revisions

/// The summary of an update that needs approval, or waits for a maintenance window, and the button to approve it. The
/// form identifies what was shown: if that has changed in the meantime, nothing is approved.
struct ApprovalForm {
    let update: ClusterUpdate
    /// The current preflight findings, if the user may see them.
    var preflight: Preflight?

    /// Returns a digest that identifies the plan that is shown.
    static func fingerprint(of update: ClusterUpdate) -> String { SHA256Digest.prefixed(of: update.plan.json.encoded) }

    var section: HTML {
        HTML("section", .class("card attention")) {
            HTML("h2") { title }
            HTML("p") { update.effect }
            if let window { HTML("p") { "When: \(window)." } }
            let forecast = ForecastText(update: update, after: preflight)
            if let sentence = forecast.sentence {
                HTML("p", forecast.isSafe ? nil : .class("notice attention")) { "Forecast: \(sentence)." }
            }
            for finding in findings {
                HTML("p", .class("notice attention")) { "\(finding.line). Remedy: \(finding.remedy)." }
            }
            for warning in warnings { HTML("p", .class("notice attention")) { warning } }
            HTML(
                "form", Attribute("method", "post"),
                Attribute("action", "\(ConsolePath.update(update))/approve")
            ) {
                HTML.hidden("revision", update.toRevision)
                HTML.hidden("plan", Self.fingerprint(of: update))
                if let downtime = update.missingDowntime {
                    checkbox("downtime", "I approve the downtime: \(downtime)", isRequired: true)
                }
                if window != nil {
                    checkbox(
                        "outsideWindows", "It is urgent: hosts may go down at any time, from now on",
                        isRequired: update.awaitsWindow)
                }
                HTML("button", .class("primary")) { update.awaitsWindow ? "Start now" : "Approve this change" }
            }
        }
    }

    private var title: String {
        if update.awaitsWindow { return "This change waits for a maintenance window" }
        return update.isApproved ? "The downtime requires approval" : "This change requires approval"
    }

    /// The maintenance window that the update waits for, or would wait for.
    private var window: String? {
        update.awaitsWindow ? update.condition(.approved)?.message : preflight?.window?.text
    }

    private func checkbox(_ name: String, _ text: String, isRequired: Bool) -> HTML {
        HTML("label") {
            HTML(
                "input", Attribute("type", "checkbox"), Attribute("name", name), Attribute("value", "yes"),
                isRequired ? Attribute("required") : nil)
            " \(text)"
        }
    }

    private var findings: [PreflightFinding] {
        preflight?.findings ?? ForecastRecord(of: update)?.findings ?? []
    }

    private var warnings: [String] {
        let planned = update.plan.warnings.map { $0.message }
        let irreversible = update.plan.irreversible.map { "Cannot be undone: \($0)" }
        return planned + irreversible
    }
}
