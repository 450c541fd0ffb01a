import CorbelAPI
import HTML
import Reports
import WebUI

/// A cluster with its hosts and open updates, and the header that all its tabs share.
struct ClusterDetails: Sendable {
    let object: EdgeCluster
    /// The EdgeHosts of the first ``MemberStatus/limit`` hosts, as far as they exist and the user may read them.
    var hosts: [EdgeHost] = []
    /// The unfinished updates, and the one to the desired revision.
    var updates: [ClusterUpdate] = []
    /// The unfinished restores.
    var restores: [ClusterRestore] = []
    /// Whether the user may change the cluster, which also requires that it is not being deleted.
    var mayEdit = false
    /// Whether the user may approve updates too.
    var mayRevert = false
    var mayDelete = false
    var mayConnect = false
    let now: Timestamp

    var site: SiteConnectivity { SiteConnectivity(object, hosts: hosts) }

    /// Returns the status of a host that a pool names or that is a member; `nil` if its EdgeHost was not read.
    func status(ofHost name: String) -> DisplayStatus? {
        guard let host = hosts.first(where: { $0.name == name }) else { return nil }
        let isActive = object.scaled(object.pools).contains { $0.activeHosts.contains(name) }
        let reported = object.memberDetails.first { $0.name == name }?.isReady
        let status = DisplayStatus(host, isReady: reported ?? (!isActive || object.members.contains(name)))
        let isJoining = object.isProvisioning && status == DisplayStatus(.warning, "Not ready")
        return isJoining ? DisplayStatus(.progress, "Joining") : status
    }

    /// Returns a tab of the cluster's page.
    func page(@HTMLBuilder _ content: () -> HTML) -> any Page {
        let project = "Project " + TenantName.shortName(object.namespace)
        var page = BasicPage(object.name, section: .fleet, subtitle: project, tabs: tabs) {
            if let notice = site.notice(now: now) { HTML.notice(notice) }
            for restore in restores { RestorePage.notice(of: restore) }
            content()
        }
        let desired = updates.first { $0.key == object.desiredUpdateKey }
        page.status = DisplayStatus(object, site: site, desiredUpdate: desired)
        page.actions = actions
        page.isLive = true
        return page
    }

    private var tabs: [PageLink] {
        let others = [
            ("Workloads", "workloads"), ("History", "history"), ("Machine Pools", "pools"), ("Layers", "layers"),
            ("Variables", "variables"), ("Events", "events"),
            ("Updates", "updates"), ("Backups", "backups"), ("Alerts", "alerts"), ("Settings", "settings"),
        ]
        return [PageLink("Overview", ConsolePath.cluster(object))]
            + others.map { PageLink($0.0, ConsolePath.cluster(object, page: $0.1)) }
    }

    @HTMLBuilder private var actions: HTML {
        if mayConnect {
            HTML.button("Download Kubeconfig", link: ConsolePath.cluster(object, page: "kubeconfig"), icon: .download)
        }
        HTML.button("Support Bundle", link: SupportBundlePage.path(of: object))
        if mayEdit, object.isAtSite, !site.isUnreachable, object.shutdown == nil {
            HTML.button("Shut Down", link: ConsolePath.cluster(object, page: "shutdown"))
        }
        if mayDelete {
            HTML.button("Delete", link: ConsolePath.cluster(object, page: "delete"), style: .danger, icon: .trash)
        }
    }
}

extension ClusterDetails {
    /// Reads the cluster that the route names.
    init(_ context: PageContext) async throws {
        let cluster = try await context.read(EdgeCluster.self)
        let project = cluster.namespace
        self.init(object: cluster, now: context.now)
        let hostNames = HostGroup.all(of: cluster).flatMap(\.hosts).prefix(MemberStatus.limit)
        hosts = try await context.find(EdgeHost.self, in: project, names: Array(hostNames))
        let updateNames = Set(cluster.openUpdates + [cluster.desiredUpdateKey?.name].compactMap(\.self))
        updates = try await context.find(ClusterUpdate.self, in: project, names: updateNames.sorted())
        guard !cluster.isDeleting else { return }
        restores = try await context.list(ClusterRestore.self, in: project, fields: "spec.clusterName=\(cluster.name)")
            .filter { !$0.isFinal }
        mayEdit = await context.may("patch", EdgeCluster.self, in: project, name: cluster.name)
        mayRevert = await context.may("patch", ClusterUpdate.self, in: project) && mayEdit
        mayDelete = await context.may("delete", EdgeCluster.self, in: project, name: cluster.name)
        let roles = await KubeconfigForm.roles(for: cluster, context)
        mayConnect = cluster.isAtSite && !roles.isEmpty
    }
}
