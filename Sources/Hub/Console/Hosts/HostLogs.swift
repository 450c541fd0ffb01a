import CorbelAPI
import Effects
import HTML
import HostRegistration
import HubSync
import Operations
import Reports
import ResourceClient
import WebUI

/// The logs of a host: its journal as it is written, and all its logs as a file, which stays at the hub until its
/// request has expired.
enum HostLogs {
    private static let periods = [
        Choice("600", "10 minutes"), Choice("3600", "1 hour"), Choice("86400", "1 day"), Choice("604800", "7 days"),
    ]
    private static let contents =
        "The journals of the agent, kubelet, containerd and the kernel, the logs of etcd and the API server, and the "
        + "state of services, disks and slots. Known credentials are masked, but treat the logs as confidential."

    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let request = frame.host.request(.logs).flatMap { $0.hasExpired(at: context.now) ? nil : $0 }
        if let request, request.response == nil {
            return frame.tab { HTML.notice(frame.host.requestDelivery + ".", .progress, title: "Waiting for the logs") }
        }
        let logs = request == nil ? nil : try await context.client.logs(of: frame.host)
        return frame.tab(isLive: false) {
            if frame.mayDiagnose, frame.host.receivesRequests { journal(of: frame.host, context) }
            HTML.card("Fetch logs", subtitle: contents) { form(frame, context.form) }
            if let logs { card(logs, frame) }
        }
    }

    static func request(_ context: PageContext) async throws -> Outcome {
        guard periods.contains(where: { $0.value == context.form["since"] }),
            let seconds = try context.form.integer("since")
        else { throw StatusError(.badRequest, "since: choose one of the periods that the form offers") }
        let request = HostRequest.logs(
            of: .seconds(seconds), id: context.services.random.uuid(), expires: context.now + HostRequest.usualLifetime)
        let (project, name) = (context.parameter("project"), context.parameter("name"))
        let host = try await context.amend(EdgeHost.self, in: project, name: name) { host in
            try host.checkReceivesRequests()
            return request.patch
        }
        return .redirect(ConsolePath.host(host, page: "logs"))
    }

    static func download(_ context: PageContext) async throws -> Outcome {
        let host = try await context.read(EdgeHost.self)
        guard let logs = try await context.client.logs(of: host) else {
            throw StatusError(.notFound, "the hub no longer has the logs of \(host.name); fetch them again")
        }
        return .download(Array(logs.utf8), name: "\(host.name).log", contentType: "text/plain; charset=utf-8")
    }

    private static func journal(of host: EdgeHost, _ context: PageContext) -> HTML {
        let query = context.query
        let units = [
            "corbel-agent", "kubelet", "containerd", "systemd-networkd", "corbel-chronyd", JournalQuery.kernel,
        ]
        let boots = [Choice("0", "This boot"), Choice("-1", "Previous boot"), Choice("-2", "The boot before that")]
        let times = [("since", "From (UTC)"), ("until", "To (UTC)")]
        var parameters = ["unit", "boot", "search"].compactMap { name in query[name].map { (name: name, value: $0) } }
        parameters += times.compactMap { name, _ in query[name].map { (name, $0 + ":00Z") } }
        if query["until"] == nil, (query["boot"] ?? "0") == "0" { parameters.append(("follow", "true")) }
        return .card("Journal", subtitle: "The last 500 lines that match. Known credentials are masked.") {
            HTML.stack {
                HTML.filterBar(query, search: "Filter lines") {
                    HTML([
                        .filter(query, "unit", "Unit", units.map { Choice($0) }), .filter(query, "boot", "Boot", boots),
                    ])
                    for (name, label) in times {
                        HTML("label", .class("row")) {
                            HTML.muted(label)
                            HTML(
                                "input", Attribute("type", "datetime-local"), Attribute("name", name),
                                Attribute("value", query[name] ?? ""))
                        }
                    }
                }
                StreamView.log(GatewayPath.host(host.key, "journal"), parameters)
            }
        }
    }

    private static func card(_ logs: String, _ frame: HostFrame) -> HTML {
        let download = HTML.button("Download", link: frame.path(of: "logs/download"), style: .small, icon: .download)
        let note = "As the host sent them for the last request. The hub deletes them after about 15 minutes."
        return .card("Logs", subtitle: note, actions: download) {
            HTML("div", .class("host-log")) { HTML.codeBlock(logs) }
        }
    }

    private static func form(_ frame: HostFrame, _ form: FormState) -> HTML {
        guard frame.host.receivesRequests else { return .paragraph("An unapproved or revoked host cannot send logs.") }
        guard frame.mayFetchLogs else { return .paragraph("You need the role `edit` in this project for that.") }
        return form.render(submit: "Fetch logs", showsYAML: false) {
            form.select("since", "How far back", periods, value: "3600")
        }
    }
}
