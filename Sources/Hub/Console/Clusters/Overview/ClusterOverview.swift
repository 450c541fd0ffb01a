import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The first tab of a cluster: what needs attention, its hosts and their load, and its health.
struct ClusterOverview {
    let cluster: ClusterDetails
    var upgrades: [Upgrade] = []

    var page: any Page {
        let open = cluster.updates.filter { !$0.isFinal }.sorted { $0.order > $1.order }
        // The card of an update already shows why it has halted, and that it needs approval.
        let halts = open.compactMap(\.haltReason)
        let health = HealthCard(cluster: cluster, omitted: halts)
        let explanation = Explanation(cluster.object, updates: cluster.updates, hosts: cluster.hosts, now: cluster.now)
        let waits = explanation.waits.filter { $0.reason != .pendingApproval && !halts.contains($0.message) }
        let isNew = cluster.object.isProvisioning
        return cluster.page {
            for host in cluster.hosts { host.holdNotice(now: cluster.now) }
            keptOut
            if isNew { provisioning }
            for update in open { card(update) }
            health.problems
            WaitList(waits: waits, explainedBy: health.findings, now: cluster.now).section
            stats
            HostDiagram(cluster: cluster).html
            Upgrade.card(of: upgrades, for: cluster)
            isNew ? facts : HTML("div", .class("cluster-columns")) { HTML([health.html, facts]) }
        }
    }

    private var keptOut: HTML {
        let object = cluster.object
        guard !object.keptOut.isEmpty else { return HTML() }
        let text = object.keptOut.map(\.asSentence).joined(separator: " ")
        return HTML.notice(text, .attention, title: "A change is reverted") {
            HTML.row {
                HTML.button("Show the profiles", link: ConsolePath.cluster(object, page: "layers"), style: .small)
                if cluster.mayEdit {
                    HTML.button("Apply it again", link: ConsolePath.cluster(object, page: "reapply"), style: .small)
                }
            }
        }
    }

    private var provisioning: HTML {
        let object = cluster.object
        let layers = object.layers ?? []
        let steps = [
            ("Claim the hosts", object.phase != .pending),
            ("Start Kubernetes", object.phase == .pivoting || object.isAtSite),
            ("Pivot to the site", object.isAtSite),
            (
                "Install the layers (\(layers.count { $0.isReady }) ready)",
                !layers.isEmpty && layers.allSatisfy { $0.isReady }
            ),
            ("Join the hosts (\(object.readyHosts) of \(object.desiredHosts))", false),
        ]
        let current = steps.firstIndex { !$0.1 } ?? 0
        return HTML.card("Provisioning", tone: .progress) {
            HTML.steps(isInline: true) {
                for (index, step) in steps.enumerated() {
                    HTML.step(step.0, step.1 ? .done : index == current ? .current : .upcoming)
                }
            }
        }
    }

    private func card(_ update: ClusterUpdate) -> HTML {
        let status = DisplayStatus(update)
        let path = ConsolePath.update(update)
        let canRevert = cluster.mayRevert && update.isApproved && update.toRevision == cluster.object.latestRevision
        let buttons = HTML.row {
            if canRevert { HTML.button("Revert", link: path + "/revert", icon: .history) }
            HTML.button(
                update.needsDecision ? "Review the update" : "Open the update", link: path,
                style: update.needsDecision ? .primary : .normal)
        }
        let subtitle = "\(status.label). \(update.byline)"
        return HTML.card(update.title, subtitle: subtitle, tone: status.tone, actions: buttons) {
            HTML.paragraph(update.awaitsApproval ? update.effect : update.progress)
            if let halt = update.haltReason {
                HTML("p") { HTML("strong") { halt } }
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

extension ClusterOverview {
    init(_ context: PageContext) async throws {
        cluster = try await ClusterDetails(context)
        if !cluster.object.isProvisioning { upgrades = try await Upgrade.all(for: cluster.object, context) }
    }
}
