import CorbelAPI
import HTML
import Reports
import WebUI

/// Shows what deleting a cluster does, and deletes it once the user has typed its name.
enum ClusterDeletionForm {
    private static let listedHosts = 20

    static func page(_ context: PageContext) async throws -> any Page {
        let (form, cluster) = (context.form, try await context.read(EdgeCluster.self))
        let back = ConsolePath.cluster(cluster)
        return BasicPage("Delete \(cluster.name)", section: .fleet, breadcrumbs: [PageLink(to: cluster)]) {
            form.render(submit: "Delete the cluster", style: .danger, cancel: back, showsYAML: false) {
                HTML.consequences(consequences(for: cluster)) { form.confirmation(of: cluster.name) }
            }
        }
    }

    static func submit(_ context: PageContext) async throws -> Submission {
        let cluster = try await context.read(EdgeCluster.self)
        try context.form.requireConfirmation(of: cluster.name)
        let notice = "\(cluster.name) is being deleted. Its hosts become free as they are reset."
        return Submission([.delete(cluster.key)], then: .redirect(ConsolePath.root, notice: notice))
    }

    private static func consequences(for cluster: EdgeCluster) -> [String] {
        let machines = Set(cluster.provisionedHosts + cluster.instances.map { $0.host })
        let hosts = HostGroup.all(of: cluster).flatMap(\.hosts).filter { !machines.contains($0) }
        let more = hosts.count > listedHosts ? " and \(hosts.count - listedHosts) more" : ""
        let names = hosts.prefix(listedHosts).joined(separator: ", ") + more
        var lines = ["All workloads stop, and the cluster's Kubernetes objects are lost. This cannot be undone."]
        if !machines.isEmpty { lines.append("Its virtual machines are deleted, with all data on their disks.") }
        if !hosts.isEmpty {
            lines.append("These hosts are reset and become free for other clusters: \(names).")
            lines.append("Data that workloads have written stays on these hosts' disks.")
        }
        if cluster.isSiteUnreachable {
            lines.append(
                "The site is unreachable, so the deletion waits for it. If the site is gone for good, run "
                    + "`corbel cluster force-detach \(cluster.name) -n \(cluster.namespace)`.")
        }
        return lines
    }
}
