extension ResourceRegistry {
    /// The Cluster API and Corbel kinds that make up a cluster. The cluster's owner stores their objects, so
    /// they move with the pivot.
    private static let clusterKinds: [ResourceDefinition] =
        [
            Cluster.definition, Machine.definition, MachineSet.definition, MachineDeployment.definition,
            MachineHealthCheck.definition, EdgeControlPlane.definition, HostConfig.definition,
            HostConfigTemplate.definition, HostCluster.definition, HostMachine.definition,
            HostMachineTemplate.definition,
        ] + ProviderType.definitions

    private static let corbelKinds: [ResourceDefinition] = [
        ClusterProfile.definition, EdgeCluster.definition, EdgeHost.definition, RegistrationToken.definition,
        ClusterRevision.definition, ClusterUpdate.definition, Pack.definition, PackRegistry.definition,
        EtcdSnapshot.definition,
    ]

    /// The kinds that never leave the hub.
    private static let tenantKinds: [ResourceDefinition] = [
        AlertLog.definition, AlertReceiver.definition, Tenant.definition, ClusterRestore.definition,
        FleetRollout.definition, ImageQuarantine.definition, ClusterTemplate.definition, Timeline.definition,
        UsageHistory.definition, ScanReport.definition, SpecRevision.definition,
    ]

    /// The kinds that never leave a site.
    private static let siteKinds: [ResourceDefinition] = [VolumeBackup.definition, VolumeRestore.definition]

    private static let coreKinds: [ResourceDefinition] = [
        Namespace.definition, Secret.definition, ConfigMap.definition, Event.definition, Lease.definition,
        CertificateSigningRequest.definition,
    ]

    private static let workloadKinds: [ResourceDefinition] = [
        Node.definition, Pod.definition, Deployment.definition, DaemonSet.definition, PodDisruptionBudget.definition,
    ]

    private static let accessKinds: [ResourceDefinition] = [
        Role.definition, ClusterRole.definition, RoleBinding.definition, ClusterRoleBinding.definition,
    ]

    /// The kinds that clients of Kubernetes and Cluster API expect every server to have.
    private static let discoveryKinds: [ResourceDefinition] = [
        CustomResourceDefinition.definition, MachinePool.definition, Event.newerDefinition, ClusterService.definition,
        noNodes,
    ]

    /// The kind Node for a hub, which has no nodes because they are at the sites. Kubernetes' end-to-end tests
    /// list the nodes after each test to check that all are ready.
    private static let noNodes: ResourceDefinition = {
        var nodes = Node.definition
        nodes.isReadOnly = true
        return nodes
    }()

    /// The kinds that a hub serves.
    public static let hub = ResourceRegistry(
        coreKinds + accessKinds + corbelKinds + clusterKinds + tenantKinds + Tenant.accountKinds + discoveryKinds,
        reviews: AccessReviews.definitions)

    /// The kinds that Corbel reads and writes at a site.
    public static let site = ResourceRegistry(
        coreKinds + accessKinds + workloadKinds
            + (corbelKinds + clusterKinds + siteKinds).map { $0.mappingSchema(\.acrossReleases) }
            + [CustomResourceDefinition.definition])
}

extension Schema {
    /// The schema for a server whose objects may come from another release: it keeps unknown fields and adds no
    /// defaults. A copy that differed from its original would be rewritten forever.
    ///
    /// Unknown values are still rejected, which is better than misreading them.
    fileprivate var acrossReleases: Schema {
        var schema = mappingMembers(\.acrossReleases)
        schema.defaultValue = nil
        if type == .object, additionalProperties == nil { schema.preservesUnknownFields = true }
        return schema
    }
}
