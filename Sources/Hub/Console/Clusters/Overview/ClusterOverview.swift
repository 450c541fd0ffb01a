import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The first tab of a cluster: what needs attention, its hosts and their load, and its health.
struct ClusterOverview {
    let cluster: ClusterDetails

    var page: any Page {
        let open = cluster.updates.filter { !$0.isFinal }.sorted { $0.order > $1.order }
        // The card of an update already shows why it has halted, and that it needs approval.
        let halts = open.compactMap(\.haltReason)
        let explanation = Explanation(cluster.object, updates: cluster.updates, hosts: cluster.hosts, now: cluster.now)
        let waits = explanation.waits.filter { $0.reason != .pendingApproval && !halts.contains($0.message) }
        return cluster.page {
            for host in cluster.hosts { host.holdNotice(now: cluster.now) }
            for update in open { card(update) }
            WaitList(waits: waits, now: cluster.now).section
            stats
            HostDiagram(cluster: cluster).html
            HTML("div", .class("cluster-columns")) { HTML([HealthCard(cluster: cluster, omitted: halts).html, facts]) }
        }
    }

    private func card(_ update: ClusterUpdate) -> HTML {
        let status = DisplayStatus(update)
        let title = update.needsDecision ? "An update is waiting for approval" : "Update \(status.label.lowercased())"
        let link = HTML.button(
            update.needsDecision ? "Review the update" : "Open the update", link: ConsolePath.update(update),
            style: update.needsDecision ? .primary : .normal)
        return HTML.card(title, tone: status.tone, actions: link) {
            HTML.paragraph(update.awaitsApproval ? update.effect : update.progress)
            if let halt = update.haltReason {
                HTML("p") { HTML("strong") { halt } }
                if !update.isAborted { HTML.paragraph("Open the update to retry, abort or revert it.") }
            } else if let forecast = ForecastText(update: update).sentence {
                HTML.paragraph("Forecast: \(forecast).")
            }
        }
    }

    private var stats: HTML {
        let object = cluster.object
        let ready = "\(object.readyHosts) of \(object.desiredHosts)"
        let endOfLife = EndOfLife(ofKubernetes: object.kubernetesVersion, now: cluster.now)
        return HTML.stats {
            HTML.stat(cluster.site.isUnreachable ? "Hosts last ready" : "Hosts ready", ready)
            HTML.stat(
                "Kubernetes", object.kubernetesVersion ?? "–",
                detail: endOfLife.map { "End of life: \($0.date)" } ?? "",
                tone: endOfLife?.hasPassed == true ? .warning : nil)
            for resource in HostResource.allCases { busiestHost(by: resource) }
        }
    }

    /// An average would hide the host that runs out first.
    private func busiestHost(by resource: HostResource) -> HTML {
        let usage = cluster.object.memberDetails.compactMap { member in
            resource.usage(of: member).map { (host: member.name, percent: $0) }
        }
        guard let busiest = usage.max(by: { $0.percent < $1.percent }) else {
            return .stat(resource.rawValue, "–", detail: "Not reported yet")
        }
        return .stat(resource.rawValue, HostResource.text(busiest.percent), detail: "Highest, on \(busiest.host)")
    }

    private var facts: HTML {
        let object = cluster.object
        let network = object.network ?? NetworkSpec()
        let endpoint = network.controlPlaneEndpoint.map { "\($0.host ?? "any host"), port \($0.port)" }
        let profiles = object.profiles.map { "\($0.name) \($0.version)" }
        let labels = LabelLines.lines(of: object.labels)
        return HTML.card("Details") {
            HTML.facts {
                HTML.fact("Profiles") { HTML.tags(profiles) }
                HTML.fact("Revision", object.currentRevision ?? "")
                HTML.fact("API endpoint", endpoint ?? object.site?.endpoints.first ?? "")
                HTML.fact("Pod addresses", network.podCIDR)
                HTML.fact("Service addresses", network.serviceCIDR)
                HTML.fact("Controllers run at", object.isAtSite ? "the site" : "the hub")
                HTML.fact("Labels") { labels.isEmpty ? HTML.dash : HTML.tags(labels) }
                HTML.fact("Created") { HTML.ago(object.creationTimestamp, now: cluster.now) }
            }
        }
    }
}
