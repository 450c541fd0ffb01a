import CorbelAPI
import HTML
import WebUI

/// One version of a profile: its layers and variables, the clusters that use it, or its other versions.
struct ProfilePage: Page {
    enum Tab { case layers, clusters, versions, history }

    private let profile: ClusterProfile
    private let clusterCount: Int
    private let mayEdit: Bool
    private let mayCreate: Bool
    private let mayDelete: Bool
    let isLive: Bool
    let content: HTML

    init(_ tab: Tab, _ context: PageContext) async throws {
        let profile = try await context.read(ClusterProfile.self)
        let (project, query) = (profile.namespace, context.query)
        let clusters = try await context.clusters(in: project)
        let users = clusters.filter(profile.isUsed)
        self.profile = profile
        clusterCount = users.count
        let isOwn = profile.sharedFrom == nil
        mayEdit = await context.may("update", ClusterProfile.self, in: project, name: profile.name) && isOwn
        mayCreate = await context.may("create", ClusterProfile.self, in: project)
        mayDelete = await context.may("delete", ClusterProfile.self, in: project, name: profile.name) && isOwn
        isLive = tab == .clusters
        switch tab {
        case .layers:
            var lacking: [String] = []
            for layer in profile.layers where layer.pack != nil && layer.pack?.registry == nil {
                if await PackVersions(of: layer.pack, in: project, context).selected == nil {
                    lacking.append(layer.name)
                }
            }
            let mayKnow = await context.may("list", Pack.self, in: project)
            var layers = ProfileLayers(
                profile: profile, selected: query["layer"], layersWithoutPack: mayKnow ? lacking : [])
            for layer in profile.layers {
                guard let pack = layer.pack else { continue }
                layers.successors[layer.name] = try await context.successor(of: pack, in: project)
            }
            layers.mayCreate = mayCreate
            content = HTML([ProfileHistory.notice(about: profile, among: clusters), layers.html])
        case .history: content = try await ProfileHistory.html(of: profile, mayEdit: mayEdit, context)
        case .clusters:
            let next = "Choose it when you create a cluster, or on the tab Layers of an existing one."
            let empty = HTML.emptyState("No cluster uses this version", next, icon: .cluster)
            content = users.isEmpty ? empty : Self.table(of: users, query: query)
        case .versions:
            let all = try await context.profiles(in: project)
            content = ProfileVersions(of: profile, among: all, usage: ProfileUsage(clusters), context).html
        }
    }

    private var path: String { ConsolePath.profile(profile) }

    var title: String { profile.title }
    var section: Section? { .profiles }

    var subtitle: String {
        profile.summary
            ?? "A profile of type \(profile.type?.rawValue ?? "") in \(TenantName.shortName(profile.namespace))."
    }

    var status: DisplayStatus? {
        if profile.isDeleting {
            return DisplayStatus(.warning, "Deleting", detail: "It stays until no cluster uses it.")
        }
        return profile.sharedFrom.map {
            DisplayStatus(.neutral, "Shared", detail: "Edit it in the project \(TenantName.shortName($0)).")
        }
    }

    var tabs: [PageLink] {
        [
            PageLink("Layers", path), PageLink("Clusters", path + "/clusters", count: clusterCount),
            PageLink("Versions", path + "/versions"), PageLink("History", path + "/history"),
        ]
    }

    var actions: HTML {
        HTML.menu("More") {
            if mayCreate { HTML.button("Clone", link: path + "/clone") }
            HTML.button("Export", link: path + "/export")
            HTML.button("Export with packs", link: path + "/export?packs=yes")
            if mayDelete, !profile.isDeleting { HTML.button("Delete", link: path + "/delete", style: .danger) }
        }
        if mayCreate { HTML.button("New version", link: path + "/new-version") }
        if mayEdit { HTML.button("Edit", link: path + "/edit", style: .primary) }
    }

    /// Lists clusters with their pending updates.
    static func table(of clusters: [ClusterRow], query: PageQuery) -> HTML {
        let name = TableColumn<ClusterRow>("Cluster", sortedBy: { $0.name }, cell: { HTML.link($0.path, $0.name) })
        let status = TableColumn<ClusterRow>("Status", sortedBy: { $0.status.tone }, cell: { $0.status.badge })
        let update = TableColumn<ClusterRow>("Pending update") { cluster in
            if let update = cluster.pendingUpdate {
                HTML.row { HTML([HTML.link(update.path, update.title), update.status.badge]) }
            } else {
                HTML.dash
            }
        }
        return HTML.table(clusters, query: query, id: { $0.path }, columns: [name, status, update])
    }
}
