import CorbelAPI
import HTML
import Reports
import Revisions

/// One cluster: its state, what it waits for, what it runs, and its changes.
struct ClusterPage: Page {
    /// The maximum number of updates listed.
    private static let historyLimit = 20

    let cluster: EdgeCluster
    /// The cluster's EdgeHosts, and those that its pools name.
    let hosts: [EdgeHost]
    /// The cluster's updates.
    let updates: [ClusterUpdate]
    /// The revision that the cluster runs, if known.
    let revision: ClusterRevision?
    let now: Timestamp

    var title: String { cluster.name }
    var section: Section? { .clusters }

    private var site: SiteConnectivity { SiteConnectivity(cluster, hosts: hosts) }

    var content: HTML {
        let desiredUpdate = updates.first { $0.key == cluster.desiredUpdateKey }
        let status = DisplayStatus(cluster, site: site, desiredUpdate: desiredUpdate)
        let explanation = Explanation(cluster, updates: updates, hosts: hosts, now: now)
        HTML("h1") {
            cluster.name
            HTML("small") { cluster.namespace }
            status.badge
        }
        if let notice = site.notice(now: now) { HTML("p", .class("notice neutral")) { notice } }
        for update in unfinished { card(update) }
        // The update's card already shows why it has halted.
        let halts = unfinished.compactMap(\.haltReason)
        let findings = explanation.findings.filter { finding in !halts.contains { finding.hasSuffix($0) } }
        if !findings.isEmpty {
            HTML("section") {
                HTML("h2") { "Problems" }
                HTML("ul") { for finding in findings { HTML("li") { finding } } }
            }
        }
        let waits = explanation.waits.filter { $0.reason != .pendingApproval && !halts.contains($0.message) }
        WaitList(waits: waits, now: now).section
        members
        layers
        history
    }

    private var newestFirst: [ClusterUpdate] { updates.sorted { $0.order > $1.order } }

    private var unfinished: [ClusterUpdate] { newestFirst.filter { !$0.isFinal } }

    private func card(_ update: ClusterUpdate) -> HTML {
        let status = DisplayStatus(update)
        return HTML("section", .class("card \(status.tone.rawValue)")) {
            HTML("h2") {
                HTML.link(
                    ConsolePath.update(update),
                    update.needsDecision ? "A change requires approval" : "The current change")
                if !update.needsDecision { status.badge }
            }
            HTML("p") { update.awaitsApproval ? update.effect : update.progress }
            if let halt = update.haltReason {
                HTML("p") { HTML("strong") { halt } }
                if !update.isAborted { HTML("p") { "Open the change to retry, abort or undo it." } }
            } else if let forecast = ForecastText(update: update).sentence {
                HTML("p") { "Forecast: \(forecast)." }
            }
        }
    }

    private var members: HTML {
        let own = hosts.filter { $0.consumerCluster == cluster.name }.sorted { $0.name < $1.name }
        // The `on` field of a `NodeNotReady` wait names the Node.
        let awaited = Set(cluster.waits.filter { $0.reason == .nodeNotReady }.map(\.on))
        let unready = Set(own.map(\.name).filter { awaited.contains("Node \($0)") })
        return HTML("section") {
            HTML("h2") { "Hosts" }
            if own.isEmpty {
                HTML("p") { "This cluster has no hosts yet." }
            } else {
                HostTable(hosts: own, now: now, unready: unready).table
            }
        }
    }

    private var layers: HTML {
        guard let revision else { return HTML() }
        let rows = revision.layers.map { layer in
            [layer.name, layer.pack ?? "manifests", layer.packVersion ?? "", layer.profile].map { HTML(text: $0) }
        }
        return HTML("section") {
            HTML("h2") { "Layers" }
            HTML("p", .class("meta")) { "Kubernetes \(revision.kubernetesVersion) · revision \(revision.name)" }
            HTML.table(["Layer", "Pack", "Version", "Profile"], rows)
        }
    }

    private var history: HTML {
        let rows = newestFirst.prefix(Self.historyLimit).map { update in
            [
                HTML.link(ConsolePath.update(update), update.toRevision),
                DisplayStatus(update).badge, HTML(text: update.plan.impact.rawValue),
                update.creationTimestamp.map { HTML.ago($0, now: now) } ?? HTML(),
            ]
        }
        return HTML("section") {
            HTML("h2") { "Changes" }
            if rows.isEmpty {
                HTML("p") { "Nothing has changed since the cluster was created." }
            } else {
                HTML.table(["To", "State", "Impact", "Created"], rows)
            }
        }
    }
}
