import APIServer
import CorbelAPI
import Effects
import HTML
import Operations
import Revisions
import WebUI

/// A root shell on a host, and the recordings of earlier ones.
enum HostShellPage {
    static func page(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let recordings =
            try await context.gateway(
                "GET",
                GatewayPath.recordings(of: frame.host.key) + "?before="
                    + PercentEncoding.encode(context.query["before"] ?? ""))["items"]?.arrayValue ?? []
        let rows = recordings.map { recording -> [HTML] in
            let path = frame.path(of: "shell/" + PercentEncoding.encode(recording["name"]?.stringValue ?? ""))
            return [
                .ago(recording["start"]?.stringValue.flatMap(Timestamp.init(rfc3339:)), now: context.now),
                .value(recording["user"]?.stringValue),
                HTML(text: ByteCount.text(Int64(recording["bytes"]?.intValue ?? 0))),
                .button("Download", link: path, style: .small, icon: .download),
            ]
        }
        let cluster = try await context.cluster(of: frame.host)
        let mayEdit = await context.may("patch", EdgeCluster.self, in: frame.host.namespace, name: cluster?.name ?? "")
        return frame.tab(isLive: false, isInteractive: true) {
            if let cluster {
                shell(frame, cluster, mayEdit: mayEdit)
            } else {
                HTML.notice("This host is in no cluster, and only a cluster can turn shells on.")
            }
            HTML.card("Recordings", subtitle: "Kept for 30 days. Replay one with `asciinema play FILE`.") {
                rows.isEmpty
                    ? HTML.paragraph("Nobody has opened a shell.") : HTML.table(["Opened", "User", "Size", ""], rows)
                if rows.count == 50, let last = recordings.last?["name"]?.stringValue {
                    HTML.pagination("", previous: nil, next: context.query.setting("before", to: last).url)
                }
            }
        }
    }

    private static func shell(_ frame: HostFrame, _ cluster: EdgeCluster, mayEdit: Bool) -> HTML {
        let policy = cluster.hostShell
        let toggle = HTML.button(
            "Turn shells \(policy.isEnabled ? "off" : "on") for \(cluster.name)", post: frame.path(of: "shell"),
            fields: [("enabled", "\(!policy.isEnabled)")], style: .small)
        let note = "A shell runs as root, is recorded, and ends after \(policy.timeLimitMinutes) min."
        return .card("Shell", subtitle: note, actions: mayEdit ? toggle : HTML()) {
            policy.isEnabled
                ? StreamView.terminal(GatewayPath.host(frame.host.key, "shell"))
                : HTML.paragraph("Shells are off for the hosts of `\(cluster.name)`.")
        }
    }

    static func setPolicy(_ context: PageContext) async throws -> Outcome {
        let (host, isEnabled) = (try await context.read(EdgeHost.self), context.form["enabled"] == "true")
        guard let cluster = host.consumerCluster else { throw StatusError(.conflict, "\(host.name) is in no cluster") }
        try await context.amend(EdgeCluster.self, in: host.namespace, name: cluster) { _ in
            ["spec": ["hostShell": ["enabled": .bool(isEnabled)]]]
        }
        return .redirect(
            ConsolePath.host(host, page: "shell"), notice: "Shells are \(isEnabled ? "on" : "off") for \(cluster).")
    }

    static func download(_ context: PageContext) async throws -> Outcome {
        let (host, name) = (try await context.read(EdgeHost.self), context.parameter("recording"))
        let request = HTTPRequest("GET", PageContext.baseURL + GatewayPath.recordings(of: host.key, name))
        let response = try await context.http.send(request, limit: 40 << 20)
        guard response.status == 200 else { throw StatusError(json: try JSONValue(parsing: response.body)) }
        return .download(response.body, name: "\(host.name)-\(name)")
    }
}
