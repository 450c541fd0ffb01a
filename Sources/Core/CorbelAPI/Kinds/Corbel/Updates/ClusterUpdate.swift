/// A change of a running cluster from one revision to another: the differences, their effects, the approval and the
/// progress.
///
/// The hub creates an update when the desired and the running revision differ. A user approves exactly the revision
/// that it names. If the cluster's spec changes again, the approval is void and a new update replaces this one.
public struct ClusterUpdate: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The planned changes and their approval.", .required)
        public let clusterName = Field<String>(
            "spec.clusterName", "The name of the EdgeCluster.", .dnsLabel, .required, .immutable)
        public let fromRevision = Field<String>(
            "spec.fromRevision", "The revision that the update starts from.", .required, .immutable)
        public let toRevision = Field<String>(
            "spec.toRevision", "The revision that the update leads to.", .required, .immutable)
        public let plan = Field<PlanRecord>(
            "spec.plan", "The changes, their impacts, and the hosts in the order of the rollout.", .extensible)
        public let forecast = Field<ForecastRecord?>(
            "spec.forecast",
            "The result of rehearsing the update on a simulated cluster. The hub writes it, and creates it again if "
                + "it is removed.", .extensible)
        public let approval = Field<UpdateApproval>("spec.approval", "The approval of the update.", .omitEmpty)
        public let isPaused = Field<Bool>(
            "spec.paused", "Whether the rollout pauses before its next step.", default: false)
        public let isAborted = Field<Bool>(
            "spec.aborted", "Whether the rollout stops early and leaves the cluster in a sound state.", default: false)

        private let status = FieldSchema("status", "The observed state of the update.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        private let waits = RecordedWait.statusField
        public let phase = Field<Phase>(
            "status.phase", "The phase of the update.", ifAbsent: .pendingApproval, .extensible)
        public let attempt = Field<Int>(
            "status.attempt",
            "The number of the current attempt. An operator must allow every attempt after the first.", ifAbsent: 1,
            .counter)
        public let updatedHosts = Field<Int>(
            "status.updatedHosts", "The number of hosts that have committed the update.")
        public let affectedHosts = Field<Int?>("status.totalHosts", "The number of hosts that the update affects.")
        public let hostStatuses = Field<[HostRolloutStatus]>(
            "status.hosts", "The progress of each host.", .extensible, .count(0...2 * EdgeCluster.hostLimit))
        public let orderChanges = Field<[String]>(
            "status.orderChanges", "Each departure from the planned order of the hosts, with its reason.", .omitEmpty)
        public let layerRollout = Field<LayerRolloutStatus?>(
            "status.layers", "The progress of the layers, once all hosts are done.", .extensible)
        public let volumeSnapshotCount = Field<Int?>(
            "status.volumeSnapshots", "The number of VolumeSnapshots from before the update, once all are ready.")
        public let startedAt = Field<Timestamp?>("status.startedAt", "When the rollout started.")
        public let completedAt = Field<Timestamp?>("status.completedAt", "When the update completed.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterUpdate", plural: "clusterupdates",
        shortNames: ["cu"], categories: ["corbel"],
        schema: schema(
            "An update of a running cluster from one revision to another. The hub creates it, and an operator "
                + "approves it."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Title", field: PlanRecord.fields.title, in: fields.plan),
            .init("Author", field: PlanRecord.fields.author, in: fields.plan),
            .init("Impact", field: PlanRecord.fields.impact, in: fields.plan),
            .init("Safe", field: ForecastRecord.fields.isSafe, in: fields.forecast),
            .init("Approved", field: UpdateApproval.fields.isApproved, in: fields.approval),
            .init("Phase", field: fields.phase, otherwise: fields.phase.absentValue.encodedField),
            .init(
                "Hosts", .ratio(fields.updatedHosts.path, fields.affectedHosts.path),
                "The updated hosts out of all hosts of the update."),
            .age,
            .init("From", field: fields.fromRevision, wide: true),
            .init("To", field: fields.toRevision, wide: true),
        ], selectableFields: [fields.phase.path])

    public enum Phase: String, CaseIterable, FieldValue {
        case pendingApproval = "PendingApproval"
        case progressing = "Progressing"
        case paused = "Paused"
        case halted = "Halted"
        case aborted = "Aborted"
        case completed = "Completed"
        case superseded = "Superseded"
    }

    /// The epoch and sequence of the target revision. Of two updates of a cluster, the newer has the higher order.
    ///
    /// Updates are named after their revisions, `<cluster>-<epoch>-<sequence>-<digest>`.
    public var order: (epoch: Int, sequence: Int) { ObjectName.order(ofRevision: self.toRevision) }

    /// What the update changes, such as `Debian 13.1 → 13.2`. One from an earlier release has only its name.
    public var title: String { self.plan.title ?? name }

    /// The users whose changes have caused the update.
    public var author: String? { self.plan.author }

    /// The title in quotes, and the author, for a sentence.
    public var citation: String {
        (self.plan.title.map { "\"\($0)\"" } ?? name) + (self.author.map { " by \($0)" } ?? "")
    }

    /// Whether a user has approved exactly the revision that the update leads to.
    public var isApproved: Bool {
        let approval = self.approval
        return approval.isApproved && approval.revision == self.toRevision
    }

    /// Whether the update waits for a user's approval.
    public var awaitsApproval: Bool { self.phase == .pendingApproval && !isApproved }

    /// Whether the update waits for approval, and the hub has neither rehearsed it nor declined to.
    public var awaitsRehearsal: Bool { awaitsApproval && self.forecast?.toRevision != self.toRevision }

    /// Whether the update is approved and continues by itself when the next maintenance window opens.
    public var awaitsWindow: Bool {
        let phase = self.phase
        guard phase == .pendingApproval || phase == .paused, condition(.approved)?.reason == .outsideWindow else {
            return false
        }
        // The condition is stale if a user has changed the spec since the site's last report.
        return isApproved && !self.approval.ignoresWindows && !self.isPaused && !self.isAborted
    }

    /// Whether the update will never take another step.
    public var isFinal: Bool {
        switch self.phase {
        case .completed, .superseded, .aborted: true
        case .pendingApproval, .progressing, .paused, .halted: false
        }
    }

    /// Whether hosts may be in the middle of the update. An unreachable site may have started an approved update.
    public var mayBeUnderWay: Bool {
        switch self.phase {
        case .progressing, .paused: true
        case .pendingApproval: isApproved
        case .halted, .aborted, .completed, .superseded: false
        }
    }

    /// Whether the plan of an earlier update has announced this one as a later step, and nothing else changes with it.
    public func continues(_ earlier: ClusterUpdate) -> Bool {
        let plan = self.plan
        return order > earlier.order && !plan.steps.isEmpty && plan.settings.isEmpty && plan.variables.isEmpty
            && Array(earlier.plan.steps.dropFirst().suffix(plan.steps.count)) == plan.steps
    }

    /// Returns the progress of a host; `nil` if the rollout has not recorded any.
    public func status(ofHost name: String) -> HostRolloutStatus? { self.hostStatuses.first { $0.name == name } }
}

