/// An action of a user.
enum UserAction: Sendable, Hashable {
    case setVariable(String, String)
    /// Approve the pending update; with its downtime, also outside the maintenance windows.
    case approve(downtime: Bool)
    /// Approve the open update as a repair.
    case approveRepair
    /// Set a daily maintenance window that first opens after a delay.
    case window(after: Duration, for: Duration)
    case pause
    case resume
    case abort
    /// Allow a halted rollout another attempt.
    case retry
    /// Add hosts to a pool.
    case add([String], pool: String)
    /// Remove hosts from the pools that name them.
    case remove([String])
    /// Replace a host by another.
    case replace(String, by: String)
    /// Start or end a host's maintenance.
    case maintain(host: String, Bool)
    /// Add spares to a pool, and enable `replaceFailedHosts`.
    case standBy([String], pool: String)
    /// Let this many hosts of a pool be unavailable at a time.
    case maxUnavailable(pool: String, Int)
    /// Delete the cluster.
    case delete
    /// Create the cluster again, as soon as it is gone.
    case create
    /// Back the hub up.
    case backup
    /// Replace the hub with its last backup.
    case restore
    /// Force-detach the site.
    case forceDetach
    /// Restore the cluster from a snapshot, on the same hosts.
    case restoreCluster
    /// Start a FleetRollout of the pending updates of all clusters.
    case rollOut

    // At the site, bypassing the hub:

    /// Run a workload of the user's own with this many pods.
    case run(String, pods: Int)
    /// Set `maxUnavailable` of a workload's PodDisruptionBudget.
    case budget(String, pods: Int)
    /// Scale a layer's Deployment, which makes it drift from the profile.
    case drift(String, pods: Int)
    /// Scale a pool to this many hosts.
    case scale(pool: String, to: Int)
    case cordon(host: String)
    case uncordon(host: String)
    /// Hold updates in a host's local UI.
    case hold(host: String, for: Duration)
    /// Restart a host in its local UI.
    case restart(host: String)
    /// Shut a host down there, and switch it on again a while after it has gone off.
    case switchOff(host: String, for: Duration)
}
