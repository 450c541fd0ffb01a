import CorbelAPI
import Diagnostics
import HTML
import WebUI

/// Collects and downloads a support bundle, as `corbel cluster support-bundle` does.
enum SupportBundlePage {
    private static let segment = "support-bundle"
    private static let contents =
        "The cluster's objects and events at the hub, the state of its site, and the last hour of its hosts' logs. It "
        + "has no Secrets, values, manifests, variables or user data, and credentials in logs are masked."

    static func path(of cluster: EdgeCluster) -> String { ConsolePath.cluster(cluster, page: segment) }

    static func page(_ context: PageContext) async throws -> any Page {
        let bundle = try await read(context)
        let (cluster, parts) = (bundle.cluster, bundle.parts)
        let mayAsk = await context.may("patch", EdgeHost.self, in: cluster.namespace)
        let isComplete = !parts.contains { [.notRequested, .pending].contains($0.state) }
        let rows = parts.map { part in [part.path, part.host.name, part.state.rawValue].map { HTML(text: $0) } }
        let note = "A download has what has arrived so far. The hub deletes these files after about 15 minutes."
        let actions = HTML.row {
            if mayAsk { HTML.button("Collect", post: path(of: cluster), style: isComplete ? .normal : .primary) }
            HTML.button(
                "Download", link: path(of: cluster) + "/download", style: isComplete ? .primary : .normal,
                icon: .download)
        }
        var page = BasicPage(
            "Support Bundle", section: .fleet, breadcrumbs: [PageLink(to: cluster)], subtitle: contents
        ) {
            HTML.card("From the site", subtitle: note, actions: actions) {
                HTML.table(["File", "Host", "State"], rows)
            }
        }
        page.isLive = true
        return page
    }

    static func request(_ context: PageContext) async throws -> Outcome {
        let bundle = try await read(context)
        try await bundle.request(since: .seconds(3600), random: context.services.random)
        return .redirect(path(of: bundle.cluster))
    }

    static func download(_ context: PageContext) async throws -> Outcome {
        let archive = try await SupportArchive(try await read(context), hub: context.administration)
        return .download(archive.bytes, name: archive.fileName, contentType: "application/x-tar")
    }

    private static func read(_ context: PageContext) async throws -> SupportBundle {
        let cluster = try await context.read(EdgeCluster.self)
        return try await SupportBundle(of: cluster.key, client: context.client, now: context.now)
    }
}