/// A user's approval of an update: `ClusterUpdate.spec.approval`.
public struct UpdateApproval: NestedObject {
    public final class Fields: Sendable {
        public let isApproved = Field<Bool>("approved", "Whether the update may start.")
        public let revision = Field<String?>(
            "revision", "The approved revision, which must be the update's `toRevision`.")
        public let approver = Field<String?>("by", "Who approved the update. Set by the hub.")
        public let time = Field<Timestamp?>("time", "When the update was approved. Set by the hub.")
        public let allowsDowntime = Field<Bool>(
            "downtime", "Whether downtime is approved, too. Required if the plan includes any.")
        public let ignoresWindows = Field<Bool>(
            "outsideWindows", "Whether the update may take hosts down outside the cluster's maintenance windows, too.",
            .omitEmpty)
        public let isRepair = Field<Bool>(
            "repair",
            "Whether control-plane hosts on which Kubernetes is down are updated at once, and without a drain. "
                + "Requires `downtime`.", .omitEmpty)
        public let skipsRehearsal = Field<Bool>(
            "skipRehearsal", "Whether the approval is given although the update has no forecast yet.", .omitEmpty)
        public let ignoresSystemPods = Field<Bool>(
            "ignoreSystemPods", "Whether the update continues while system pods, such as kube-proxy, are not ready.",
            .omitEmpty)
    }

    /// The field that the hub names when it refuses an approval that comes before the rehearsal.
    public static let rehearsalField = "spec.approval.\(fields.skipsRehearsal.key)"

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
