/// What a reconciler waits for: `reason` in `status.waits`.
public enum WaitReason: String, CaseIterable, FieldValue {
    // MARK: A cluster's spec and hosts

    /// `spec.paused` is set on the cluster or the update.
    case paused = "Paused"
    /// The EdgeCluster's spec is invalid.
    case invalidSpec = "InvalidSpec"
    /// The cluster's profiles cannot be resolved into a revision.
    case profilesNotResolved = "ProfilesNotResolved"
    /// The hub is importing packs, rendering charts or reading layers.
    case resolving = "Resolving"
    /// A ClusterRevision has not reached the cluster's owner yet.
    case revisionMissing = "RevisionMissing"
    /// The Secret with the hosts' user data does not exist.
    case userDataMissing = "UserDataMissing"
    /// The hosts' user data is invalid.
    case userDataInvalid = "UserDataInvalid"
    /// A foreign Secret has the name of the hub's user-data Secret.
    case userDataNameTaken = "UserDataNameTaken"
    /// Not all hosts of the control plane are claimed.
    case waitingForHosts = "WaitingForHosts"
    /// A pool names a host that has not registered.
    case hostNotRegistered = "HostNotRegistered"
    /// A pool names a host that is not approved, or is revoked.
    case hostNotApproved = "HostNotApproved"
    /// A pool names a host that cannot be claimed.
    case hostUnavailable = "HostUnavailable"
    /// A host is in maintenance.
    case hostInMaintenance = "HostInMaintenance"
    /// A host does not use its address in the cluster's overlay yet.
    case waitingForOverlay = "WaitingForOverlay"
    /// A host's Machine would have the same name as a Machine of another cluster.
    case machineNameTaken = "MachineNameTaken"
    /// A pool's objects would have the same name as those of another cluster.
    case poolNameTaken = "PoolNameTaken"
    /// A pool cannot be scaled to the requested size.
    case scaleRefused = "ScaleRefused"

    // MARK: Providers and autoscaling

    /// The provider refuses a request, or does not respond.
    case providerFailed = "ProviderFailed"
    /// A virtual machine is being created, or has not used its token yet.
    case creatingInstance = "CreatingInstance"
    /// A virtual machine is being deleted.
    case deletingInstance = "DeletingInstance"
    /// A virtual machine was powered off or deleted at the provider.
    case instanceDown = "InstanceDown"
    /// A pool cannot grow for pods that are not scheduled.
    case autoscalingLimited = "AutoscalingLimited"
    /// An unreachable host is being fenced, or may not be fenced yet.
    case fencing = "Fencing"
    /// A host's BMC has not switched its power.
    case powerFailed = "PowerFailed"

    // MARK: Joining

    /// The HostCluster is not provisioned.
    case waitingForInfrastructure = "WaitingForInfrastructure"
    /// Workers join after the control plane is initialized and the pivot is committed.
    case waitingForControlPlane = "WaitingForControlPlane"
    /// The control plane's pool has no host.
    case noHosts = "NoHosts"
    /// No agent of a control-plane host has responded, so no host can initialize the cluster.
    case noReachableHost = "NoReachableHost"
    /// An agent has not accepted its HostMachine.
    case hostNotReady = "HostNotReady"
    /// A host's bootstrap Secret does not exist yet.
    case waitingForBootstrapData = "WaitingForBootstrapData"
    /// A foreign Secret has the name of a host's bootstrap Secret.
    case bootstrapSecretNameTaken = "BootstrapSecretNameTaken"
    /// The control plane has not published the credentials for joining.
    case waitingForJoinMaterial = "WaitingForJoinMaterial"
    /// Another control-plane host is joining first.
    case joinQueued = "JoinQueued"
    /// A host has not finished joining the cluster.
    case hostBooting = "HostBooting"
    /// A host has failed to join the cluster.
    case bootstrapFailed = "BootstrapFailed"
    /// A host has joined, but has no Node.
    case nodeMissing = "NodeMissing"
    /// A host's Node is not ready.
    case nodeNotReady = "NodeNotReady"
    /// A host's datastore member is unhealthy, or does not vote yet.
    case datastoreMemberUnhealthy = "DatastoreMemberUnhealthy"

    // MARK: Leaving and replacement

