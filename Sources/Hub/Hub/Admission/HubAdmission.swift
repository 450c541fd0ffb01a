import APIServer
import HostRegistration
import HubRegistry
import HubStorage
import Identity
import PKI
import Registry
import ResourceStore

/// The hub's admission plugins, in the order in which they run.
enum HubAdmission {
    static func plugins(
        _ access: AccessControl, _ store: any ResourceStore, _ registry: Registry, _ keys: ServingKeys,
        _ hostBudget: HostWriteBudget, in environment: HubEnvironment
    ) -> [any AdmissionPlugin] {
        let (client, files, time) = (access.reader, environment.files, environment.time)
        let usage = TenantUsage(store: store, client: client)
        func unlessArriving(_ plugin: any AdmissionPlugin) -> any AdmissionPlugin {
            ArrivalExemption(plugin: plugin, client: client, authorizer: access.authorizer)
        }
        let own: [any AdmissionPlugin] = [
            NamespaceTenantAdmission(client: client, authorizer: access.authorizer), TenantAdmission(usage: usage),
            access.admission, access.identities.admission,
            SiteAccessAdmission(authorizer: access.authorizer),
            SharingAdmission(client: client, authorizer: access.authorizer), ClusterTemplateAdmission(),
            ProfileAdmission(client: client, workers: environment.workers),
            PackRegistryAdmission(authorizer: access.authorizer),
            AlertReceiverAdmission(client: client, authorizer: access.authorizer),
            ClusterAdmission(), TimeZoneAdmission(files: files), BundleKeyAdmission(),
            EndpointAdmission(client: client),
            SitePropertiesAdmission(
                client: client, authorizer: access.authorizer, isLocal: environment.configuration.ownHost != nil),
            SecretReferenceAdmission(client: client, authorizer: access.authorizer),
            DanglingReferenceAdmission(client: client, authorizer: access.authorizer),
            HostNameAdmission(), ProviderAdmission(client: client), HostKeyAdmission(client: client),
            HostDeletionAdmission(client: client, time: time), ProjectAdmission(client: client),
            BackupPolicyAdmission(), unlessArriving(SnapshotAdmission(client: client)),
            LastCopyAdmission(client: client),
            UnreadFieldAdmission(), EditAdmission(client: client),
            RestoredAdmission(client: client), MoveAdmission(authorizer: access.authorizer),
            ReportAdmission(client: client), HubFieldAdmission(authorizer: access.authorizer),
            RevisionAdmission(
                signer: keys.revisionSigner, formerKeys: keys.rotation.announcements.compactMap(\.revisionKey)),
            ClusterLabelAdmission(), NewClusterAdmission(),
            unlessArriving(ApprovalAdmission(rehearses: environment.rehearser != nil)),
            ClusterApprovalAdmission(authorizer: access.authorizer),
            FleetRolloutAdmission(authorizer: access.authorizer), ApproverAdmission(authorizer: access.authorizer),
            QuarantineAdmission(client: client), AuthorAdmission(),
            OpenUpdateAdmission(client: client), ClusterRestoreAdmission(client: client, authorizer: access.authorizer),
            HostWriteAdmission(budget: hostBudget), HostResetAdmission(),
            NewProjectAdmission(registry: registry, client: client), PackAdmission(registry: registry),
            HostSystemAdmission(client: client, registry: registry),
        ]
        return own + environment.plugins + [TenantLimitAdmission(usage: usage, time: time)]
    }
}
