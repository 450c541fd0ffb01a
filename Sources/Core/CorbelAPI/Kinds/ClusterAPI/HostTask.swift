/// The current or the desired state of a host.
public struct HostState: Sendable, Hashable {
    /// The ClusterRevision whose settings apply.
    public var revision: String
    public var osVersion: String
    /// The image of the operating system: a reference that the agent can download.
    public var osImage: String
    /// The image's digest, `sha256:` and 64 hexadecimal digits.
    public var osDigest: String
    /// Without a leading `v`.
    public var kubernetesVersion: String

    public init(revision: String, osVersion: String, osImage: String, osDigest: String, kubernetesVersion: String) {
        self.revision = revision
        self.osVersion = osVersion
        self.osImage = osImage
        self.osDigest = osDigest
        self.kubernetesVersion = kubernetesVersion
    }

    public init?(json: JSONValue) {
        guard json.objectValue != nil else { return nil }
        revision = json["revision"]?.stringValue ?? ""
        osVersion = json["osVersion"]?.stringValue ?? ""
        osImage = json["osImage"]?.stringValue ?? ""
        osDigest = json["osDigest"]?.stringValue ?? ""
        kubernetesVersion = json["kubernetesVersion"]?.stringValue ?? ""
    }

    public var json: JSONValue {
        [
            "revision": .string(revision), "osVersion": .string(osVersion), "osImage": .string(osImage),
            "osDigest": .string(osDigest), "kubernetesVersion": .string(kubernetesVersion),
        ]
    }
}

/// A single task that a host is told to carry out.
public struct HostTask: Sendable, Hashable {
    public enum TaskType: String, Sendable, Hashable, CaseIterable {
        /// Start or join the cluster with the bootstrap Secret.
        case bootstrap = "Bootstrap"
        /// Apply settings that need no restart (impact `ConfigReload`, `NoOp`).
        case reloadConfiguration = "ReloadConfiguration"
        /// Apply settings and restart the services that read them.
        case restartServices = "RestartServices"
        /// Upgrade Kubernetes in place.
        case upgradeKubernetes = "UpgradeKubernetes"
        /// Apply settings and reboot into the current slot.
        case reboot = "Reboot"
        /// Write the other slot and reboot into it.
        case repave = "Repave"
        /// Remove the etcd member with the ID in `parameters.member`, if it is still that of `parameters.host`; carried
        /// out by another member's host.
        case removeEtcdMember = "RemoveEtcdMember"
        /// Transfer etcd's leadership to another member.
        case moveEtcdLeader = "MoveEtcdLeader"
        /// Save a snapshot of etcd for the EtcdSnapshot in `parameters.snapshot`.
        case snapshotEtcd = "SnapshotEtcd"
        /// Renew the Kubernetes certificates on the host and make the components that use them reload them. With
        /// `parameters.withinSeconds`, only if the first of them expires within that time.
        case renewCertificates = "RenewCertificates"
        /// Leave the cluster: stop Kubernetes and wipe its data. With `parameters.forgetsSite`, the host also forgets
        /// how to reach the site, and has to learn from the hub where its next one is.
        case reset = "Reset"
    }

    /// How far the host may proceed. Preparing disrupts nothing: it downloads the image and writes the unused slot.
    public enum Gate: String, Sendable, Hashable {
        case prepare = "Prepare"
        case proceed = "Proceed"
    }

    /// The range of ``validateTimeout`` in whole seconds.
    public static let validateTimeoutSeconds = 1...86_400
    /// The range of ``validateLimit`` in whole seconds.
    public static let validateLimitSeconds = 1...604_800

    public var id: String
    public var type: TaskType
    public var target: HostState?
    public var gate: Gate
    /// The epoch of the plane that issued the task, and the lease transitions of its leader. An agent refuses older
    /// ones.
    public var epoch: Int
    public var leaseTransitions: Int
    /// The uptime that the host has to become healthy, not counting time in which the cluster prevents it.
    public var validateTimeout: Duration
    /// The hard limit, which counts all uptime.
    public var validateLimit: Duration
    public var parameters: [String: String]

    public init(
        id: String, type: TaskType, target: HostState? = nil, gate: Gate = .proceed, epoch: Int, leaseTransitions: Int,
        validateTimeout: Duration = .seconds(600), validateLimit: Duration = .seconds(3600),
        parameters: [String: String] = [:]
    ) {
        self.id = id
        self.type = type
        self.target = target
        self.gate = gate
        self.epoch = epoch
        self.leaseTransitions = leaseTransitions
        self.validateTimeout = validateTimeout
        self.validateLimit = validateLimit
        self.parameters = parameters
    }