    /// A Machine is being deleted.
    case machineDeleting = "MachineDeleting"
    /// A host stays until its replacement has joined.
    case waitingForSuccessor = "WaitingForSuccessor"
    /// A host has failed, and its pool has no free spare.
    case noSpare = "NoSpare"
    /// Too many hosts appear to have failed for any to be replaced.
    case tooManyUnhealthy = "TooManyUnhealthy"
    /// Replacing a failed control-plane host would cost the datastore its quorum.
    case replacementRefused = "ReplacementRefused"
    /// Removing a host would leave too few control-plane hosts.
    case scaleInRefused = "ScaleInRefused"
    /// A host's datastore member is being removed.
    case removingDatastoreMember = "RemovingDatastoreMember"
    /// No other control-plane host is free to remove a datastore member.
    case noEligibleMember = "NoEligibleMember"
    /// The removal of a datastore member has failed.
    case memberRemovalFailed = "MemberRemovalFailed"
    /// Volumes are still attached to the Node of a Machine that is being deleted.
    case volumesAttached = "VolumesAttached"
    /// A host is being reset.
    case hostResetting = "HostResetting"
    /// A host has left the cluster, and has not reported its reset.
    case hostNotReset = "HostNotReset"
    /// A host is still listed in `pendingReset` or `resetCompleted` from an earlier removal.
    case hostPendingReset = "HostPendingReset"

    // MARK: Deleting a cluster

    /// The cluster's Cluster API objects are being deleted.
    case deletingCluster = "DeletingCluster"
    /// The machines of a control plane or a MachineSet are being deleted.
    case deletingMachines = "DeletingMachines"
    /// The objects of the worker pools are being deleted.
    case waitingForWorkersDeletion = "WaitingForWorkersDeletion"
    /// The EdgeControlPlane is being deleted.
    case waitingForControlPlaneDeletion = "WaitingForControlPlaneDeletion"
    /// The HostCluster is being deleted.
    case waitingForInfrastructureDeletion = "WaitingForInfrastructureDeletion"
    /// The site has not reported that it has released its hosts.
    case siteLeaving = "SiteLeaving"

    // MARK: Updates

    /// The update is not approved.
    case pendingApproval = "PendingApproval"
    /// The update takes the cluster down, and the approval does not cover that.
    case downtimeNotApproved = "DowntimeNotApproved"
    /// No maintenance window is open.
    case outsideWindow = "OutsideWindow"
    /// A person at the site holds updates.
    case heldAtSite = "HeldAtSite"
    /// Another update has to finish first.
    case updateInProgress = "UpdateInProgress"
    /// The update has halted after a failure.
    case halted = "Halted"
    /// No API server of the site is ready, according to its control-plane hosts.
    case kubernetesDown = "KubernetesDown"
    /// The hub updates the control plane itself, because Kubernetes is down.
    case repairing = "Repairing"
    /// Hosts finish or roll back before the update is aborted.
    case aborting = "Aborting"
    /// A host is joining with the previous revision, and is updated afterwards.
    case hostJoining = "HostJoining"
    /// A host has not accepted its update task.
    case hostPending = "HostPending"
    /// A host is downloading or writing its image.
    case hostPreparing = "HostPreparing"
    /// A host is running the disruptive steps of its task.
    case hostApplying = "HostApplying"
    /// A host has finished its task, and its Node is not ready yet.
    case hostSettling = "HostSettling"
    /// A host does not have the container images of an update yet.
    case waitingForImages = "WaitingForImages"
    /// A host's new Kubernetes version would violate the version skew policy.
    case versionSkew = "VersionSkew"
    /// A layer's `readyToProceed` probe does not pass.
    case probeFailed = "ProbeFailed"
    /// A VolumeSnapshot that a layer requests is not ready, or cannot be taken.
    case volumeSnapshotNotReady = "VolumeSnapshotNotReady"
    /// A system pod, such as kube-proxy, is not ready.
    case systemPodNotReady = "SystemPodNotReady"
    /// kube-proxy has started seconds ago, and may not have synchronised yet.
    case systemPodStarting = "SystemPodStarting"
    /// A host is transferring the datastore's leadership.
    case movingLeader = "MovingLeader"
    /// A host is saving a snapshot of the datastore.
    case takingSnapshot = "TakingSnapshot"
    /// The snapshot of the datastore has failed.
    case snapshotFailed = "SnapshotFailed"
    /// No datastore member is healthy enough to take a snapshot.
    case noHealthyDatastoreMember = "NoHealthyDatastoreMember"

    // MARK: Fleet rollouts and automatic approval

    /// The hub must not approve an update on a user's behalf, for example because its forecast is unsafe.
    case approvalBlocked = "ApprovalBlocked"
    /// Too many clusters are unhealthy or unreachable after their approval.
    case clustersUnhealthy = "ClustersUnhealthy"
    /// The clusters of a wave have not been healthy for the soak time yet.
    case soaking = "Soaking"
    /// A rollout's PromQL query has no current result.
    case queryUnavailable = "QueryUnavailable"
    /// An update installs an OS image that is quarantined.
    case imageQuarantined = "ImageQuarantined"

    // MARK: Disruption and draining

