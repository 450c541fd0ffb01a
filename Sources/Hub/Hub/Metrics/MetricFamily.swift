/// The metrics of the fleet, by their names in Prometheus. ``MetricSample`` computes their values.
enum MetricFamily: String, CaseIterable {
    case hosts = "corbel_hosts"
    case unreachableHosts = "corbel_host_unreachable_since_timestamp_seconds"
    case clusters = "corbel_clusters"
    case clusterInfo = "corbel_cluster_info"
    case clusterHosts = "corbel_cluster_hosts"
    case unhealthyClusters = "corbel_cluster_unhealthy"
    case failingChecks = "corbel_cluster_check_failing"
    case updates = "corbel_updates"
    case blockedUpdates = "corbel_update_created_timestamp_seconds"
    case rollouts = "corbel_fleet_rollout_info"
    case quarantines = "corbel_image_quarantined"
    case failingReceivers = "corbel_alert_receiver_failing"
    case certificates = "corbel_certificate_expiry_timestamp_seconds"
    case backup = "corbel_backup_last_success_timestamp_seconds"
    case freeSpace = "corbel_disk_free_bytes"

    var descriptor: (labels: [String], help: String) {
        switch self {
        case .hosts: (["namespace", "state", "reachable"], "Number of hosts by state and reachability.")
        case .unreachableHosts:
            (["namespace", "cluster", "host"], "Unix time since which a ready or in-use host is unreachable.")
        case .clusters:
            (["namespace", "phase", "health"], "Number of clusters by phase and health.")
        case .clusterInfo:
            (["namespace", "cluster", "phase", "health", "kubernetes"], "1 for each cluster whose Kubernetes runs.")
        case .clusterHosts: (["namespace", "cluster", "ready"], "Number of such a cluster's hosts by readiness.")
        case .unhealthyClusters:
            (["namespace", "cluster", "reason"], "1 if the cluster is Red or its site is unreachable.")
        case .failingChecks:
            (["namespace", "cluster", "check", "level"], "1 for each health check that is Yellow or Red.")
        case .updates: (["namespace", "phase"], "Number of unfinished updates by phase.")
        case .blockedUpdates:
            (
                ["namespace", "cluster", "update", "phase"],
                "Unix creation time of an update that is halted or pending approval."
            )
        case .rollouts: (["namespace", "rollout", "phase"], "1 for each fleet rollout that is not complete.")
        case .quarantines: (["namespace", "quarantine"], "1 for each quarantined OS image.")
        case .failingReceivers: (["namespace", "receiver"], "1 for each AlertReceiver whose last delivery has failed.")
        case .certificates:
            (
                ["namespace", "cluster", "certificate"],
                "Unix expiry time of a certificate; for a cluster, the earliest expiry."
            )
        case .backup: ([], "Unix time of the last successful backup; 0 if there is none.")
        case .freeSpace: ([], "Free bytes on the file system of the hub's data directory.")
        }
    }
}
