/// What a check has found in a change: a warning of a plan, a problem that would block or endanger an update, or the
/// reason why it has no forecast.
public struct Finding: NestedObject {
    public final class Fields: Sendable {
        public let severity = Field<Severity>("severity", "Whether the problem blocks the change.", ifAbsent: .risks)
        public let reason = Field<Reason?>("reason", "The kind of problem.")
        public let host = Field<String?>("host", "The host that has the problem.")
        public let field = Field<String>(
            "field", "The path of the field that has the problem, such as `spec.layers[1].values`.", .omitEmpty)
        public let line = Field<Int?>("line", "The line of that field's text, counted from 1.")
        public let message = Field<String>("message", "A human-readable message with details.")
        public let remedy = Field<String>("remedy", "What resolves the problem.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(_ severity: Severity, _ reason: Reason?, host: String? = nil, message: String, remedy: String = "") {
        json = [:]
        self.severity = severity
        self.reason = reason
        self.host = host
        self.message = message
        self.remedy = remedy
    }

    public enum Severity: String, CaseIterable, FieldValue {
        /// The change is refused, or does not complete, until the remedy is applied.
        case blocks = "Blocks"
        /// The update may complete late, or not at all.
        case risks = "Risks"
        /// It may be intended, or the hub cannot tell. It does not make a forecast unsafe.
        case warns = "Warns"
    }

    public enum Reason: String, CaseIterable, FieldValue {
        // The preflight checks.

        /// Reconciliation of the cluster is paused.
        case clusterPaused = "ClusterPaused"
        /// A node or a layer is not ready, or containers do not start.
        case clusterUnhealthy = "ClusterUnhealthy"
        /// No API server of the site is ready, so only a repair can apply the change.
        case kubernetesDown = "KubernetesDown"
        /// The site is unreachable.
        case healthUnknown = "HealthUnknown"
        /// A host that has to join, or that the update disrupts, has not registered.
        case hostNotRegistered = "HostNotRegistered"
        /// A host that has to join belongs to another cluster.
        case hostInUse = "HostInUse"
        /// A host that has to join is not approved, or is revoked.
        case hostNotApproved = "HostNotApproved"
        /// A host is unreachable. This blocks the update if the pool's `maxUnavailable` is exhausted.
        case hostUnreachable = "HostUnreachable"
        case hostInMaintenance = "HostInMaintenance"
        /// Somebody has left a node cordoned, so it takes no pods from a host that is drained.
        case nodeCordoned = "NodeCordoned"
        /// A host's last attempt with this image or this version of Kubernetes was rolled back.
        case rolledBackBefore = "RolledBackBefore"
        /// A certificate expires within a day or, for Kubernetes certificates, before the forecast end of the update.
        case certificateExpires = "CertificateExpires"
        /// The datastore would lose its quorum without one more member: a member is unhealthy, or there are only two.
        case quorumAtRisk = "QuorumAtRisk"
        /// A new cluster has three or more control-plane hosts, but no `controlPlaneEndpoint`.
        case endpointMissing = "EndpointMissing"
        /// A host has to download an OS image that the hub does not have.
        case imageMissing = "ImageMissing"
        /// The same for the Kubernetes image.
        case kubernetesImageMissing = "KubernetesImageMissing"
        /// The same for the agent image.
        case agentImageMissing = "AgentImageMissing"
        /// An image file is of another kind or architecture than its field needs, or was changed after it was signed.
        case imageUnusable = "ImageUnusable"
        /// A host trusts only other keys than the one that has signed an image.
        case imageNotTrusted = "ImageNotTrusted"
        /// An agent lacks a capability that a field needs.
        case agentCapabilityMissing = "AgentCapabilityMissing"
        /// The hub does not support the version of an agent, or an agent image is older than the OS image's agent.
        case agentVersionSkew = "AgentVersionSkew"
        /// The OS image is quarantined in the project.
        case imageQuarantined = "ImageQuarantined"
        /// The profile does not suit a host's architecture, or the way in which its agent is installed.
        case platformMismatch = "PlatformMismatch"
        /// A host or its OS image lacks what a layer declares in `pack.hostRequirements`, or what Kubernetes needs.
        case hostRequirementUnmet = "HostRequirementUnmet"
        /// The version of containerd, or the step to it, is not one that its project supports.
        case containerdVersion = "ContainerdVersion"
        /// The same for etcd.
        case etcdVersion = "EtcdVersion"
        /// The image does not fit into a host's slot, or into its space for downloads.
        case diskTooSmall = "DiskTooSmall"
        /// An OS upgrade discards files that were changed in a host's `/etc`.
        case filesDiscarded = "FilesDiscarded"
        /// The provider refuses the credentials or a machine template, or does not respond.
        case providerFailed = "ProviderFailed"
        /// A host's disk is almost full.
        case diskFull = "DiskFull"
        /// Fencing is enabled, but cannot switch off a host.
        case fencingUnavailable = "FencingUnavailable"
        /// A host's address is that of the endpoint or of another host, or in the range of the pods or the services.
        case addressConflict = "AddressConflict"
        /// A member gets another address, or cannot get one.
        case addressChange = "AddressChange"
        /// While a host is drained, one of its pods fits on no other node.
        case podDoesNotFit = "PodDoesNotFit"
        /// A PodDisruptionBudget would refuse an eviction for as long as a drain lasts.
        case drainBlocked = "DrainBlocked"
        /// A drain deletes a pod that no controller replaces.
        case podNotReplaced = "PodNotReplaced"
        /// A drain evicts the only replica of the cluster's DNS.
        case dnsInterrupted = "DNSInterrupted"
        /// A virtual machine on a host that goes down is not live-migrated: it stops, or blocks the drain.
        case virtualMachineNotMigrated = "VirtualMachineNotMigrated"
        /// A host that leaves has the only copy of a volume.
        case localVolumeLost = "LocalVolumeLost"
        /// A layer's `readyToProceed` probe fails already, so the first host would wait.
        case probeFailing = "ProbeFailing"
        /// The site has not reported its workloads, so only those of the layers are checked.
        case workloadsUnknown = "WorkloadsUnknown"
        /// The cluster's API server refuses an object of a layer.
        case objectRefused = "ObjectRefused"
        /// No layer defines the kind of an object in time.
        case kindMissing = "KindMissing"
        /// No layer creates the namespace of an object in time.
        case namespaceMissing = "NamespaceMissing"
        /// The hub's registry lacks container images that the revision adds.
        case containerImageMissing = "ContainerImageMissing"

