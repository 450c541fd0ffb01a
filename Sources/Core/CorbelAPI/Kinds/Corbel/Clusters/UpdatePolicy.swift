/// How a cluster's updates are rolled out: `EdgeCluster.spec.update`.
public struct UpdatePolicy: NestedObject {
    public final class Fields: Sendable {
        public let drainTimeout = Field<Duration>(
            "drainTimeout",
            "How long draining a host may take before the rollout halts; 0s means no limit, as in Cluster API.",
            default: Defaults.drainTimeout)
        public let validateTimeout = Field<Duration>(
            "validateTimeout", "How long a host may take to become healthy in its new slot: 1s to 24h.",
            default: Defaults.validateTimeout)
        public let validateLimit = Field<Duration>(
            "validateLimit", "The hard limit up to which causes outside the host may extend that time: 1s to 168h.",
            default: Defaults.validateLimit)
        public let settleTime = Field<Duration>(
            "settleTime",
            "How long the workloads of changed layers must stay ready before an update completes: 0s to 1h. If unset, "
                + "30s.", ifAbsent: .seconds(30), .omitEmpty)
        public let layerTimeout = Field<Duration>(
            "layerTimeout",
            "How long a hook may run, and how long the layers of an update may make no progress before it halts: 10s "
                + "to 24h. If unset, 10m.", ifAbsent: .seconds(600), .omitEmpty)
        public let revertsLayers = Field<Bool>(
            "revertLayers",
            "Whether the site returns to its previous layers by itself if those of an update fail. That deletes the "
                + "objects which the update has added.", .omitEmpty)
        public let fallbackAfter = Field<Duration>(
            "fallbackAfter",
            "How long a site waits before one host tries its previous OS image, if no host has reached the hub with "
                + "the current one. If unset, 168h. 0s means never, for a site that is meant to be offline.",
            ifAbsent: .seconds(7 * 86_400), .omitEmpty)
        public let allowsFallbackDowntime = Field<Bool>(
            "fallbackDowntime", "Whether the only control-plane host may reboot to try its previous OS image.",
            .omitEmpty, .needs(.disruptionRequests))
        public let ignoresProbes = Field<Bool>(
            "ignoreProbes", "Whether hosts are updated and removed regardless of the layers' `readyToProceed` probes.",
            .omitEmpty)
        public let windows = Field<[MaintenanceWindow]>(
            "windows", "When updates may take hosts down. If unset, at any time.", .count(1...50), .omitEmpty)
        public let timeZone = Field<String?>(
            "timeZone",
            "The time zone of the windows, by its name in the IANA database, such as Europe/Berlin. If unset, UTC.",
            .length(1...64))
        public let timeZoneRule = Field<String?>(
            "timeZoneRule",
            "The rule of the time zone, in the notation of the environment variable TZ. Set by the hub.")
        public let approval = Field<ApprovalMode>(
            "approval",
            "With Automatic, the hub approves every update that causes no downtime and whose forecast is not unsafe, "
                + "while the cluster is healthy. If unset, Manual.", ifAbsent: .manual, .omitEmpty)
        public let approvedRevision = Field<String?>(
            "approvedRevision",
            "The change that this spec approves, by its `digest` in `corbel plan -o json`. Any other change requires "
                + "approval.", .planDigest)
        public let approvedDowntime = Field<String?>(
            "approvedDowntime", "The same digest again, to approve the downtime that the plan announces, too.",
            .planDigest)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Who approves a cluster's updates.
    public enum ApprovalMode: String, CaseIterable, FieldValue {
        case manual = "Manual"
        case automatic = "Automatic"
    }
}

extension FieldOption {
    static let planDigest = pattern(
        "^sha256:[0-9a-f]{64}$", "a digest from `corbel plan -o json`: sha256: followed by 64 hexadecimal digits")
}

extension EdgeCluster {
    /// The keys of `spec.update` that approve a change.
    public static let approvals = [UpdatePolicy.fields.approvedRevision.key, UpdatePolicy.fields.approvedDowntime.key]

    /// `spec.update` without the approvals and the maintenance windows, which only decide when a rollout starts; `nil`
    /// if nothing remains.
    public var updateLimits: JSONValue? {
        var policy = self.updatePolicy
        policy.approval = .manual
        policy.fallbackAfter = UpdatePolicy.fields.fallbackAfter.absentValue
        policy.allowsFallbackDowntime = false
        policy.approvedRevision = nil
        policy.approvedDowntime = nil
        policy.windows = []
        policy.timeZone = nil
        policy.timeZoneRule = nil
        return policy == UpdatePolicy() ? nil : policy.json
    }
}
