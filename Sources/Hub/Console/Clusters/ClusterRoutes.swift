import CorbelAPI
import WebUI

/// The pages of one cluster, and the creation of a new one.
enum ClusterRoutes {
    private static let base = "/clusters/:project/:name"

    static let all: [Route] = tabs + edits + actions

    private static let tabs: [Route] = [
        .page(base) { try await ClusterOverview($0).page },
        .page(base + "/pools", PoolsTab.page),
        .page(base + "/layers", LayersTab.page),
        .page(base + "/variables", VariablesTab.page),
        .page(base + "/events", EventsTab.page),
        .page(base + "/updates", UpdatesTab.page),
        .page(base + "/backups", BackupsTab.page),
        .page(base + "/settings", ClusterSettingsTab.page),
    ]

    private static let edits: [Route] = [
        .form(ConsolePath.newCluster, page: ClusterCreation.page) { try await ClusterCreation.flow($0).submit($0) },
        EditFlow.route(base + "/layers/edit", EditFlow.changingProfiles),
        EditFlow.route(base + "/variables/edit", EditFlow.changingVariables),
        EditFlow.route(base + "/upgrade/:profile", EditFlow.upgrading),
        EditFlow.route(base + "/reapply", EditFlow.includingRevertedChanges),
        EditFlow.route(base + "/settings/windows", EditFlow.changing("Maintenance windows", in: WindowStep())),
        EditFlow.route(base + "/settings/labels", EditFlow.changing("Labels", in: LabelStep())),
        EditFlow.route(base + "/settings/values", EditFlow.changing("Values of this site", in: OwnValuesStep())),
        EditFlow.route(base + "/settings/yaml", EditFlow.changing("Edit as YAML", in: YAMLStep())),
        EditFlow.route(base + "/pools/new", EditFlow.addingPool),
        EditFlow.route(base + "/pools/:pool/delete", EditFlow.removingPool),
        EditFlow.route(base + "/pools/:pool/add", EditFlow.addingHosts),
        EditFlow.route(base + "/pools/:pool/remove", EditFlow.removingHosts),
        EditFlow.route(base + "/pools/:pool/replace/:host", EditFlow.replacingHost),
    ]

    private static let actions: [Route] = [
        .form(base + "/kubeconfig", page: KubeconfigForm.page, submit: KubeconfigForm.submit),
        .page(base + "/support-bundle", SupportBundlePage.page),
        .action(base + "/support-bundle", SupportBundlePage.request),
        .get(base + "/support-bundle/download", SupportBundlePage.download),
        .action(base + "/backups", SnapshotActions.take),
        .form(base + "/backups/policy", page: BackupPolicyForm.page, submit: BackupPolicyForm.submit),
        .page(base + "/backups/volumes", VolumePages.list),
        .action(base + "/backups/volumes/:namespace/:claim", VolumePages.backUp),
        .form(
            base + "/backups/volumes/:namespace/:claim/restore", page: VolumePages.restorePage,
            submit: VolumePages.restore),
        .get(base + "/backups/:snapshot/download", SnapshotActions.download),
        .form(base + "/backups/:snapshot/delete", page: SnapshotActions.deletionPage, submit: SnapshotActions.delete),
        .form(base + "/restore", page: RestoreForm.page, submit: RestoreForm.submit),
        .page(base + "/restores/:restore", RestorePage.page),
        .action(base + "/restores/:restore/cancel", RestorePage.cancel),
        .form(base + "/template", page: TemplateForm.page, submit: TemplateForm.submit),
        .form(base + "/shutdown", page: ShutdownForm.page, submit: ShutdownForm.submit),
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