        // The warnings of a plan.

        /// No template, and nothing in Corbel, reads a value.
        case unreadValue = "UnreadValue"
        /// Corbel replaces a value with its own.
        case overriddenValue = "OverriddenValue"
        /// Values could not be checked against their schema.
        case uncheckedSchema = "UncheckedSchema"
        /// Settings of Kubernetes do not fit each other, the cluster or its pod network.
        case settingsMismatch = "SettingsMismatch"
        /// A pack does not declare support for the version of Kubernetes.
        case unsupportedKubernetes = "UnsupportedKubernetes"
        /// A pack does not support an upgrade from the version that the cluster runs.
        case unsupportedUpgrade = "UnsupportedUpgrade"
        /// Several layers define the same object.
        case duplicateDefinition = "DuplicateDefinition"
        /// A layer's list of container images is incomplete or has unused entries.
        case imageList = "ImageList"
        /// A readiness probe does not suit the schema of its kind.
        case probeMismatch = "ProbeMismatch"
        /// Neither kube-proxy nor the network layer implements Services.
        case noServiceProxy = "NoServiceProxy"
        /// The Pod Security level of a namespace forbids the pods of a layer.
        case podSecurity = "PodSecurity"
        /// kube-proxy keeps running although the network layer replaces it.
        case kubeProxyRemains = "KubeProxyRemains"
        /// A step of a stage has no effect, or may do harm.
        case stageWarning = "StageWarning"
        /// The same for the cluster's user data.
        case userDataWarning = "UserDataWarning"
        /// The change removes a key from a user's own EncryptionConfiguration.
        case encryptionKeyDropped = "EncryptionKeyDropped"
        /// A layer writes to a directory that the OS image has to provide.
        case mountPointNeeded = "MountPointNeeded"
        /// A sensitive value ends up in an object that is no Secret.
        case sensitiveValueOutsideSecret = "SensitiveValueOutsideSecret"
        /// A chart generates a value that differs with each rendering.
        case generatedValue = "GeneratedValue"
        /// A chart looks up an object that no earlier layer has.
        case lookupFindsNothing = "LookupFindsNothing"
        /// Corbel's own tests do not cover the combination.
        case notTested = "NotTested"
        /// `spec.revert` holds the cluster at an earlier revision.
        case reverted = "Reverted"
        /// `spec.revertedEdits` keeps an edit of a profile out.
        case revertedEdit = "RevertedEdit"
        /// The change brings back what `spec.revert` has kept out.
        case revertEnded = "RevertEnded"

        // Why an update has no forecast.

        case clusterMissing = "ClusterMissing"
        case revisionMissing = "RevisionMissing"
        case tooManyHosts = "TooManyHosts"
        /// The simulated cluster does not reach the revision that the update starts from.
        case doesNotComeUp = "DoesNotComeUp"
        case timedOut = "TimedOut"
        /// The process of the rehearsal could not be started.
        case startFailed = "StartFailed"
        case forecastFailed = "ForecastFailed"
    }
}
