/// The type of a ``Condition``. It is no enumeration, because Corbel also reads the conditions of foreign kinds.
public struct ConditionType: Sendable, Hashable, CustomStringConvertible {
    public let rawValue: String

    public init(_ rawValue: String) { self.rawValue = rawValue }

    public var description: String { rawValue }
}

extension ConditionType {
    // MARK: Several kinds

    /// The object works. An EdgeCluster is running, and its health is Green or Yellow.
    public static let ready = ConditionType("Ready")
    /// A Machine, a pool, a control plane or a Cluster can be used.
    public static let available = ConditionType("Available")
    /// The object runs its desired revision.
    public static let upToDate = ConditionType("UpToDate")
    /// Reconciliation is paused.
    public static let paused = ConditionType("Paused")
    /// The object is being deleted. The reason names the current step.
    public static let deleting = ConditionType("Deleting")

    // MARK: EdgeCluster

    /// The cluster is being created, updated or deleted (kstatus).
    public static let reconciling = ConditionType("Reconciling")
    /// The cluster needs a user to act (kstatus).
    public static let stalled = ConditionType("Stalled")
    /// The spec is valid.
    public static let specValid = ConditionType("SpecValid")
    /// The profiles resolve into a revision.
    public static let profilesResolved = ConditionType("ProfilesResolved")
    /// All hosts that the pools name are claimed.
    public static let hostsClaimed = ConditionType("HostsClaimed")
    /// The Secret in `spec.userDataFrom` contains valid user data.
    public static let userDataValid = ConditionType("UserDataValid")

    // MARK: EdgeHost

    /// The host sends heartbeats.
    public static let reachable = ConditionType("Reachable")
    /// The host runs with the site properties of its spec and its cluster. A member has this condition only while its
    /// local UI has replaced some: the updates of its cluster show the rest.
    public static let siteApplied = ConditionType("SiteApplied")
    /// No component of the host's agent keeps failing.
    public static let agentHealthy = ConditionType("AgentHealthy")

    // MARK: ClusterUpdate

    /// An update may start, or a CertificateSigningRequest may be signed.
    public static let approved = ConditionType("Approved")
    /// The rollout has stopped after a failure.
    public static let halted = ConditionType("Halted")
    /// Every host has committed the update.
    public static let completed = ConditionType("Completed")

    // MARK: Cluster and Machine

    /// The HostCluster or the HostMachine is provisioned.
    public static let infrastructureReady = ConditionType("InfrastructureReady")
    /// The EdgeControlPlane is available.
    public static let controlPlaneAvailable = ConditionType("ControlPlaneAvailable")
    /// The bootstrap Secret exists.
    public static let bootstrapConfigReady = ConditionType("BootstrapConfigReady")
    /// Of a Node: its pod network does not work.
    public static let networkUnavailable = ConditionType("NetworkUnavailable")
    /// The Ready condition of the Machine's Node.
    public static let nodeReady = ConditionType("NodeReady")
    /// The host is running the disruptive steps of a task.
    public static let updating = ConditionType("Updating")
    /// The host is in maintenance.
    public static let inMaintenance = ConditionType("InMaintenance")

    // MARK: EdgeControlPlane and MachineHealthCheck

    /// The first host has initialized the cluster.
    public static let initialized = ConditionType("Initialized")
    /// All members of the datastore are healthy.
    public static let etcdClusterHealthy = ConditionType("EtcdClusterHealthy")
    /// All control-plane Machines are ready.
    public static let machinesReady = ConditionType("MachinesReady")
    /// There are fewer Machines than requested.
    public static let scalingUp = ConditionType("ScalingUp")
    /// There are more Machines than requested.
    public static let scalingDown = ConditionType("ScalingDown")
    /// A host cannot be removed safely.
    public static let scaleRefused = ConditionType("ScaleRefused")
    /// No Kubernetes certificate has expired or is about to.
    public static let certificatesValid = ConditionType("CertificatesValid")
    /// Few enough Machines are unhealthy to replace them.
    public static let remediationAllowed = ConditionType("RemediationAllowed")

    // MARK: Kubernetes' own kinds

    /// A CertificateSigningRequest is denied.
    public static let denied = ConditionType("Denied")
    /// The signer cannot sign an approved CertificateSigningRequest.
    public static let failed = ConditionType("Failed")
    /// The API server serves the kind of a CustomResourceDefinition.
    public static let established = ConditionType("Established")
}
