import APIServer
import CorbelAPI

/// The metrics of the fleet. The census keeps only the readings of each object, so a request for `/metrics`
/// reads no objects.
struct FleetCensus: Sendable {
    static let kinds = [EdgeHost.groupKind, EdgeCluster.groupKind, ClusterUpdate.groupKind]

    private var readings: [ObjectKey: [Reading]] = [:]

    /// Replaces all known objects of a kind.
    mutating func replace(_ kind: GroupKind, with objects: [Unstructured]) {
        readings = readings.filter { $0.key.kind != kind }
        for object in objects { take(object) }
    }

    mutating func take(_ object: Unstructured) { readings[object.key] = Reading.all(of: object) }

    mutating func remove(_ object: Unstructured) { readings[object.key] = nil }

    /// Returns every family, including readings that do not come from objects. Readings with the same labels
    /// are added up.
    func gauges(with others: [Reading]) -> [Gauge] {
        var sums: [Reading.Family: [[String]: Int]] = [:]
        for some in [others] + readings.values {
            for reading in some { sums[reading.family, default: [:]][reading.labels, default: 0] += reading.number }
        }
        return Reading.Family.allCases.map { family in
            let values = (sums[family] ?? [:]).sorted { $0.key.lexicographicallyPrecedes($1.key) }
            return Gauge(
                family.rawValue, family.meaning.help, labels: family.meaning.labels,
                values: values.map { ($0.key, $0.value) })
        }
    }
}

/// What one object, or one file, contributes to a family of gauges.
struct Reading: Sendable, Hashable {
    enum Family: String, CaseIterable {
        case hosts = "corbel_hosts"
        case silentHosts = "corbel_host_unreachable_since_timestamp_seconds"
        case clusters = "corbel_clusters"
        case unhealthyClusters = "corbel_cluster_unhealthy"
        case updates = "corbel_updates"
        case waitingUpdates = "corbel_update_created_timestamp_seconds"
        case certificates = "corbel_certificate_expiry_timestamp_seconds"
        case backup = "corbel_backup_last_success_timestamp_seconds"
        case freeSpace = "corbel_disk_free_bytes"

        var meaning: (labels: [String], help: String) {
            switch self {
            case .hosts: (["namespace", "state", "reachable"], "Hosts by state and reachability.")
            case .silentHosts:
                (["namespace", "cluster", "host"], "When a host became unreachable that is ready or in use.")
            case .clusters:
                (["namespace", "phase", "health"], "Clusters by phase and health.")
            case .unhealthyClusters:
                (["namespace", "cluster", "reason"], "1 for a cluster that is Red or whose site is unreachable.")
            case .updates: (["namespace", "phase"], "Unfinished updates by phase.")
            case .waitingUpdates:
                (
                    ["namespace", "cluster", "update", "phase"],
                    "When an update was created that is waiting for an operator."
                )
            case .certificates:
                (
                    ["namespace", "cluster", "certificate"],
                    "When a certificate expires; for each cluster, the first one to expire."
                )
            case .backup: ([], "When the last backup was made; 0 if there is none.")
            case .freeSpace: ([], "The free space on the disk of the hub's data directory.")
            }
        }
    }

    var family: Family
    /// The values of the family's labels. None is free text, since a host may write anything into its status.
    var labels: [String]
    var number: Int

    init(_ family: Family, _ labels: [String], _ number: Int = 1) {
        self.family = family
        self.labels = labels
        self.number = number
    }

    init(_ family: Family, _ labels: [String], _ moment: Timestamp) {
        self.init(family, labels, Int(moment.microseconds / 1_000_000))
    }
}

extension Reading {
    static func all(of object: Unstructured) -> [Reading] {
        switch object.groupKind {
        case EdgeHost.groupKind: all(of: EdgeHost(object))
        case EdgeCluster.groupKind: all(of: EdgeCluster(object))
        case ClusterUpdate.groupKind: all(of: ClusterUpdate(object))
        default: []
        }
    }

    private static func all(of host: EdgeHost) -> [Reading] {
        let reachable = host.condition("Reachable")
        let status = reachable?.status ?? .unknown
        let count = Reading(.hosts, [host.namespace, host.state.rawValue, status.rawValue])
        // A host that is revoked or in maintenance may be off on purpose.
        guard status == .isFalse, [.ready, .inUse].contains(host.state), let since = reachable?.lastTransitionTime
        else {
            return [count]
        }
        return [count, Reading(.silentHosts, [host.namespace, host.consumerCluster ?? "", host.name], since)]
    }

    private static func all(of cluster: EdgeCluster) -> [Reading] {
        let (namespace, name, health) = (cluster.namespace, cluster.name, cluster.json["status", "health"])
        let level = ["Green", "Yellow", "Red"].first { health?["level"] == .string($0) } ?? "Unknown"
        var readings = [Reading(.clusters, [namespace, cluster.phase.rawValue, level])]
        let reasons = (health?["reasons"]?.arrayValue ?? []).map { $0["reason"] }
        if reasons.contains("SiteUnreachable") {
            readings.append(Reading(.unhealthyClusters, [namespace, name, "SiteUnreachable"]))
        } else if level == "Red" {
            readings.append(Reading(.unhealthyClusters, [namespace, name, level]))
        }
        let end = cluster.json["status", "certificates", "expires"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        if let end { readings.append(Reading(.certificates, [namespace, name, "kubernetes"], end)) }
        return readings
    }

    private static func all(of update: ClusterUpdate) -> [Reading] {
        guard !update.isFinal else { return [] }
        let (namespace, phase) = (update.namespace, update.phase.rawValue)
        let count = Reading(.updates, [namespace, phase])
        guard update.phase == .halted || update.awaitsApproval, let created = update.creationTimestamp else {
            return [count]
        }
        return [count, Reading(.waitingUpdates, [namespace, update.clusterName, update.name, phase], created)]
    }
}