    /// Another host, or another task of the same host, has to finish first.
    case waitingForHost = "WaitingForHost"
    /// The pool already has `maxUnavailable` unavailable hosts.
    case maxUnavailable = "MaxUnavailable"
    /// Disrupting a host would cost the datastore its quorum.
    case quorumAtRisk = "QuorumAtRisk"
    /// A host is going down, or coming back, at a user's request or for another reason than an update.
    case hostDisrupted = "HostDisrupted"
    /// The site is shutting down, or its hosts are not all back yet.
    case siteShutdown = "SiteShutdown"
    /// A pod is being evicted, or is next in line.
    case podEvicting = "PodEvicting"
    /// An evicted pod is terminating.
    case podTerminating = "PodTerminating"
    /// A pod cannot be evicted, usually because of a PodDisruptionBudget.
    case evictionRefused = "EvictionRefused"

    // MARK: Certificates

    /// A host is renewing its Kubernetes certificates.
    case renewingCertificates = "RenewingCertificates"
    /// A host has failed to renew its Kubernetes certificates.
    case certificateRenewalFailed = "CertificateRenewalFailed"
    /// A host's clock differs too much from the others for the host to renew its certificates.
    case clockSkew = "ClockSkew"

    // MARK: Layers

    /// A new cluster's layer waits for further nodes, over which its pods can spread.
    case waitingForNodes = "WaitingForNodes"
    /// A layer's objects are being applied.
    case applyingLayer = "ApplyingLayer"
    /// An object of a layer is not ready.
    case layerNotReady = "LayerNotReady"
    /// The changed layers of an update are ready, and have to stay so for a while.
    case layersSettling = "LayersSettling"
    /// Objects that are no longer part of a layer are being deleted.
    case pruningLayer = "PruningLayer"
    /// The site has not loaded the manifests of a layer yet.
    case layerContentMissing = "LayerContentMissing"
    /// A Helm hook of a layer has not finished.
    case hookRunning = "HookRunning"
    /// A Helm hook of a layer has failed.
    case hookFailed = "HookFailed"
    /// The value of a sensitive variable, or another secret value of a layer, is missing.
    case secretMissing = "SecretMissing"
    /// Another client keeps changing an object of a layer.
    case driftCorrected = "DriftCorrected"

    // MARK: Pivot, link and restore

    /// The step is possible only after the pivot.
    case waitingForPivot = "WaitingForPivot"
    /// The first control-plane host has not reported that it has imported the cluster's objects.
    case pivotImport = "PivotImport"
    /// The imported bundle is older than the bundle that the hub has sealed.
    case pivotDigest = "PivotDigest"
    /// The hub has not committed the pivot.
    case pivotCommit = "PivotCommit"
    /// The site has not reported that it has unpaused its objects.
    case pivotRelease = "PivotRelease"
    /// The pivot is committed, but the site has no EdgeCluster.
    case pivotLost = "PivotLost"
    /// The site has a later epoch than this hub, and ignores it.
    case hubOutdated = "HubOutdated"
    /// The hub has sent a field that the agent of the site's leader does not know.
    case agentOutdated = "AgentOutdated"
    /// The hub was restored from a backup, and the site has not reported since.
    case restored = "Restored"
    /// The cluster is moving from or to another hub, or has left this one.
    case moving = "Moving"

    // MARK: Restoring a cluster from a snapshot

    /// A restore cannot start, for example because its snapshot is out of reach or another restore comes first.
    case restoreBlocked = "RestoreBlocked"
    /// The first host is fetching, opening or restoring the snapshot.
    case preparingRestore = "PreparingRestore"
    /// The hub is provisioning the cluster from the snapshot.
    case restoringCluster = "RestoringCluster"

    // MARK: Any controller

    /// The API server rejects a controller's write.
    case writeRefused = "WriteRefused"
    /// Further waits were left out of the status.
    case moreWaits = "MoreWaits"

    // MARK: Inferred by reports, and never stored

    /// No host of the site sends heartbeats.
    case siteUnreachable = "SiteUnreachable"
    /// Some hosts send no heartbeats, so the site's report may be stale.
    case hostUnreachable = "HostUnreachable"
    /// The site has not acted on the latest approval or retry of the update.
    case notAcknowledged = "NotAcknowledged"
}

extension WaitReason {
    /// How long a wait may last before it raises an alert. Nothing else happens then.
    public var limit: Duration {
        let (hour, day) = (Duration.seconds(3600), Duration.seconds(86_400))
        return switch self {
        // A user has chosen to wait, or has been notified already.
        case .paused, .pendingApproval, .outsideWindow, .heldAtSite, .hostInMaintenance, .halted, .imageQuarantined,
            .approvalBlocked, .soaking, .autoscalingLimited, .driftCorrected, .moving, .moreWaits, .siteShutdown:
            day * 30
        // A cluster may be declared before its machines are delivered.
        case .waitingForHosts, .hostNotRegistered, .hostNotApproved, .hostNotReset, .hostPendingReset: day * 7
        // These last as long as downloads over a slow link, or as the updates of all other hosts.
        case .hostPending, .hostPreparing, .waitingForHost, .maxUnavailable, .updateInProgress, .downtimeNotApproved,
            .waitingForImages:
            day
        default: hour
        }
    }
}
