/// The reason of a ``Condition``: one word in CamelCase that programs branch on.
///
/// The set is open. A condition may pass on a ``WaitReason``, a phase, or the reason of a foreign condition, and a
/// string literal denotes a reason that another program defines.
public struct ConditionReason: Sendable, Hashable, CustomStringConvertible, ExpressibleByStringLiteral {
    public let rawValue: String

    public init(_ rawValue: String) { self.rawValue = rawValue }
    public init(stringLiteral rawValue: String) { self.rawValue = rawValue }

    /// Creates the reason that has the name of an enumeration's case, such as a ``WaitReason`` or a phase.
    public init(named value: some RawRepresentable<String>) { rawValue = value.rawValue }

    public var description: String { rawValue }
}

extension ConditionReason {
    // MARK: Several kinds

    public static let ready = ConditionReason("Ready")
    public static let notReady = ConditionReason("NotReady")
    public static let available = ConditionReason("Available")
    public static let notAvailable = ConditionReason("NotAvailable")
    public static let upToDate = ConditionReason("UpToDate")
    public static let notUpToDate = ConditionReason("NotUpToDate")
    public static let paused = ConditionReason("Paused")
    public static let notPaused = ConditionReason("NotPaused")
    public static let healthy = ConditionReason("Healthy")
    public static let notHealthy = ConditionReason("NotHealthy")
    public static let valid = ConditionReason("Valid")

    // MARK: EdgeCluster

    public static let running = ConditionReason("Running")
    public static let resolving = ConditionReason("Resolving")
    public static let healthRed = ConditionReason("HealthRed")
    public static let healthUnknown = ConditionReason("HealthUnknown")
    public static let hostJoining = ConditionReason("HostJoining")
    public static let updateMissing = ConditionReason("UpdateMissing")
    public static let updateHalted = ConditionReason("UpdateHalted")
    public static let invalidSpec = ConditionReason("InvalidSpec")
    public static let invalid = ConditionReason("Invalid")
    public static let resolved = ConditionReason("Resolved")
    public static let resolvedWithWarnings = ConditionReason("ResolvedWithWarnings")
    public static let claimed = ConditionReason("Claimed")
    public static let hostUnavailable = ConditionReason("HostUnavailable")
    public static let notRequested = ConditionReason("NotRequested")

    // MARK: EdgeHost

    public static let heartbeatReceived = ConditionReason("HeartbeatReceived")
    public static let heartbeatMissing = ConditionReason("HeartbeatMissing")
    public static let noHeartbeatSinceStart = ConditionReason("NoHeartbeatSinceStart")
    public static let applied = ConditionReason("Applied")
    public static let rolledBack = ConditionReason("RolledBack")
    public static let drifted = ConditionReason("Drifted")
    public static let componentFailing = ConditionReason("ComponentFailing")
    public static let trying = ConditionReason("Trying")
    public static let credentialsMissing = ConditionReason("CredentialsMissing")

    // MARK: ClusterUpdate

    public static let pendingApproval = ConditionReason("PendingApproval")
    public static let approved = ConditionReason("Approved")
    public static let outsideWindow = ConditionReason("OutsideWindow")
    public static let superseded = ConditionReason("Superseded")
    public static let forceDetached = ConditionReason("ForceDetached")
    public static let aborted = ConditionReason("Aborted")
    public static let completed = ConditionReason("Completed")
    public static let notCompleted = ConditionReason("NotCompleted")
    public static let notHalted = ConditionReason("NotHalted")
    public static let hostFailed = ConditionReason("HostFailed")
    public static let hostReverted = ConditionReason("HostReverted")
    public static let drainTimeout = ConditionReason("DrainTimeout")
    public static let layerFailed = ConditionReason("LayerFailed")
    public static let kubernetesRefused = ConditionReason("KubernetesRefused")

    // MARK: Cluster and Machine

    public static let notReported = ConditionReason("NotReported")
    public static let podNetworkStarting = ConditionReason("PodNetworkStarting")
    public static let nodeMissing = ConditionReason("NodeMissing")
    public static let updating = ConditionReason("Updating")
    public static let notUpdating = ConditionReason("NotUpdating")
    public static let requested = ConditionReason("Requested")
    public static let ended = ConditionReason("Ended")
    public static let waitingForPreDrainHook = ConditionReason("WaitingForPreDrainHook")
    public static let drainingNode = ConditionReason("DrainingNode")
    public static let waitingForVolumeDetach = ConditionReason("WaitingForVolumeDetach")
    public static let waitingForPreTerminateHook = ConditionReason("WaitingForPreTerminateHook")
    public static let waitingForInfrastructureDeletion = ConditionReason("WaitingForInfrastructureDeletion")
    public static let waitingForBootstrapDeletion = ConditionReason("WaitingForBootstrapDeletion")
    public static let deletingNode = ConditionReason("DeletingNode")

    // MARK: EdgeControlPlane and MachineHealthCheck

    public static let initialized = ConditionReason("Initialized")
    public static let notInitialized = ConditionReason("NotInitialized")
    public static let membersUnhealthy = ConditionReason("MembersUnhealthy")
    public static let scalingUp = ConditionReason("ScalingUp")
    public static let notScalingUp = ConditionReason("NotScalingUp")
    public static let scalingDown = ConditionReason("ScalingDown")
    public static let notScalingDown = ConditionReason("NotScalingDown")
    public static let notRefused = ConditionReason("NotRefused")
    public static let expired = ConditionReason("Expired")
    public static let renewalFailed = ConditionReason("RenewalFailed")
    public static let renewalNotRequested = ConditionReason("RenewalNotRequested")
    public static let remediationAllowed = ConditionReason("RemediationAllowed")
    public static let tooManyUnhealthy = ConditionReason("TooManyUnhealthy")

    // MARK: CertificateSigningRequest

    public static let requestedThroughHub = ConditionReason("RequestedThroughHub")
    public static let refusedBySite = ConditionReason("RefusedBySite")
    public static let nameTaken = ConditionReason("NameTaken")
    public static let signerValidationFailure = ConditionReason("SignerValidationFailure")
}
