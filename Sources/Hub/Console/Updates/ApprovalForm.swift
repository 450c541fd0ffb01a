import CorbelAPI
import Digests
import HTML
import Reports
import WebUI

/// The form that approves an update, its downtime, or its start outside the maintenance windows. It identifies what
/// was shown: if that has changed in the meantime, nothing is approved.
struct ApprovalForm {
    let update: ClusterUpdate

    /// Whether there is anything to approve.
    var isNeeded: Bool {
        guard !update.isAborted else { return false }
        return update.awaitsApproval || update.awaitsWindow || update.missingDowntime != nil
            || update.awaitsRepairApproval
    }

    var title: String {
        if update.awaitsRepairApproval { return "Kubernetes is down: this change runs only as a repair" }
        if update.awaitsWindow { return "This change waits for a maintenance window" }
        return update.isApproved ? "The downtime requires approval" : "This change requires approval"
    }

    private var fingerprint: String { SHA256Digest.prefixed(of: update.plan.json.encoded) }

    /// - Parameter hasWindow: Whether the update waits, or would wait, for a maintenance window.
    func render(_ submitted: FormState, hasWindow: Bool) -> HTML {
        var form = submitted
        // What was ticked for another plan does not count for this one.
        if form["plan"] != fingerprint { form.fields = nil }
        let urgency = "It is urgent: hosts may go down at any time, from now on"
        let repair = "Repair: the hub updates the control-plane hosts now, one at a time and without a drain"
        return form.render(submit: update.awaitsWindow ? "Start now" : "Approve this change") {
            // If these change while the user reads the plan, the script stops the live updates and disables the form.
            HTML.hidden("revision", update.toRevision)
            HTML.hidden("plan", fingerprint)
            if let downtime = update.missingDowntime {
                form.checkbox("downtime", "I approve the downtime: \(downtime)", isRequired: true)
            }
            if update.awaitsRehearsal {
                let text = "Do not wait for the rehearsal, which is under way: approve without a forecast"
                form.checkbox("skipRehearsal", text, isRequired: true)
            }
            if update.awaitsRepairApproval { form.checkbox("repair", repair, isRequired: update.isApproved) }
            if hasWindow { form.checkbox("outsideWindows", urgency, isRequired: update.awaitsWindow) }
        }
    }

    /// Returns the merge patch that the posted form asks for; `nil` if all of it is approved already.
    ///
    /// - Throws: `UserFacingError` if the form was for another plan, or does not approve the downtime.
    func patch(_ form: FormState, by user: String, now: Timestamp) throws -> JSONValue? {
        guard form["revision"] == update.toRevision, form["plan"] == fingerprint else {
            throw UserFacingError("the change is no longer the one that was shown", hint: "review it again")
        }
        guard update.missingDowntime == nil || form["downtime"] == "yes" else {
            throw UserFacingError("the change causes downtime, which must be approved too")
        }
        var approval = Approval(
            by: user, time: now, allowsDowntime: form["downtime"] == "yes",
            ignoresWindows: form["outsideWindows"] == "yes", isRepair: form["repair"] == "yes")
        approval.skipsRehearsal = form["skipRehearsal"] == "yes"
        return try approval.patch(update)
    }
}
