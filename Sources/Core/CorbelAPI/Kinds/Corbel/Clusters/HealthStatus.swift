/// The health of a cluster: `EdgeCluster.status.health`.
public struct HealthStatus: NestedObject {
    public final class Fields: Sendable {
        public let level = Field<Level>(
            "level", "The health of the cluster: the level of its worst finding.", ifAbsent: .unknown)
        public let findings = Field<[Finding]>("reasons", "The findings, worst first.", .count(0...1000))
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(level: Level, findings: [Finding]) {
        json = [:]
        self.level = level
        self.findings = findings
    }

    public enum Level: String, CaseIterable, FieldValue {
        case green = "Green"
        case yellow = "Yellow"
        case red = "Red"
        /// Neither healthy nor failed: there is no current report.
        case unknown = "Unknown"

        /// The name of the level in the console and in the output of commands.
        public var label: String {
            switch self {
            case .green: "Healthy"
            case .yellow: "Degraded"
            case .red: "Unhealthy"
            case .unknown: "Unknown"
            }
        }
    }

    /// One problem of a cluster.
    public struct Finding: NestedObject {
        public final class Fields: Sendable {
            public let level = Field<Level>("level", "The severity of the finding.", ifAbsent: .unknown)
            public let reason = Field<Reason?>("reason", "The kind of problem.")
            public let message = Field<String>("message", "A human-readable message with details.")
            public let subject = Field<Subject?>("subject", "The host or the object at the site that has the problem.")
            public let workload = Field<Subject?>("workload", "The Deployment or other workload of a pod.")
            public let layer = Field<String?>("layer", "The layer that the subject or its workload belongs to.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }

        public init(level: Level, reason: Reason, message: String) {
            json = [:]
            self.level = level
            self.reason = reason
            self.message = message
        }

        /// Returns the finding with its subject: an object at the site, or an EdgeHost.
        public func about(_ key: ObjectKey) -> Finding {
            var finding = self
            finding.subject = Subject(key)
            return finding
        }

        /// Returns the finding with a host of the cluster as its subject.
        public func about(host: String) -> Finding { about(EdgeHost.key(name: host)) }
    }

    /// What a finding is about.
    public struct Subject: NestedObject {
        public final class Fields: Sendable {
            public let group = Field<String>("group", "Its API group.", .omitEmpty)
            public let kind = Field<String>("kind", "Its kind, which is EdgeHost for a host.")
            public let namespace = Field<String>("namespace", "Its namespace at the site.", .omitEmpty)
            public let name = Field<String>("name", "Its name.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }

        public init(_ key: ObjectKey) {
            json = [:]
            self.group = key.kind.group
            self.kind = key.kind.kind
            self.namespace = key.namespace
            self.name = key.name
        }

        public var key: ObjectKey {
            ObjectKey(GroupKind(self.group, self.kind), namespace: self.namespace, name: self.name)
        }
    }

    public enum Reason: String, CaseIterable, FieldValue {
        /// No host of the site sends heartbeats to the hub.
        case siteUnreachable = "SiteUnreachable"
        /// No API server of the site is ready, so the site cannot report.
        case kubernetesDown = "KubernetesDown"
        /// The hub was restored from a backup, and the site has not reported since.
        case restored = "Restored"
        /// No host has started to join the cluster.
        case noHosts = "NoHosts"
        /// A host has not joined the cluster yet.
        case hostBooting = "HostBooting"
        /// A host is leaving the cluster.
        case hostLeaving = "HostLeaving"
        /// The Ready condition of a host's Node is Unknown.
        case hostUnreachable = "HostUnreachable"
        /// A host has joined, but has no Node.
        case nodeMissing = "NodeMissing"
        /// A Node reports that it is not ready.
        case nodeNotReady = "NodeNotReady"
        /// Somebody other than Corbel has cordoned a Node.
        case nodeCordoned = "NodeCordoned"
        /// A host is in maintenance, or a user has shut it down.
        case hostInMaintenance = "HostInMaintenance"
        /// The site is shutting down, or is starting again.
        case siteShutDown = "SiteShutDown"
        /// A host's boot loader has fallen back to the previous slot.
        case systemRolledBack = "OSImageRolledBack"
        /// A step of a stage has failed on a host.
        case stageFailed = "StageFailed"
        /// A component of a host's agent keeps failing.
        case componentFailing = "ComponentFailing"
        /// A disk of a host is failing, or a port of a bond has no link.
        case hardwareFault = "HardwareFault"
        /// The DNS name of the API endpoint cannot be updated.
        case dnsUpdateFailed = "DNSUpdateFailed"
        /// A host is short of CPU, memory or disk space.
        case resourceThreshold = "ResourceThreshold"
        /// A host's clock differs from that of the hub or of the control plane.
        case clockSkew = "ClockSkew"
        /// A host has booted with an implausible clock, and has found no source of the time.
        case clockUnverified = "ClockUnverified"
        /// The datastore has no quorum.
        case quorumLost = "QuorumLost"
        /// A member of the datastore is unhealthy.
        case datastoreMemberUnhealthy = "DatastoreMemberUnhealthy"
        /// The database of a member is close to its quota.
        case datastoreNearlyFull = "DatastoreNearlyFull"
        /// etcd refuses writes because of an alarm that the site has not been able to clear.
        case datastoreAlarm = "DatastoreAlarm"
        /// A scheduled snapshot has not been taken, or not been copied off its host.
        case snapshotOverdue = "SnapshotOverdue"
        /// The newest snapshot did not restore into a scratch etcd.
        case restoreDrillFailed = "RestoreDrillFailed"
        /// No restore drill has passed in time.
        case restoreDrillOverdue = "RestoreDrillOverdue"
        /// A layer's scheduled snapshot of a volume has failed.
        case volumeSnapshotFailed = "VolumeSnapshotFailed"
        /// The last backup of a volume has failed.
        case volumeBackupFailed = "VolumeBackupFailed"
        /// A volume has not been backed up in time.
        case volumeBackupOverdue = "VolumeBackupOverdue"
        /// The pods of a volume are stopped until its data is restored.
        case volumeRestoring = "VolumeRestoring"
        /// A CA of the cluster expires soon, and has to be rotated.
        case caExpires = "CAExpires"
        /// A Kubernetes certificate expires soon, and is not being renewed.
        case certificateExpires = "CertificateExpires"
        /// A Kubernetes certificate has expired.
        case certificateExpired = "CertificateExpired"
        /// A system pod, such as kube-proxy, is not ready.
        case systemPodNotReady = "SystemPodNotReady"
        /// A container keeps crashing.
        case crashLoopBackOff = "CrashLoopBackOff"
        /// A container's image cannot be pulled.
        case imagePullBackOff = "ImagePullBackOff"
        /// A container cannot be created.
        case createContainerError = "CreateContainerError"
        /// A pod that belongs to no layer cannot be scheduled, although all nodes are available.
        case podUnschedulable = "PodUnschedulable"
        /// A layer is not installed yet.
        case layerMissing = "LayerMissing"
        /// An object of a layer is not ready.
        case layerNotReady = "LayerNotReady"
        /// An object differs from its layer.
        case profileDrift = "ProfileDrift"
        /// An update has halted.
        case updateHalted = "UpdateHalted"
        /// Further findings were left out.
        case more = "More"
    }
}
