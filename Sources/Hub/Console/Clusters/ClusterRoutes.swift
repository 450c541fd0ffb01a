import CorbelAPI

/// The pages of one cluster, and the creation of a new one.
enum ClusterRoutes {
    private static let base = "/clusters/:project/:name"

    static let all: [Route] = tabs + edits + actions

    private static let tabs: [Route] = [
        .page(base) { try await ClusterOverview(cluster: ClusterDetails($0)).page },
        .page(base + "/pools", PoolsTab.page),
        .page(base + "/layers", LayersTab.page),
        .page(base + "/variables", VariablesTab.page),
        .page(base + "/events", EventsTab.page),
        .page(base + "/updates", UpdatesTab.page),
    ]

    private static let edits: [Route] = [
        .form(ConsolePath.newCluster, page: ClusterCreation.page) { try await ClusterCreation.flow($0).submit($0) },
        EditFlow.route(base + "/layers/edit", EditFlow.changingProfiles),
        EditFlow.route(base + "/variables/edit", EditFlow.changingVariables),
        EditFlow.route(base + "/pools/new", EditFlow.addingPool),
        EditFlow.route(base + "/pools/:pool/delete", EditFlow.removingPool),
        EditFlow.route(base + "/pools/:pool/add", EditFlow.addingHosts),
        EditFlow.route(base + "/pools/:pool/remove", EditFlow.removingHosts),
        EditFlow.route(base + "/pools/:pool/replace/:host", EditFlow.replacingHost),
    ]

    private static let actions: [Route] = [
        .form(base + "/kubeconfig", page: KubeconfigForm.page, submit: KubeconfigForm.submit),
        .form(base + "/delete", page: ClusterDeletionForm.page, submit: ClusterDeletionForm.submit),
    ]
}

extension ConsolePath {
    /// Returns the path of a page below that of a cluster.
    static func cluster(_ cluster: EdgeCluster, page segments: String...) -> String {
        of(["clusters", cluster.namespace, cluster.name] + segments)
    }
}

extension PageLink {
    /// Creates the breadcrumb that leads to a cluster.
    init(to cluster: EdgeCluster) { self.init(cluster.name, ConsolePath.cluster(cluster)) }
}
