import APIServer
import Effects
import HostRegistration
import PKI

/// The hub's admission plugins, in the order in which they run.
enum HubAdmission {
    static func plugins(
        _ access: AccessControl, signer: Signer, _ hostBudget: HostWriteBudget, files: any FileReader,
        time: any TimeSource
    ) -> [any AdmissionPlugin] {
        let client = access.reader
        return [
            access.admission, SiteAccessAdmission(authorizer: access.authorizer),
            ProfileAdmission(), PackRegistryAdmission(authorizer: access.authorizer),
            ClusterAdmission(), TimeZoneAdmission(files: files), PoolAdmission(), NetworkAdmission(),
            EndpointAdmission(client: client), SitePropertiesAdmission(client: client, authorizer: access.authorizer),
            HostNameAdmission(), HostDeletionAdmission(client: client, time: time), ProjectAdmission(client: client),
            UnreadFieldAdmission(),
            RestoredAdmission(), ReportAdmission(),
            RevisionAdmission(signer: signer), ClusterLabelAdmission(), NewClusterAdmission(),
            ApprovalAdmission(), ClusterApprovalAdmission(authorizer: access.authorizer),
            OpenUpdateAdmission(client: client),
            HostWriteAdmission(budget: hostBudget),
        ]
    }
}
