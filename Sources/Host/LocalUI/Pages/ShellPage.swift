import HTML
import WebUI

/// Whether users of the hub may open a shell on this host. The site has the last word.
enum ShellPage {
    private static let path = "/host/shells"

    static let section = LocalSection(
        title: "Remote shells", icon: .lock,
        routes: [LocalRoute(path: path, page: page, action: "Set remote shells", submit: submit)])

    private static func page(_ context: LocalContext) async throws -> LocalResponse {
        let isForbidden = await context.host.status().forbidsShells
        let effects =
            isForbidden
            ? ["Users of the hub with the permission get a root shell here, if the cluster has turned shells on."]
            : [
                "Nobody gets a shell on this host through the hub, and open shells end at once.",
                "Only this page allows shells again. Set it on each host of the site.",
                "The hub still updates this host and reads its logs, and administrators of the cluster still run pods.",
            ]
        return .page("Remote shells") {
            HTML.notice(isForbidden ? "Shells are forbidden on this host." : "This host allows shells.")
            context.form.html(submit: isForbidden ? "Allow shells" : "Forbid shells") {
                HTML.hidden("shells", isForbidden ? "allow" : "forbid")
                HTML.consequences(effects)
            }
        }
    }

    private static func submit(_ context: LocalContext) async throws -> LocalResponse {
        let forbids = context.form["shells"] != "allow"
        try await context.host.perform(.forbidShells(forbids))
        return .redirect(path, notice: forbids ? "Shells are forbidden." : "Shells are allowed.")
    }
}
