/// A Kubernetes cluster at a site: its desired and its observed state.
public struct EdgeCluster: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the cluster.", .required)
        public let profiles = Field<[ProfileReference]>(
            "spec.profiles", "One infra or full profile, and any number of add-on profiles.", .required,
            .keyed(by: "name"), .count(1...64), .rolledOut)
        public let variables = Field<[String: JSONValue]>(
            "spec.variables", "The values of the profiles' variables.", .rolledOut)
        public let variablesFrom = Field<[SecretName]>(
            "spec.variablesFrom", "The Secrets that contain the values of sensitive variables.", .keyed(by: "name"),
            .omitEmpty, .rolledOut)
        public let pools = Field<[HostPool]>(
            "spec.pools",
            "The groups of hosts: one for the control plane and any number for workers. Control-plane hosts that run "
                + "workloads also serve load balancers.", .required,
            .keyed(by: "name"), .count(1...64),
            .immediate(
                "name role hosts spares witness replicas minReplicas maxReplicas replaceFailedHosts maxUnavailable "
                    + "autoscaling.scaleDownAfter", because: "hosts join and leave within the disruption budget"),
            .immediate(
                "labels taints.key taints.value taints.effect",
                because: "labels and taints apply at once, except that a NoExecute taint is rolled out host by host"),
            .immediate(
                "machineTemplate.cpus machineTemplate.memoryMiB machineTemplate.diskGiB machineTemplate.image "
                    + "machineTemplate.instanceType machineTemplate.network",
                because: "a template changes no existing machine"),
            .rolledOut(member: "layers"))
        public let infrastructure = Field<InfrastructureSpec?>(
            "spec.infrastructure", "The provider that creates the machines of the pools with a `machineTemplate`.",
            .immediate(
                "provider endpoint credentialsFrom.name project region zone folder resourcePool storage securityGroups",
                because: "it changes no existing machine"))
        public let isPaused = Field<Bool>(
            "spec.paused", "Whether reconciliation is paused.", default: false, .immediate(because: "it stops changes"))
        public let isAirGapped = Field<Bool>(
            "spec.airGapped",
            "Whether the site reaches no registry but the hub's. A container image that the hub lacks then blocks an "
                + "update.", .omitEmpty, .immediate(because: "only plans read it"))
        public let downloadRate = Field<Int?>(
            "spec.downloadRateKbps",
            "The bandwidth at which the hub sends images to the site, in kbit/s. If unset, the hub's "
                + "`--image-rate-per-site` applies.", .range(100...100_000_000),
            .immediate(because: "it changes only the speed of downloads"))
        public let isFIPS = Field<Bool>(
            "spec.fips",
            "Whether the cluster accepts only packs that are FIPS builds, and hosts whose kernel is in FIPS mode.",
            .omitEmpty, .immediate(because: "it is possible only before provisioning starts"))
        public let network = Field<NetworkSpec?>(
            "spec.network", "The address ranges and the API endpoint of the cluster.",
            .immediate(
                "podCIDR serviceCIDR overlay.cidr "
                    + "dynamicDNS.server dynamicDNS.port dynamicDNS.zone dynamicDNS.ttlSeconds dynamicDNS.keyFrom.name",
                because: "what hosts use of it is fixed once provisioning starts"),
            .rolledOut(member: "controlPlaneEndpoint"))
        public let siteProperties = Field<SiteProperties>(
            "spec.site",
            "The proxy, CAs, time servers and DNS of the cluster's hosts. Interfaces are set on each EdgeHost.",
            .omitEmpty, .rolledOut)
        public let updatePolicy = Field<UpdatePolicy>(
            "spec.update", "How updates are rolled out.", .omitEmpty,
            .immediate(
                "approval approvedRevision approvedDowntime drainTimeout validateTimeout validateLimit settleTime "
                    + "layerTimeout revertLayers fallbackAfter fallbackDowntime ignoreProbes timeZone timeZoneRule "
                    + "windows.days windows.start windows.duration",
                because: "it governs updates"))
        public let revertedEdits = Field<[RevertedEdit]>(
            "spec.revertedEdits",
            "The edits of profiles that stay out of this cluster, oldest first. Set by `corbel rollout revert`.",
            .count(0...RevertedEdit.limit), .omitEmpty, .rolledOut)
        public let revert = Field<Revert?>(
            "spec.revert",
            "Keeps out a change of another input, such as a Secret. Set by `corbel rollout revert`.", .rolledOut)
        public let revertApproval = Field<RevertApproval?>(
            "spec.revertApproval",
            "Approves the update to one revision, and aborts those before it. Set by `corbel rollout revert`.",
            .immediate("revision downtime outsideWindows by", because: "it governs updates"))
        public let healthPolicy = Field<HealthPolicy>(
            "spec.health", "The thresholds of the health checks, and when they raise alerts.", .omitEmpty,
            .immediate(
                "cpu memory disk diskCritical alertAfter resolveAfter alerts.name alerts.alertAfter alerts.disabled",
                because: "it touches no host"))
        public let hostShell = Field<HostShellPolicy>(
            "spec.hostShell", "Whether users may open a root shell on the hosts through the hub. Off by default.",
            .omitEmpty,
            .immediate(
                "enabled timeLimitMinutes",
                because: "it only gives or removes access"))
        public let fencing = Field<FencingPolicy>(
            "spec.fencing", "Whether the site switches off dead hosts, and moves their pods. Off by default.",
            .omitEmpty,
            .immediate(
                "enabled afterSeconds",
                because: "it touches only hosts that are unreachable"))
        public let backup = Field<BackupPolicy>(
            "spec.backup", "When etcd and volumes are saved, and where to. By default etcd alone, daily, to the hub.",
            .omitEmpty,
            .rolledOut)
        private let certificateSpec = FieldSchema(
            "spec.certificates", "How the Kubernetes certificates on control-plane hosts are renewed.",
            .immediate(
                "renewal renewAfter",
                because: "hosts renew one at a time, while all of them are healthy"))
        public let certificateRenewal = Field<CertificateRenewalPolicy>(
            "spec.certificates.renewal",
            "Whether certificates are renewed 30 days before they expire, or only on request.", default: .automatic)
        public let renewCertificatesAfter = Field<Timestamp?>(
            "spec.certificates.renewAfter",
            "Requests a renewal: from this time on, every host renews its certificates once.")
        public let caRotation = Field<CARotation>(
            "spec.caRotation",
            "Replaces the cluster's CAs and keys, in three updates. Set by `corbel cluster rotate-ca`.", .omitEmpty,
            .rolledOut)
        public let sshAuthorizedKeys = Field<[String]>(
            "spec.sshAuthorizedKeys",
            "The public SSH keys that can log in to the hosts as root. A key that is removed loses its access at once.",
            .set, .omitEmpty, .rolledOut)
        public let userDataFrom = Field<SecretName?>(
            "spec.userDataFrom",
            "A Secret whose key `userData` contains cloud-init user data for every host. A user or a key that is "
                + "removed from it loses its access at once.", .rolledOut)

        private let status = FieldSchema("status", "The observed state of the cluster.")
        private let conditions = FieldSchema.conditions
        private let waits = RecordedWait.statusField
        public let usedApprovals = Field<[String: String]>(
            "status.usedApprovals",
            "The approvals in `spec.update` that have been used, by field. A digest approves only once.", .omitEmpty)

        public let keptOut = Field<[String]>(
            "status.keptOut", "The reverted changes that are still in the cluster's profiles or settings.", .omitEmpty)

        public let providerError = Field<String?>(
            "status.providerError", "Why the hub cannot delete the machines of a cluster that is being deleted.")

        // What the hub decides.
        private let observedGeneration = FieldSchema(
            "status.observedGeneration", schema: FieldSchema.observedGeneration.schema, .hubToSite)
        public let phase = Field<Phase>(
            "status.phase", "The phase of the cluster's life cycle.", ifAbsent: .pending, .extensible, .hubToSite)
        public let owner = Field<ClusterOwner>(
            "status.owner", "Whose API server stores the cluster's objects.", ifAbsent: .hub, .hubToSite)
        public let epoch = Field<Int>(
            "status.epoch", "A number that increases whenever the cluster changes its owner or its hub.", ifAbsent: 1,
            .counter,
            .hubToSite)
        public let pivot = Field<PivotStatus?>("status.pivot", "The progress of the pivot.", .extensible, .hubToSite)
        public let restoreReport = Field<RestoreReport?>(
            "status.pivot.site", "What the site reports to a restored hub.", .extensible)
        public let restoredFrom = Field<RestorePoint?>(
            "status.restoredFrom", "The snapshot that the cluster was last restored from.", .extensible, .hubToSite)
        public let assignedHub = Field<HubAssignment?>(
            "status.hub", "The hub that the cluster has last moved to. Hosts that missed the move read it at the site.",
            .extensible, .hubToSite)
        public let claimedPools = Field<[HostPool]>(
            "status.pools", "The pools of the spec, with only the hosts that have been claimed.", .extensible,
            .count(0...64), .hubToSite)
        public let latestRevision = Field<String?>(
            "status.latestRevision", "The latest revision that was created from the spec.", .hubToSite)
        public let currentSettings = Field<ClusterSettings?>(
            "status.settings",
            "The site properties, SSH keys and backup policy of the current revision, or of the latest one until there "
                + "is a current one.", .hubToSite)
        public let firstEndpoint = Field<APIEndpoint?>(
            "status.firstEndpoint", "The endpoint with which the cluster was provisioned. It may have no host.",
            .hubToSite)
        public let openUpdates = Field<[String]>(
            "status.openUpdates", "The unfinished ClusterUpdates. The site requests them by these names.", .omitEmpty,
            .hubToSite)
        public let layersWithSecrets = Field<[String]>(
            "status.layersWithSecrets",
            "The layers of retained revisions that have a Secret, and `\(ClusterSettings.secretOwner)` if their "
                + "settings have one. The site requests these.",
            .omitEmpty, .hubToSite)
        public let snapshotRequests = Field<SnapshotRequests>(
            "status.snapshots", "The key for the site's snapshots, and which it has to take or delete.", .extensible,
            .omitEmpty, .hubToSite)
        public let hostsInMaintenance = Field<[String: Timestamp]>(
            "status.hostsInMaintenance", "The hosts in maintenance, and when their maintenance was first observed.",
            .omitEmpty, .hubToSite)
        public let revokedHosts = Field<[String]>(
            "status.revokedHosts",
            "The revoked hosts that are members, or that the pools name. The site ends their access, and does not "
                + "wait for them.",
            .hostNames, .omitEmpty, .hubToSite)
        public let hostKeys = Field<[String: String]>(
            "status.hostKeys",
            "The SHA-256 digest of the public key of each claimed host, unless it is revoked. The site issues a "
                + "certificate for such a key once that from the hub has expired.", .omitEmpty, .hubToSite)
        public let outdatedAgents = Field<[String]?>(
            "status.outdatedAgents", "The claimed hosts whose agents lack the capability ReservedNamespace.",
            .hostNames, .hubToSite)
        public let bmcs = Field<[String: BMC]>(
            "status.bmcs", "`spec.bmc` of the claimed hosts, by their names.", .omitEmpty, .hubToSite)
        public let resetCompleted = Field<[String]>(
            "status.resetCompleted", "The hosts in `pendingReset` that have been reset.", .hostNames, .hubToSite)

        // What the cluster's owner observes.
        public let siteNamespace = Field<String?>(
            "status.siteNamespace", "The namespace of Corbel's objects at the site. Absent if it is the project's.",
            .dnsLabel, .siteToHub)
        public let exposedCAGeneration = Field<Int?>(
            "status.exposedCAGeneration",
            "The last generation of the CAs whose keys Corbel 0.1.0 kept readable in the site's API.", .counter,
            .siteToHub)
        public let currentRevision = Field<String?>(
            "status.currentRevision", "The revision that every host runs.", .siteToHub)
        public let kubernetesVersion = Field<String?>(
            "status.kubernetesVersion", "The running Kubernetes version.", .siteToHub)
        public let members = Field<[String]>("status.members", "The hosts that have a Machine.", .hostNames, .siteToHub)
        public let controlPlaneMembers = Field<[String]>(
            "status.controlPlaneMembers",
            "The members of the control plane, including those that are leaving it or await their reset.", .hostNames,
            .siteToHub)
        public let memberDetails = Field<[MemberStatus]>(
            "status.memberDetails", "The state of the first \(MemberStatus.limit) members, control plane first.",
            .extensible, .count(0...1000), .siteToHub)
        public let membersGeneration = Field<Int>(
            "status.membersGeneration", "The generation of the spec whose pools determined the members.", .siteToHub)
        public let pendingReset = Field<[String]>(
            "status.pendingReset",
            "The hosts that were released before they were reset. The hub resets them once they are reachable.",
            .hostNames, .siteToHub)
        public let scaledPools = Field<[String: Int]>(
            "status.scaledPools", "The number of active hosts in each pool that was scaled, by pool name.",
            .each(.range(0...1000)), .omitEmpty, .siteToHub)
        public let instances = Field<[InstanceRecord]>(
            "status.instances", "The machines that have been requested from the provider.", .extensible,
            .count(0...2 * EdgeCluster.hostLimit), .siteToHub)
        public let renamedHosts = Field<[String: String]>(
            "status.renamedHosts",
            "For each host of a provider that has been replaced, by its first name, the name of its latest successor. "
                + "After a restore or a force-detach, the key `*` has the suffix of all other hosts' names.",
            .each(.dnsLabel), .omitEmpty, .siteToHub)
        public let hostCount = Field<Int>("status.hosts", "The number of hosts in the cluster.", .siteToHub)
        public let readyHosts = Field<Int>("status.readyHosts", "The number of ready hosts.", .siteToHub)
        public let unavailableHosts = Field<[String]>(
            "status.unavailableHosts", "The members that count against the disruption budget of their pool.",
            .hostNames, .siteToHub)
        public let disruptions = Field<[DisruptionRequest]>(
            "status.disruptions", "The requests to take hosts down, except those of updates and removals.", .extensible,
            .count(0...4 * EdgeCluster.hostLimit), .omitEmpty, .siteToHub)
        public let shutdown = Field<SiteShutdown?>(
            "status.shutdown", "The shutdown of the site, until its hosts are back.", .extensible, .siteToHub)
        public let fences = Field<[Fence]>(
            "status.fences", "The hosts that are being fenced, or have not returned since.", .extensible,
            .count(0...EdgeCluster.hostLimit), .omitEmpty, .siteToHub)
        public let datastoreLeader = Field<String?>(
            "status.datastoreLeader", "The host that runs the datastore's leader. Updates disrupt it last.", .siteToHub)
        public let certificates = Field<ExpiringCertificate?>(
            "status.certificates", "The Kubernetes certificate that expires first on any host.", .siteToHub)
        public let layers = Field<[LayerStatus]?>(
            "status.layers", "The readiness of each layer.", .extensible, .count(0...4096), .siteToHub)
        public let volumeSnapshots = Field<[VolumeSnapshotSummary]>(
            "status.volumeSnapshots", "The state of each policy for VolumeSnapshots.", .extensible, .count(0...4096),
            .omitEmpty, .siteToHub)
        public let volumeReport = Field<VolumeReport>(
            "status.volumes", "The PersistentVolumeClaims, and their newest backups.", .extensible, .omitEmpty,
            .siteToHub)
        public let restoreDrill = Field<RestoreDrill?>(
            "status.restoreDrill", "Whether the newest snapshot restores into a scratch etcd.", .extensible, .siteToHub)
        public let site = Field<SiteAddress?>(
            "status.site", "How to reach the site's API servers.", .extensible, .siteToHub)
        public let dynamicDNSStatus = Field<DynamicDNS.Status?>(
            "status.dynamicDNS", "The result of the last update of the endpoint's name.", .extensible, .siteToHub)
        public let health = Field<HealthStatus?>(
            "status.health", "The health of the cluster and the reasons for it.", .extensible, .siteToHub)
        public let healthChecks = Field<[HealthCheck]>(
            "status.healthChecks", "The result of each health check.", .extensible, .count(0...64), .siteToHub)

        // What the hub adds to `status.health` while the site is unreachable.
        public let reportedHealth = Field<HealthStatus?>(
            "status.health.reported", "The site's last report, while the site is unreachable.", .extensible)
        public let lastHeartbeatTime = Field<Timestamp?>(
            "status.health.lastHeartbeatTime",
            "When the hub received the last heartbeat from any host, while the site is unreachable.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EdgeCluster", plural: "edgeclusters", shortNames: ["ec"],
        categories: ["corbel"], schema: schema("A Kubernetes cluster at a site."),
        columns: [
            .init("Phase", field: fields.phase),
            .init("Health", .clusterHealth, "Healthy, Degraded, Unhealthy or Unknown; at first, Progressing."),
            .init("Hosts", .readyHosts, "The ready hosts out of those that the pools request."),
            .init("Kubernetes", field: fields.kubernetesVersion),
            .init("Revision", field: fields.currentRevision),
            .age,
            .init("Owner", field: fields.owner, wide: true),
        ])

    /// The maximum number of hosts in the pools of a cluster: as many nodes as Kubernetes supports.
    public static let hostLimit = 5000

    /// The phases of a cluster's life, in order.
    public enum Phase: String, CaseIterable, FieldValue {
        case pending = "Pending"
        case provisioning = "Provisioning"
        case pivoting = "Pivoting"
        case running = "Running"
        case updating = "Updating"
        case deleting = "Deleting"
    }

    /// Whether the site owns the cluster, as it does once the pivot is committed.
    public var isAtSite: Bool { self.owner == .site }

    /// Whether the cluster has never reached the phase `Running`.
    public var isProvisioning: Bool { [.pending, .provisioning, .pivoting].contains(self.phase) }

    /// The health as users read it. A cluster that is being provisioned is not expected to be healthy yet.
    public var healthLabel: String {
        let level = self.health?.level ?? .unknown
        return isProvisioning && level == .yellow ? "Progressing" : level.label
    }

    /// The health according to the last report of the cluster's owner, even if the site is unreachable by now.
    public var lastKnownHealth: HealthStatus? { self.reportedHealth ?? self.health }
}

/// The API server that stores a cluster's objects, and whose controllers reconcile them.
public enum ClusterOwner: String, CaseIterable, FieldValue {
    case hub = "Hub"
    case site = "Site"
}

/// When the Kubernetes certificates on a cluster's hosts are renewed.
public enum CertificateRenewalPolicy: String, CaseIterable, FieldValue {
    /// Thirty days before they expire.
    case automatic = "Automatic"
    /// Only when a user sets `spec.certificates.renewAfter`.
    case onRequest = "OnRequest"
}

/// A profile that a cluster uses.
public struct ProfileReference: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The ClusterProfile's name.", .dnsLabel, .required)
        public let version = Field<String>(
            "version",
            "The ClusterProfile's semantic version, or `latest` to follow the highest that is no pre-release.",
            .required)
        public let overrides = Field<[LayerOverride]>(
            "layers", "Values of the profile's layers that differ in this cluster.", .keyed(by: "name"),
            .count(0...64), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

/// The values of a layer that differ in one cluster.
public struct LayerOverride: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The layer's name.", .dnsLabel, .required)
        public let values = Field<String>(
            "values", "The values that override those of the layer, as YAML. Macros are resolved.",
            .length(0...100_000), .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
