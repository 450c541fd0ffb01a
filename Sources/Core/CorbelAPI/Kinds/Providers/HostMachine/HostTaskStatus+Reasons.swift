/// The values of `reason`.
extension HostTaskStatus {
    // MARK: Reasons of a task in progress

    /// The task is prepared, and its gate is still closed.
    public static let waitingForGate = "WaitingForGate"
    /// The host stays up because the datastore would lose its quorum without it.
    public static let waitingForDatastore = "WaitingForDatastore"
    /// The host is rolling the task back.
    public static let reverting = "Reverting"
    /// The task is blocked because the agent cannot write its journal.
    public static let journalNotWritable = "JournalNotWritable"

    // MARK: Reasons of a refused task

    /// A required field of the task is missing or invalid.
    public static let invalidTask = "InvalidTask"
    /// The agent is older than the task's type.
    public static let unknownTask = "UnknownTask"
    /// The host has already seen a task from a newer leader.
    public static let staleFencingToken = "StaleFencingToken"
    /// A reset names a cluster that the host is not a member of.
    public static let belongsToAnotherCluster = "BelongsToAnotherCluster"
    /// Initializing the cluster on this host would create a second cluster.
    public static let clusterAlreadyInitialized = "ClusterAlreadyInitialized"
    /// One slot is on trial, and the other is the only good one.
    public static let noSpareSlot = "NoSpareSlot"
    /// The image has failed on this host before.
    public static let imageFailedBefore = "ImageFailedBefore"

    // MARK: Reasons of a failed or reverted task, besides the kinds of a failed action, such as `NoSpace`

    /// Another task replaced this one before its gate opened.
    public static let superseded = "Superseded"
    /// The host booted a slot that the task does not expect.
    public static let interrupted = "Interrupted"
    /// The boot loader fell back from the new slot.
    public static let bootFailed = "BootFailed"
    /// The boot loader skipped the new slot because it cannot record boot attempts.
    public static let bootLoaderCannotWrite = "BootLoaderCannotWrite"
    /// The agent cannot write the boot variables.
    public static let bootVariablesNotWritable = "BootVariablesNotWritable"
    /// The new slot was healthy, but could not be committed.
    public static let commitFailed = "CommitFailed"
    /// The host did not become healthy in time.
    public static let notHealthy = "NotHealthy"
    /// The cluster did not become healthy in time.
    public static let clusterNotHealthy = "ClusterNotHealthy"
    /// The host's health was still unknown at the hard limit.
    public static let healthUnknown = "HealthUnknown"
    /// The host is unhealthy after the rollback too.
    public static let unhealthyAfterRevert = "UnhealthyAfterRevert"
}
