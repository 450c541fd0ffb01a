/// The result of one of the checks that a cluster's owner runs: an element of `EdgeCluster.status.healthChecks`.
public struct HealthCheck: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<Name?>("name", "What is checked.")
        public let level = Field<HealthStatus.Level>(
            "level", "The level of the check's worst finding. Unknown while there is nothing to check.",
            ifAbsent: .unknown)
        public let since = Field<Timestamp?>("since", "When the level last changed.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Name: String, CaseIterable, FieldValue {
        case nodeHeartbeat = "NodeHeartbeat"
        case podStatus = "PodStatus"
        case profileDrift = "ProfileDrift"
        case datastore = "Datastore"
        case resourceUsage = "ResourceUsage"
        case clockSkew = "ClockSkew"
    }
}

extension HealthStatus.Reason {
    /// The check that produces findings with this reason; `nil` for problems that are reported when they occur.
    public var check: HealthCheck.Name? {
        switch self {
        case .siteUnreachable, .noHosts, .hostBooting, .hostLeaving, .hostUnreachable, .nodeMissing, .nodeNotReady:
            .nodeHeartbeat
        case .systemPodNotReady, .crashLoopBackOff, .imagePullBackOff, .createContainerError, .podUnschedulable:
            .podStatus
        case .layerMissing, .layerNotReady, .profileDrift, .systemRolledBack: .profileDrift
        case .quorumLost, .datastoreMemberUnhealthy, .datastoreNearlyFull, .datastoreAlarm: .datastore
        case .snapshotOverdue, .restoreDrillFailed, .restoreDrillOverdue: .datastore
        case .resourceThreshold: .resourceUsage
        case .clockSkew, .clockUnverified: .clockSkew
        case .kubernetesDown, .restored, .stageFailed, .componentFailing, .dnsUpdateFailed, .certificateExpires,
            .certificateExpired, .caExpires, .updateHalted, .hardwareFault, .nodeCordoned, .hostInMaintenance,
            .siteShutDown, .volumeSnapshotFailed, .volumeBackupFailed, .volumeBackupOverdue, .volumeRestoring, .more:
            nil
        }
    }
}