    public init?(json: JSONValue) {
        guard let id = json["id"]?.stringValue, let type = json["type"]?.stringValue.flatMap(TaskType.init) else {
            return nil
        }
        self.init(
            id: id, type: type, target: json["target"].flatMap(HostState.init(json:)),
            gate: json["gate"]?.stringValue.flatMap(Gate.init) ?? .prepare, epoch: json["epoch"]?.intValue ?? 0,
            leaseTransitions: json["leaseTransitions"]?.intValue ?? 0,
            validateTimeout: .seconds(json["validateTimeoutSeconds"]?.intValue ?? 600),
            validateLimit: .seconds(json["validateLimitSeconds"]?.intValue ?? 3600),
            parameters: json["parameters"]?.stringMap ?? [:])
    }

    public var json: JSONValue {
        var json: JSONValue = [
            "id": .string(id), "type": .string(type.rawValue), "gate": .string(gate.rawValue),
            "epoch": JSONValue(epoch),
            "leaseTransitions": JSONValue(leaseTransitions),
            "validateTimeoutSeconds": .integer(validateTimeout.components.seconds),
            "validateLimitSeconds": .integer(validateLimit.components.seconds),
        ]
        json["target"] = target?.json
        if !parameters.isEmpty { json["parameters"] = JSONValue(parameters) }
        return json
    }
}

/// An agent's report on its task.
public struct HostTaskStatus: Sendable, Hashable {
    public enum Phase: String, Sendable, Hashable, CaseIterable {
        case accepted = "Accepted"
        case downloading = "Downloading"
        case writing = "Writing"
        /// All non-disruptive steps are done; the host waits for the gate.
        case prepared = "Prepared"
        case applying = "Applying"
        case rebooting = "Rebooting"
        case validating = "Validating"
        case done = "Done"
        /// The host has rolled back to its previous state and is a member again.
        case reverted = "Reverted"
        case failed = "Failed"
        case refused = "Refused"

        public var isFinal: Bool {
            switch self {
            case .done, .reverted, .failed, .refused: true
            default: false
            }
        }

        /// Whether the host is past the task's gate, and has not finished.
        public var isPastGate: Bool { self == .applying || self == .rebooting || self == .validating }
    }

    /// The cause of a failure (invariant 3). A host failure marks the version as failed on that host; a cluster failure
    /// blames nothing.
    public enum Cause: String, Sendable, Hashable {
        case host = "Host"
        case cluster = "Cluster"
    }

    /// The reason of a host that stays up and waits, since etcd would lose its quorum without it.
    public static let waitingForEtcd = "WaitingForEtcd"
    /// The reason of a host that refuses to be reset for a cluster that it does not serve.
    public static let servesAnotherCluster = "ServesAnotherCluster"

    public var id: String
    public var phase: Phase
    public var cause: Cause?
    public var reason: String
    public var message: String
    public var since: Timestamp?
    /// The progress in per cent.
    public var progress: Int?
    public var result: JSONValue?

    public init(
        id: String, phase: Phase, cause: Cause? = nil, reason: String = "", message: String = "",
        since: Timestamp? = nil,
        progress: Int? = nil, result: JSONValue? = nil
    ) {
        self.id = id
        self.phase = phase
        self.cause = cause
        self.reason = reason
        self.message = message
        self.since = since
        self.progress = progress
        self.result = result
    }

    public init?(json: JSONValue) {
        guard let id = json["id"]?.stringValue, let phase = json["phase"]?.stringValue.flatMap(Phase.init) else {
            return nil
        }
        self.init(
            id: id, phase: phase, cause: json["cause"]?.stringValue.flatMap(Cause.init),
            reason: json["reason"]?.stringValue ?? "", message: json["message"]?.stringValue ?? "",
            since: json["since"]?.stringValue.flatMap(Timestamp.init(rfc3339:)), progress: json["progress"]?.intValue,
            result: json["result"])
    }

    public var json: JSONValue {
        var json: JSONValue = ["id": .string(id), "phase": .string(phase.rawValue)]
        json["cause"] = cause.map { .string($0.rawValue) }
        if !reason.isEmpty { json["reason"] = .string(reason) }
        if !message.isEmpty { json["message"] = .string(message) }
        json["since"] = since.map { .string($0.rfc3339) }
        json["progress"] = progress.map { JSONValue($0) }
        json["result"] = result
        return json
    }
}

extension Schema {
    static func hostState(_ description: String) -> Schema {
        .object(
            description,
            [
                "revision": .string("The ClusterRevision whose settings apply."),
                "osVersion": .string("The version of the operating system."),
                "osImage": .string("The operating-system image."),
                "osDigest": .string("The digest of the image."),
                "kubernetesVersion": .string("The Kubernetes version, without a leading v."),
            ])
    }
}
