import APIMachinery
import CorbelAPI
import HTML
import Operations
import ResourceClient
import WebUI

/// Lets the user choose a snapshot and what becomes of unreachable hosts, shows the plan, and starts the restore.
enum RestoreForm {
    /// The hidden field that identifies the plan that the user has seen.
    private static let reviewedField = "reviewed"

    static func page(_ context: PageContext) async throws -> any Page {
        let (form, cluster) = (context.form, try await context.read(EdgeCluster.self))
        let hosts = try await hosts(of: cluster, context)
        let snapshots = try await context.list(
            EtcdSnapshot.self, in: cluster.namespace, fields: "spec.clusterName=\(cluster.name)")
        let choices = choices(among: snapshots.newestFirst(of: cluster.name), hosts, for: cluster, context)
        // `submit` has reported why there is no plan.
        let plan = form.isSubmitted ? (try? await Self.plan(for: cluster, hosts, context)) : nil
        let (label, style) = plan == nil ? ("Show the plan", ButtonStyle.primary) : ("Restore the cluster", .danger)
        let back = ConsolePath.cluster(cluster, page: "backups")
        return BasicPage("Restore \(cluster.name)", section: .fleet, breadcrumbs: [PageLink(to: cluster)]) {
            form.render(submit: label, style: style, cancel: back, showsYAML: false) {
                choices
                if let plan { review(of: plan, form) }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let (form, cluster) = (context.form, try await context.read(EdgeCluster.self))
        let plan = try await plan(for: cluster, hosts(of: cluster, context), context)
        guard form[reviewedField] == summary(of: plan) else { return .again }
        try form.requireConfirmation(of: cluster.name)
        let identity = RestorePlan.identity(in: form["key"])
        guard identity != nil || !asksForKey(plan) else {
            throw FormError("Enter the private key, which starts with `AGE-SECRET-KEY-1`.", field: "key")
        }
        return Submission([]) { _ in
            let restore = try await plan.start(identity: identity, with: context.client)
            return .redirect(ConsolePath.restore(restore), notice: "The restore has started.")
        }
    }

    /// Returns the cluster's hosts, and the free ones that could replace them.
    private static func hosts(of cluster: EdgeCluster, _ context: PageContext) async throws -> [EdgeHost] {
        let own = try await context.client.list(
            EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        return try await own + context.client.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, "")
    }

    private static func lost(among hosts: [EdgeHost], of cluster: EdgeCluster) -> [String] {
        hosts.filter { $0.consumerCluster == cluster.name && $0.condition(.reachable)?.status == .isFalse }.map(\.name)
    }

    private static func plan(
        for cluster: EdgeCluster, _ hosts: [EdgeHost], _ context: PageContext
    ) async throws -> RestorePlan {
        let form = context.form
        var options = RestoreOptions(
            snapshot: try form.required("snapshot"), lostHosts: lost(among: hosts, of: cluster))
        options.restoresVolumes = form.isChecked("volumes")
        for host in options.lostHosts {
            let new = form["replace-\(host)"]
            if options.replacements.values.contains(new) {
                throw FormError("\(new) can replace only one host.", field: "replace-\(host)")
            }
            if !new.isEmpty { options.replacements[host] = new }
        }
        return try await RestorePlan.read(options, for: cluster, with: context.client, now: context.now)
    }

    private static func choices(
        among snapshots: [EtcdSnapshot], _ hosts: [EdgeHost], for cluster: EdgeCluster, _ context: PageContext
    ) -> HTML {
        let taken = snapshots.filter { $0.phase != .pending && !$0.isDeleting }
            .map { Choice($0.name, "\($0.name), taken \(HumanDuration.text(max(context.now - $0.time, .zero))) ago") }
        let free = hosts.filter { $0.state == .ready && $0.isTrue(.reachable) }
            .map { Choice($0.name, "Replace it with \($0.name)") }
        let remedies = [Choice("", "Restore without it")] + free
        let named = Set(cluster.pools.flatMap { $0.hosts + $0.spares })
        let note = "The cluster starts again with its objects from that time. Nothing changes before you confirm."
        return HTML.card("What to restore", subtitle: note) {
            context.form.select("snapshot", "Snapshot", taken, value: context.query["snapshot"] ?? "")
            if cluster.currentBackup.volumes != nil {
                context.form.checkbox(
                    "volumes", "Restore the volumes too",
                    hint: "Each gets the data of its newest backup, and loses its own.")
            }
            for host in lost(among: hosts, of: cluster).filter(named.contains) {
                context.form.select("replace-\(host)", "\(host) is unreachable", remedies)
            }
        }
    }

    private static func review(of plan: RestorePlan, _ form: FormState) -> HTML {
        let hint = "The hub keeps it until the cluster is back at its site."
        return HTML.consequences(plan.consequences) {
            HTML.hidden(reviewedField, summary(of: plan))
            if asksForKey(plan) { form.text("key", "Private key", kind: .password, hint: hint, isRequired: true) }
            form.confirmation(of: plan.cluster.name)
        }
    }

    private static func asksForKey(_ plan: RestorePlan) -> Bool { plan.needsKey && plan.continued == nil }

    private static func summary(of plan: RestorePlan) -> String {
        let replaced = plan.replacements.map { "\($0.key)=\($0.value)" }.sorted()
        let source = [plan.snapshot.name, plan.firstHost, plan.continued?.name ?? ""]
        let parts = [source + (plan.restoresVolumes ? ["volumes"] : []), plan.lostHosts, replaced]
        return parts.map { $0.joined(separator: ",") }.joined(separator: ";")
    }
}
