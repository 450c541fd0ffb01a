import CorbelAPI

/// One value that an object or a file contributes to a metric family.
struct MetricSample: Sendable, Hashable {
    var family: MetricFamily
    /// The label values. None comes from free text in a status, which a host could use to create unbounded series.
    var labels: [String]
    var value: Int

    init(_ family: MetricFamily, _ labels: [String], _ value: Int = 1) {
        self.family = family
        self.labels = labels
        self.value = value
    }

    init(_ family: MetricFamily, _ labels: [String], _ time: Timestamp) {
        self.init(family, labels, Int(time.microseconds / 1_000_000))
    }
}

extension MetricSample {
    static func all(of object: Unstructured) -> [MetricSample] {
        switch object.groupKind {
        case EdgeHost.groupKind: all(of: EdgeHost(object))
        case EdgeCluster.groupKind: all(of: EdgeCluster(object))
        case ClusterUpdate.groupKind: all(of: ClusterUpdate(object))
        case FleetRollout.groupKind where FleetRollout(object).phase != .completed:
            [MetricSample(.rollouts, [object.namespace, object.name, FleetRollout(object).phase.rawValue])]
        case ImageQuarantine.groupKind where !ImageQuarantine(object).isReleased:
            [MetricSample(.quarantines, [object.namespace, object.name])]
        case AlertReceiver.groupKind where object.condition(.ready)?.status == .isFalse:
            [MetricSample(.failingReceivers, [object.namespace, object.name])]
        default: []
        }
    }

    private static func all(of host: EdgeHost) -> [MetricSample] {
        let reachable = host.condition(.reachable)
        let status = reachable?.status ?? .unknown
        let count = MetricSample(.hosts, [host.namespace, host.state.rawValue, status.rawValue])
        // A host that is revoked or in maintenance may be off on purpose.
        guard status == .isFalse, [.ready, .inUse].contains(host.state), let since = reachable?.lastTransitionTime
        else {
            return [count]
        }
        return [
            count, MetricSample(.unreachableHosts, [host.namespace, host.consumerCluster ?? "", host.name], since),
        ]
    }

    private static func all(of cluster: EdgeCluster) -> [MetricSample] {
        let (namespace, name) = (cluster.namespace, cluster.name)
        let health = cluster.health ?? HealthStatus()
        var samples = [MetricSample(.clusters, [namespace, cluster.phase.rawValue, health.level.rawValue])]
        if health.findings.contains(where: { $0.reason == .siteUnreachable }) {
            let reason = HealthStatus.Reason.siteUnreachable
            samples.append(MetricSample(.unhealthyClusters, [namespace, name, reason.rawValue]))
        } else if health.level == .red {
            samples.append(MetricSample(.unhealthyClusters, [namespace, name, health.level.rawValue]))
        }
        if let version = cluster.kubernetesVersion.flatMap({ SemanticVersion($0, allowingV: true) }) {
            let kubernetes = "\(version.major).\(version.minor).\(version.patch)"
            samples += [
                MetricSample(
                    .clusterInfo, [namespace, name, cluster.phase.rawValue, health.level.rawValue, kubernetes]),
                MetricSample(.clusterHosts, [namespace, name, "True"], cluster.readyHosts),
                MetricSample(.clusterHosts, [namespace, name, "False"], cluster.hostCount &- cluster.readyHosts),
            ]
        }
        // The checks of an unreachable site are out of date. A site could list a check twice.
        for checkName in HealthCheck.Name.allCases where cluster.reportedHealth == nil {
            let level = cluster.healthChecks.first { $0.name == checkName }?.level ?? .unknown
            guard level == .yellow || level == .red else { continue }
            samples.append(MetricSample(.failingChecks, [namespace, name, checkName.rawValue, level.rawValue]))
        }
        if let expiry = cluster.certificates?.expires {
            samples.append(MetricSample(.certificates, [namespace, name, "kubernetes"], expiry))
        }
        if let expiry = cluster.site?.caExpires {
            samples.append(MetricSample(.certificates, [namespace, name, "kubernetes-ca"], expiry))
        }
        return samples
    }

    private static func all(of update: ClusterUpdate) -> [MetricSample] {
        guard !update.isFinal else { return [] }
        let (namespace, phase) = (update.namespace, update.phase.rawValue)
        let count = MetricSample(.updates, [namespace, phase])
        guard update.phase == .halted || update.awaitsApproval, let created = update.creationTimestamp else {
            return [count]
        }
        return [count, MetricSample(.blockedUpdates, [namespace, update.clusterName, update.name, phase], created)]
    }
}
