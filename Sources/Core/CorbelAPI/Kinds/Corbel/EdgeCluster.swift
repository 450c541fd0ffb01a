/// A Kubernetes cluster at a site: its desired and its observed state.
public struct EdgeCluster: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EdgeCluster", plural: "edgeclusters", shortNames: ["ec"],
        categories: ["corbel"],
        schema: .object(
            "A Kubernetes cluster at a site.", required: ["spec"],
            ["spec": specSchema, "status": statusSchema]),
        columns: [
            .init("Phase", .field(["status", "phase"]), "The phase of the cluster's life cycle."),
            .init(
                "Health", .field(["status", "health", "level"]),
                "The health of the cluster: Green, Yellow, Red or Unknown."),
            .init("Hosts", .readyHosts, "The ready hosts out of those that the pools request."),
            .init("Kubernetes", .field(["status", "kubernetesVersion"]), "The running Kubernetes version."),
            .init("Revision", .field(["status", "currentRevision"]), "The revision that every host runs."),
            .age,
            .init(
                "Authority", .field(["status", "authority"]), "Who may change the intent: Hub or Site.", wide: true),
            .init("Plane", .field(["status", "plane"]), "Whose API server holds the cluster's objects.", wide: true),
        ])

    /// The maximum number of hosts in the pools of a cluster: as many nodes as Kubernetes supports.
    public static let hostLimit = 5000

    /// The phases of a cluster's life, in order.
    public enum Phase: String, Sendable, CaseIterable {
        case pending = "Pending"
        case provisioning = "Provisioning"
        case pivoting = "Pivoting"
        case running = "Running"
        case updating = "Updating"
        case deleting = "Deleting"
    }

    public var profiles: [ProfileReference] {
        (json["spec", "profiles"]?.arrayValue ?? []).map(ProfileReference.init(json:))
    }

    public var pools: [HostPool] { (json["spec", "pools"]?.arrayValue ?? []).map(HostPool.init(json:)) }

    /// The number of active hosts in each pool that was scaled on the plane that runs the cluster, by pool.
    public var scaledPools: [String: Int] {
        get {
            let counts = json["status", "scaledPools"]?.objectValue ?? [:]
            return counts.reduce(into: [:]) { $0[$1.key] = $1.value.intValue }
        }
        set {
            let counts = newValue.sorted { $0.key < $1.key }.map { ($0.key, JSONValue($0.value)) }
            json["status", "scaledPools"] = counts.isEmpty ? nil : .object(JSONObject(counts) { _, last in last })
        }
    }

    /// Returns pools of this cluster with their number of active hosts. A pool that does not set it has the number to
    /// which it was scaled.
    public func scaled(_ pools: [HostPool]) -> [HostPool] {
        let counts = scaledPools
        return pools.map { pool in
            guard !pool.setsReplicas, let count = counts[pool.name] else { return pool }
            var scaled = pool
            scaled.replicas = min(count, pool.hosts.count)
            return scaled
        }
    }

    /// The number of hosts that the pools request.
    public var desiredHosts: Int { scaled(pools).reduce(0) { $0 + $1.replicas } }

    /// The number of hosts that are ready, as last reported by the plane that runs the cluster.
    public var readyHosts: Int { json["status", "readyHosts"]?.intValue ?? 0 }

    public var controlPlanePool: HostPool? { pools.first { $0.role == .controlPlane } }

    public var isPaused: Bool { json["spec", "paused"]?.boolValue ?? false }

    /// The user's Secret with the hosts' user data, as text.
    public var userDataSecretName: String? { json["spec", "userDataFrom", "name"]?.stringValue }

    /// The hub's Secret with the same user data as a JSON document, in the form that hosts apply.
    public static func userDataDocumentName(_ cluster: String) -> String { "\(cluster)-user-data" }

    /// The Secrets whose entries are the values of sensitive variables, in order.
    public var variableSecretNames: [String] {
        (json["spec", "variablesFrom"]?.arrayValue ?? []).compactMap { $0["name"]?.stringValue }
    }

    /// The Secrets that are copied to the site, since its layers and hosts are built from them.
    public var copiedSecretNames: Set<String> {
        Set(variableSecretNames + (userDataSecretName == nil ? [] : [Self.userDataDocumentName(name)]))
    }

    /// The fields of `spec.update` that approve a change.
    public static let approvals = ["approvedRevision", "approvedDowntime"]

    /// The settings that shape every rollout: `spec.update` without the approvals and without what only decides when a
    /// rollout begins; `nil` if there are none.
    public var updateLimits: JSONValue? {
        let others = Self.approvals + ["windows", "timeZone", "timeZoneRule"]
        let limits = (json["spec", "update"]?.objectValue ?? [:]).filter { !others.contains($0.key) }
        return limits.isEmpty ? nil : .object(JSONObject(limits.map { ($0.key, $0.value) }) { _, last in last })
    }

    public var certificateRenewal: CertificateRenewalPolicy {
        json["spec", "certificates", "renewal"]?.stringValue.flatMap(CertificateRenewalPolicy.init) ?? .automatic
    }

    /// The time from which hosts renew their certificates at a user's request.
    public var renewCertificatesAfter: Timestamp? {
        json["spec", "certificates", "renewAfter"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    /// The values of profile variables, by name.
    public var variables: [String: JSONValue] {
        let object = json["spec", "variables"]?.objectValue ?? [:]
        return Dictionary(object.map { ($0.key, $0.value) }, uniquingKeysWith: { $1 })
    }

    public var phase: Phase {
        get { json["status", "phase"]?.stringValue.flatMap(Phase.init) ?? .pending }
        set { json["status", "phase"] = .string(newValue.rawValue) }
    }

    /// The revision that the cluster runs: the last one that every host has committed.
    public var currentRevision: String? {
        get { json["status", "currentRevision"]?.stringValue }
        set { json["status", "currentRevision"] = newValue.map { .string($0) } }
    }

    /// The host whose etcd member is the leader, as last observed by the plane that runs the cluster.
    public var etcdLeader: String? {
        get { json["status", "etcdLeader"]?.stringValue }
        set { json["status", "etcdLeader"] = newValue.map { .string($0) } }
    }

    /// The newest revision created from the intent.
    public var latestRevision: String? {
        get { json["status", "latestRevision"]?.stringValue }
        set { json["status", "latestRevision"] = newValue.map { .string($0) } }
    }

    /// The ClusterUpdates that have not finished, as far as the hub knows. The site requests them by these names.
    public var openUpdates: [String] {
        get { json["status", "openUpdates"]?.stringList ?? [] }
        set { json["status", "openUpdates"] = newValue.isEmpty ? nil : JSONValue(newValue) }
    }

    /// The cluster's hosts that are in maintenance, and since when. The site knows it from here, since it has no
    /// EdgeHosts.
    public var hostsInMaintenance: [String: Timestamp] {
        get {
            let times = json["status", "hostsInMaintenance"]?.objectValue ?? [:]
            return times.reduce(into: [:]) { $0[$1.key] = $1.value.stringValue.flatMap(Timestamp.init(rfc3339:)) }
        }
        set {
            let times = newValue.sorted { $0.key < $1.key }.map { ($0.key, JSONValue.string($0.value.rfc3339)) }
            json["status", "hostsInMaintenance"] = times.isEmpty ? nil : .object(JSONObject(times) { _, last in last })
        }
    }

    /// The hosts that the cluster's pools name and the hub refuses, for which the site need not wait.
    public var revokedHosts: [String] {
        get { json["status", "revokedHosts"]?.stringList ?? [] }
        set { json["status", "revokedHosts"] = newValue.isEmpty ? nil : JSONValue(newValue) }
    }

    /// The epoch of the intent authority, which increases with every handover.
    public var epoch: Int {
        get { json["status", "epoch"]?.intValue ?? 1 }
        set { json["status", "epoch"] = JSONValue(newValue) }
    }
}

/// When the Kubernetes certificates on a cluster's hosts are renewed.
public enum CertificateRenewalPolicy: String, Sendable, Hashable, CaseIterable {
    /// Thirty days before they expire.
    case automatic = "Automatic"
    /// Only at a user's request: `spec.certificates.renewAfter`.
    case onRequest = "OnRequest"
}

/// A profile that a cluster uses.
public struct ProfileReference: Sendable, Hashable {
    public var name: String
    public var version: String

    init(json: JSONValue) {
        name = json["name"]?.stringValue ?? ""
        version = json["version"]?.stringValue ?? ""
    }
}

extension EdgeCluster {
    /// The hosts that have a control-plane Machine, as last reported by the plane that runs the cluster. Includes
    /// hosts that are no longer in any pool, and those that a cluster has handed back as it ends, until their reset.
    public var controlPlaneMembers: [String] {
        get { json["status", "controlPlaneMembers"]?.stringList ?? [] }
        set { json["status", "controlPlaneMembers"] = JSONValue(newValue) }
    }

    /// Whether a host may speak for the cluster's site, because it serves the control plane, is about to, or is a
    /// spare.
    public func isOfControlPlane(_ host: String) -> Bool {
        let pool = controlPlanePool
        return pool?.hosts.contains(host) == true || pool?.spares.contains(host) == true
            || controlPlaneMembers.contains(host)
    }

    /// The annotation with which users tell a restored hub that hosts and Secrets belong to the cluster although the
    /// backup does not know them: a comma-separated list of `edgehost/NAME`, `secret/NAME` and, for a host that may
    /// report what the site runs, `control-plane/NAME`.
    public static let confirmationAnnotation = "corbel.dev/restored-with"

    private static let reporter = "control-plane/"

    /// The hosts and Secrets that users have confirmed, in the form `edgehost/NAME` and `secret/NAME`.
    public var confirmed: [String] {
        confirmations.map { $0.hasPrefix(Self.reporter) ? "edgehost/" + $0.dropFirst(Self.reporter.count) : $0 }
    }

    private var confirmations: [String] {
        (annotation(Self.confirmationAnnotation) ?? "").split(separator: ",").map(String.init)
    }

    /// Whether a host may report what the site runs: one of its control plane, or one that users have named for that.
    /// After a restore, the backup may know none of the hosts that serve the control plane by now.
    public func mayReport(_ host: String) -> Bool {
        isOfControlPlane(host) || confirmations.contains(Self.reporter + host)
    }

    /// Whether the site's API server has the objects of the cluster, as it does from the commit of the pivot.
    public var isAtSite: Bool { json["status", "plane"]?.stringValue == "Site" }
}
