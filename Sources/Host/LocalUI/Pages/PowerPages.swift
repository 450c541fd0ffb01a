import CorbelAPI
import HTML
import WebUI

/// The reboot and the shutdown of the host, and the shutdown of its site.
enum PowerPages {
    static let routes = [
        route("/host/reboot", "Reboot", staysOff: false), route("/host/power-off", "Shut down", staysOff: true),
        LocalRoute(path: "/host/shutdown", page: sitePage, action: "Shut down the site", submit: shutDownSite),
    ]

    private static func route(_ path: String, _ verb: String, staysOff: Bool) -> LocalRoute {
        LocalRoute(
            path: path, page: { try await hostPage(verb, $0) }, action: verb,
            submit: { try await takeDown(staysOff: staysOff, $0) })
    }

    private static func hostPage(_ verb: String, _ context: LocalContext) async throws -> LocalResponse {
        let plan = await context.host.disruptionPlan()
        return .page("\(verb) this host") {
            context.form.html(submit: verb, style: .danger, cancel: LocalRoute.root) {
                HTML.consequences(plan) {
                    context.form.checkbox("force", "Force it", hint: DisruptionRequest.forceWarning)
                }
            }
        }
    }

    private static func takeDown(staysOff: Bool, _ context: LocalContext) async throws -> LocalResponse {
        let isForced = context.form.isChecked("force")
        try await context.host.perform(.reboot(isForced: isForced, staysOff: staysOff))
        let notice = "The host \(staysOff ? "shuts down" : "reboots") \(isForced ? "by force" : "once it is drained")."
        return .interruption(staysOff ? "Shutting down" : "Rebooting", notice, next: LocalRoute.root)
    }

    private static func sitePage(_ context: LocalContext) async throws -> LocalResponse {
        let cluster = await context.host.status().host.consumerCluster ?? ""
        return .page("Shut down the site") {
            context.form.html(submit: "Shut down the site", style: .danger, cancel: LocalRoute.root) {
                context.form.shutdownFields(of: cluster)
            }
        }
    }

    private static func shutDownSite(_ context: LocalContext) async throws -> LocalResponse {
        let status = await context.host.status()
        guard status.isOfControlPlane, let cluster = status.host.consumerCluster else {
            throw FormError("Use the local UI of a control-plane host.")
        }
        let shutdown = try context.form.shutdown(of: cluster, now: context.now)
        try await context.host.perform(.shutDownSite(shutdown))
        let notice = "All hosts of \(cluster) are off within \(shutdown.timeout.goNotation)."
        return .interruption("Shutting down", notice, next: LocalRoute.root)
    }
}
