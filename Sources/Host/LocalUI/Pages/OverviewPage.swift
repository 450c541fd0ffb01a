import APIMachinery
import CorbelAPI
import Effects
import HTML
import Revisions
import WebUI

/// The state of the host, and its reset.
enum OverviewPage {
    static let section = LocalSection(
        title: "Overview", icon: .host,
        routes: [
            LocalRoute(path: LocalRoute.root, needsAdministrator: false, page: overview),
            LocalRoute(path: "/host/reset", page: resetPage, action: "Reset", submit: reset),
        ] + PowerPages.routes)

    private static func overview(_ context: LocalContext) async throws -> LocalResponse {
        let status = await context.host.status()
        let network = try? await context.host.network()
        let actions = HTML([
            .button("Refresh", link: LocalRoute.root),
            context.administratorButton("Reboot", "/host/reboot", style: .normal),
            context.administratorButton("Shut down", "/host/power-off", style: .normal),
            status.isOfControlPlane
                ? context.administratorButton("Shut down the site", "/host/shutdown", style: .danger) : HTML(),
            context.administratorButton("Reset", "/host/reset", style: .danger),
        ])
        return .page(status.host.name, subtitle: "As of \(context.now.dateAndTime)", actions: actions) {
            if let network { NetworkPages.trial(network, context) }
            HoldPage.notice(status)
            if let request = status.disruption { HTML.notice(request.summary, .attention) }
            HTML.columns {
                HTML.card("State") { HTML.lines(status.parts) }
                HTML.card("Machine") { facts(status.host, uptime: context.server.time.uptime) }
            }
            HTML.card("Slots") { HostSlotCards(host: status.host).html }
        }
    }

    private static func facts(_ host: EdgeHost, uptime: Duration) -> HTML {
        func size(_ bytes: Int64?) -> String { bytes.map(ByteCount.text) ?? "" }
        let inventory = host.inventory
        let processors = inventory.processors.map { "\($0)" } ?? ""
        return .facts {
            HTML.fact("Address", host.address ?? "")
            HTML.fact("Cluster", host.consumerCluster ?? "")
            HTML.fact("Processors", processors)
            HTML.fact("Memory", size(inventory.memoryBytes))
            HTML.fact("Room for images", size(inventory.imageRoomBytes))
            HTML.fact("Uptime", HumanDuration.text(uptime))
            HTML.fact("Agent version", CorbelVersion.current)
        }
    }

    private static func resetPage(_ context: LocalContext) async throws -> LocalResponse {
        let (form, name) = (context.form, await context.host.status().host.name)
        let effects = [
            "Kubernetes, its data and its snapshots are removed from this host, and so is a hub that runs on it. If "
                + "the host is the only one of its control plane, the cluster is lost.",
            "The host forgets its key and its hub, and reboots with the network settings of its user data.",
            "The hub is not told. There, remove the host from its pool and revoke it. It returns under a new name.",
            "The OS image, the user data, cached images, the audit log and the files of workloads stay on the disk.",
        ]
        return .page("Reset this host") {
            form.html(submit: "Reset", style: .danger, cancel: LocalRoute.root) {
                HTML.consequences(effects) {
                    HTML([
                        form.confirmation(of: name),
                        form.checkbox(
                            "force", "Force it", hint: "Even if it is running a task, or its cluster would go down."),
                    ])
                }
            }
        }
    }

    private static func reset(_ context: LocalContext) async throws -> LocalResponse {
        try context.form.requireConfirmation(of: await context.host.status().host.name)
        let isForced = context.form.isChecked("force")
        try await context.host.perform(.reset(isForced: isForced))
        let notice = "The host is reset\(isForced ? " by force" : "") and reboots, which takes a few minutes."
        return .interruption("Resetting", notice, next: LocalRoute.root)
    }
}
