import CorbelAPI
import HTML
import WebUI

/// The hold on updates. Every user may set it: it is for whoever runs the site, and it ends by itself.
enum HoldPage {
    private static let path = "/host/updates"
    private static let reasonLimit = 200
    private static let periods = [
        Choice("1", "1 hour"), Choice("4", "4 hours"), Choice("12", "12 hours"), Choice("24", "1 day"),
        Choice("72", "3 days"), Choice("168", "7 days"), Choice("336", "14 days"),
    ]

    static let section = LocalSection(
        title: "Updates", icon: .pause,
        routes: [LocalRoute(path: path, needsAdministrator: false, page: page, action: "Hold updates", submit: submit)])

    @HTMLBuilder static func notice(_ status: LocalStatus) -> HTML {
        if let hold = status.host.updateHold {
            HTML.notice(hold.text(on: status.host.name), .attention, title: "Updates are held")
        }
        if status.isHoldPending {
            HTML.notice("The cluster has not recorded this yet. The host keeps trying to reach Kubernetes.", .warning)
        }
    }

    private static func page(_ context: LocalContext) async throws -> LocalResponse {
        let (form, status) = (context.form, await context.host.status())
        let lift = status.host.updateHold == nil ? HTML() : form.button("Lift the hold", value: "lift")
        let effects = [
            "No update, restart or maintenance takes a host of this cluster down. One that is down already finishes.",
            "Downloads, repairs, and updates that change only applications continue.",
            "The hub shows your name, the reason and the expiry. The hold can be lifted only on this host.",
        ]
        return .page("Updates") {
            notice(status)
            form.html(submit: "Hold updates", buttons: lift) {
                HTML.consequences(effects) {
                    form.text("reason", "Reason", placeholder: "Stocktaking", isRequired: true)
                    form.select("hours", "For", periods, value: "4")
                }
            }
        }
    }

    private static func submit(_ context: LocalContext) async throws -> LocalResponse {
        let form = context.form
        if form.pressed == "lift" {
            try await context.host.perform(.hold(nil))
            return .redirect(path, notice: "The hold is lifted.")
        }
        let reason = try form.required("reason")
        let scalars = reason.unicodeScalars
        guard scalars.count <= reasonLimit, !scalars.contains(where: { $0.properties.generalCategory == .control })
        else {
            throw FormError("Write one line of at most \(reasonLimit) characters.", field: "reason")
        }
        guard let period = periods.first(where: { $0.value == form["hours"] }), let hours = Int(period.value) else {
            throw FormError("Choose one of the periods.", field: "hours")
        }
        var hold = UpdateHold()
        hold.reason = reason
        hold.user = context.account.name
        hold.since = context.now
        hold.until = context.now + .seconds(hours * 3600)
        try await context.host.perform(.hold(hold))
        return .redirect(path, notice: "The hold is set for \(period.label): \(reason)")
    }
}
