public import APIServer
import CorbelAPI
import HostStateMachine

/// What an agent knows about its host, as Prometheus metrics (`docs/reference/metrics.md`).
///
/// Anybody on the site's network can read them, so they contain no versions and no messages.
public struct HostMetrics: Sendable {
    var host: String
    var cluster = ""
    var report: HostReport?
    var health = HealthReport()
    var resources = ResourceUsage()
    var isLeader = false
    var databaseSize: DatabaseSize?

    public var gauges: [Metric] {
        let expiry = report?.certificates.map { Int($0.expires.microseconds / 1_000_000) }
        return [
            Metric("corbel_agent_info", "Always 1.", labels: ["cluster", "host"], values: [([cluster, host], 1)]),
            Metric("corbel_agent_site_leader", "1 if the host runs its site's controllers.", isLeader ? 1 : 0),
            Metric(
                "corbel_agent_healthy", "1 if a component is healthy, 0 if it fails; absent if that is unknown.",
                labels: ["component"], values: signals),
            Metric(
                "corbel_agent_system_on_trial", "1 if the booted slot is not the committed one.",
                report.map { $0.booted == $0.committed ? 0 : 1 }),
            Metric(
                "corbel_agent_task", "1 for the phase of the host's current or last task.", labels: ["phase"],
                values: report?.task.map { [([$0.phase.rawValue], 1)] } ?? []),
            Metric(
                "corbel_agent_certificate_expiry_timestamp_seconds",
                "Unix time at which the first of the host's Kubernetes certificates expires.", expiry),
            usage,
        ] + etcd
    }

    private var etcd: [Metric] {
        let alarms = databaseSize == nil ? [] : DatastoreStatus.Alarm.allCases
        return [
            Metric(
                "corbel_agent_etcd_size_bytes", "The size of the member's database.", databaseSize.map { Int($0.total) }
            ),
            Metric(
                "corbel_agent_etcd_in_use_bytes", "The part of the database that holds data.",
                databaseSize.map { Int($0.inUse) }),
            Metric(
                "corbel_agent_etcd_quota_bytes", "The size at which etcd refuses writes.",
                databaseSize.map { Int($0.quota) }),
            Metric(
                "corbel_agent_etcd_alarm", "1 while etcd refuses writes because of this alarm.", labels: ["alarm"],
                values: alarms.map { ([$0.rawValue], $0 == health.datastoreAlarm ? 1 : 0) }),
        ]
    }

    private var signals: [(labels: [String], number: Int)] {
        let all: [(String, HealthSignal?)] = [
            ("hub", health.hub), ("network", health.network), ("stages", health.stages),
            ("node_service", health.nodeService), ("node", health.node), ("system_pods", health.systemPods),
            ("datastore_member", health.datastoreMember), ("quorum", health.quorum), ("api_server", health.apiServer),
        ]
        return all.compactMap { name, signal in
            guard let signal, signal != .unknown else { return nil }
            return ([name], signal == .healthy ? 1 : 0)
        }
    }

    private var usage: Metric {
        let percents = [("cpu", resources.cpu), ("memory", resources.memory), ("disk", resources.disk)]
        var gauge = Metric(
            "corbel_agent_resource_usage_ratio", "The usage that the health check judges, from 0 to 1.",
            labels: ["resource"], values: percents.compactMap { name, percent in percent.map { ([name], $0) } })
        gauge.divisor = 100
        return gauge
    }
}
