extension HostTaskStatus {
    /// Why a task is in its phase.
    public enum Reason: String, CaseIterable, FieldValue {
        // MARK: Reasons of a task in progress

        /// The task is prepared, and its gate is still closed.
        case waitingForGate = "WaitingForGate"
        /// The host stays up because the datastore would lose its quorum without it.
        case waitingForDatastore = "WaitingForDatastore"
        /// The host is rolling the task back.
        case reverting = "Reverting"
        /// The task is blocked because the agent cannot write its journal.
        case journalNotWritable = "JournalNotWritable"

        // MARK: Reasons of a refused task

        /// A required field of the task is missing or invalid.
        case invalidTask = "InvalidTask"
        /// The agent is older than the task's type, or than one of its fields.
        case unknownTask = "UnknownTask"
        /// The host has already seen a task from a newer leader.
        case staleFencingToken = "StaleFencingToken"
        /// A reset names a cluster that the host is not a member of.
        case belongsToAnotherCluster = "BelongsToAnotherCluster"
        /// Initializing the cluster on this host would create a second cluster.
        case clusterAlreadyInitialized = "ClusterAlreadyInitialized"
        /// One slot is on trial, and the other is the only good one.
        case noSpareSlot = "NoSpareSlot"
        /// The image has failed on this host before.
        case imageFailedBefore = "ImageFailedBefore"

        // MARK: Reasons of a failed or reverted task

        /// Another task replaced this one before its gate opened.
        case superseded = "Superseded"
        /// The host booted a slot that the task does not expect.
        case interrupted = "Interrupted"
        /// The boot loader fell back from the new slot.
        case bootFailed = "BootFailed"
        /// The boot loader skipped the new slot because it cannot record boot attempts.
        case bootLoaderCannotWrite = "BootLoaderCannotWrite"
        /// The agent cannot write the boot variables.
        case bootVariablesNotWritable = "BootVariablesNotWritable"
        /// The new slot was healthy, but could not be committed.
        case commitFailed = "CommitFailed"
        /// The host did not become healthy in time.
        case notHealthy = "NotHealthy"
        /// The cluster did not become healthy in time.
        case clusterNotHealthy = "ClusterNotHealthy"
        /// The new OS image did not reach the hub, although the previous one did.
        case hubUnreachable = "HubUnreachable"
        /// The host's health was still unknown at the hard limit.
        case healthUnknown = "HealthUnknown"
        /// A step of a stage has failed that is not optional.
        case stageFailed = "StageFailed"
        /// The new agent has not started, or has not reached its cluster and the hub.
        case agentFailed = "AgentFailed"
        /// The host has refused new site properties, or has undone them after their trial.
        case sitePropertiesFailed = "SitePropertiesFailed"
        /// The host is unhealthy after the rollback too.
        case unhealthyAfterRevert = "UnhealthyAfterRevert"

        // MARK: Reasons of a task that failed because one of its actions did

        case noSpace = "NoSpace"
        case digestMismatch = "DigestMismatch"
        case network = "Network"
        case timeout = "Timeout"
        /// The cluster's API server is unreachable, or its datastore has no quorum.
        case unavailable = "Unavailable"
        case commandFailed = "CommandFailed"
        case io = "InputOutput"
        case invalid = "Invalid"
        case notFound = "NotFound"
        case cancelled = "Cancelled"
    }
}
