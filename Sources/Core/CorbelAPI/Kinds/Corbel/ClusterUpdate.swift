/// A change of a running cluster from one revision to another: the differences, their effects, the approval and the
/// progress.
///
/// The reconciler creates an update when the intent and the running revision differ. A user approves exactly the
/// revision that it names. If the intent changes again, the approval is void and a new update replaces this one.
public struct ClusterUpdate: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "ClusterUpdate", plural: "clusterupdates",
        shortNames: ["cu"],
        categories: ["corbel"],
        schema: .object(
            "An update of a running cluster from one revision to another. The hub creates it, and an operator "
                + "approves it.",
            required: ["spec"], ["spec": specSchema, "status": statusSchema]),
        columns: [
            .init("Cluster", .field(["spec", "clusterName"]), "The cluster."),
            .init("Impact", .field(["spec", "plan", "impact"]), "The highest impact of the changes."),
            .init(
                "Safe", "boolean", .field(["spec", "forecast", "safe"]), "Whether the update was safe in its rehearsal."
            ),
            .init("Approved", "boolean", .field(["spec", "approval", "approved"]), "Whether the update may begin."),
            .init(
                "Phase", .firstOf([["status", "phase"]], otherwise: .string(Phase.pendingApproval.rawValue)),
                "The phase of the update."),
            .init(
                "Hosts", .ratio(["status", "updatedHosts"], ["status", "totalHosts"]),
                "The updated hosts out of all hosts of the update."),
            .age,
            .init("From", .field(["spec", "fromRevision"]), "The revision that the update starts from.", wide: true),
            // The update has its name.
            .init("To", .field(["spec", "toRevision"]), "The revision that the update leads to.", wide: true),
        ])

    public enum Phase: String, Sendable, CaseIterable {
        case pendingApproval = "PendingApproval"
        case progressing = "Progressing"
        case paused = "Paused"
        case halted = "Halted"
        case aborted = "Aborted"
        case completed = "Completed"
        case superseded = "Superseded"
    }

    public var clusterName: String {
        get { json["spec", "clusterName"]?.stringValue ?? "" }
        set { json["spec", "clusterName"] = .string(newValue) }
    }

    public var fromRevision: String {
        get { json["spec", "fromRevision"]?.stringValue ?? "" }
        set { json["spec", "fromRevision"] = .string(newValue) }
    }

    public var toRevision: String {
        get { json["spec", "toRevision"]?.stringValue ?? "" }
        set { json["spec", "toRevision"] = .string(newValue) }
    }

    /// The epoch and sequence of the target revision. Of two updates of a cluster, the newer has the higher order.
    ///
    /// Updates are named after their revisions, `<cluster>-<epoch>-<sequence>-<digest>`.
    public var order: (epoch: Int, sequence: Int) {
        let parts = toRevision.split(separator: "-").suffix(3)
        let numbers = parts.prefix(2).map { Int($0) ?? 0 }
        return numbers.count == 2 ? (numbers[0], numbers[1]) : (0, 0)
    }

    /// Whether a user has approved exactly the revision that the update leads to.
    public var isApproved: Bool {
        json["spec", "approval", "approved"]?.boolValue == true
            && json["spec", "approval", "revision"]?.stringValue == toRevision
    }

    /// Whether a user lets the update take hosts down outside the cluster's maintenance windows too.
    public var mayIgnoreWindows: Bool { json["spec", "approval", "outsideWindows"]?.boolValue ?? false }

    /// Whether a user lets the update continue while system pods, such as kube-proxy, are not ready.
    public var mayIgnoreSystemPods: Bool { json["spec", "approval", "ignoreSystemPods"]?.boolValue ?? false }

    /// Whether the update waits for a user's approval.
    public var awaitsApproval: Bool { phase == .pendingApproval && !isApproved }

    /// The reason of the condition `Approved` while only a maintenance window is missing.
    public static let outsideWindow = "OutsideWindow"

    /// Whether the update is approved and continues by itself when the next maintenance window opens.
    public var awaitsWindow: Bool {
        guard phase == .pendingApproval || phase == .paused, condition("Approved")?.reason == Self.outsideWindow else {
            return false
        }
        // After another decision of a user, the site has yet to report anew.
        return isApproved && !mayIgnoreWindows && !isPaused && !isAborted
    }

    /// Whether the update will never take another step.
    public var isFinal: Bool {
        switch phase {
        case .completed, .superseded, .aborted: true
        case .pendingApproval, .progressing, .paused, .halted: false
        }
    }

    /// Whether hosts may be in the middle of the update. An unreachable site may have started an approved one.
    public var mayBeUnderWay: Bool {
        switch phase {
        case .progressing, .paused: true
        case .pendingApproval: isApproved
        case .halted, .aborted, .completed, .superseded: false
        }
    }

    /// The number of times that the rollout has started.
    public var attempt: Int { json["status", "attempt"]?.intValue ?? 1 }

    public var isPaused: Bool { json["spec", "paused"]?.boolValue ?? false }
    public var isAborted: Bool { json["spec", "aborted"]?.boolValue ?? false }

    /// The diff, the impacts and the hosts in order, as written by the module `Revisions`.
    public var plan: JSONValue {
        get { json["spec", "plan"] ?? [:] }
        set { json["spec", "plan"] = newValue }
    }

    /// The result of the update's rehearsal, as written by the module `Simulator`, or the reason why there was no
    /// rehearsal; `nil` until either is known.
    public var forecast: JSONValue? {
        get { json["spec", "forecast"] }
        set { json["spec", "forecast"] = newValue }
    }

    public var phase: Phase {
        get { json["status", "phase"]?.stringValue.flatMap(Phase.init) ?? .pendingApproval }
        set { json["status", "phase"] = .string(newValue.rawValue) }
    }

    private static let specSchema = Schema.object(
        "The planned changes and their approval.", required: ["clusterName", "fromRevision", "toRevision"],
        [
            "clusterName": .name("The name of the EdgeCluster.").immutable,
            "fromRevision": Schema.string("The revision that the update starts from.").immutable,
            "toRevision": Schema.string("The revision that the update leads to.").immutable,
            "plan": .anyObject(
                "The diff, the impacts and the rules that determined them, the hosts in order, and warnings."),
            "forecast": forecastSchema,
            "approval": .object(
                "The approval of the update.",
                [
                    "approved": .boolean("Whether the update may begin."),
                    "revision": .string("The approved revision, which must be the one that the update leads to."),
                    "by": .string("Who approved the update. Set by the hub."),
                    "time": .time("When the update was approved. Set by the hub."),
                    "downtime": .boolean("Whether downtime is approved, too. Required if the plan includes any."),
                    "outsideWindows": .boolean(
                        "Whether the update may take hosts down outside the cluster's maintenance windows, too."),
                    "ignoreSystemPods": .boolean(
                        "Whether the update continues while system pods, such as kube-proxy, are not ready."),
                ]),
            "paused": .boolean("Whether the rollout pauses before its next step.").defaulting(to: false),
            "aborted": .boolean("Whether the rollout stops early and leaves the cluster in a sound state.").defaulting(
                to: false),
        ])

    /// Fields are added, never changed.
    private static let forecastSchema: Schema = {
        var schema = Schema.object(
            "The result of rehearsing the update on a simulated cluster. The hub writes it, and creates it again "
                + "if it is removed.",
            [
                "toRevision": .string("The revision that was rehearsed."),
                "safe": .boolean(
                    "Whether the update completes, no simulated failure makes the cluster's API unavailable, no "
                        + "workload loses more pods than it may, and no finding or omission could change that."),
                "ending": .string("How the rehearsal ends: Completes, HaltsSafely, Waits or ViolatesAnInvariant."),
                "message": .string("Why the update does not complete."),
                "goesOn": .string("What must happen before the update continues."),
                "totalSeconds": .anyObject(
                    "The time from the approval to the end of the update: typical, atLeast, atMost."),
                "apiAwaySeconds": .anyObject(
                    "How long the API does not answer clients during the update: typical, atLeast, atMost."),
                "hosts": .array(
                    "The hosts in the order in which the update disrupts them.",
                    of: .anyObject("name, impact, beginsSeconds, endsSeconds, downSeconds.")),
                "workloads": .array(
                    "The workloads and how many of their pods stay ready.",
                    of: .anyObject("kind, namespace, name, pods, stayReady, mustStay, shortSeconds, removed, down.")),
                "notRehearsed": .array(
                    "Relevant effects that a rehearsal does not show.", of: .string("A description of the effect.")),
                "findings": .array(
                    "Problems that would delay the update. A rehearsal starts with a cluster that has none of them.",
                    of: .anyObject("severity, reason, host, message, remedy.")),
                "mishaps": .array(
                    "What would happen if something went wrong.",
                    of: .anyObject(
                        "mishap, host, text, ending, message, goesOn, clusterAnswers, workloadsDown, seconds.")),
                "durations": .string("The source of the durations."),
                "refused": .object(
                    "Why there is no forecast.",
                    [
                        "reason": .string("The reason in CamelCase."),
                        "message": .string("A human-readable message with details."),
                    ]),
            ])
        schema.preservesUnknownFields = true
        return schema
    }()

    private static let statusSchema = Schema.object(
        "The observed state of the update.",
        [
            "phase": .string("The phase of the update: \(Phase.allCases.map(\.rawValue).joined(separator: ", "))."),
            "attempt": .integer(
                "The number of the current attempt. An operator must allow every attempt after the first.",
                0...Int(Int32.max)),
            "updatedHosts": .integer("The number of hosts that have committed the update."),
            "totalHosts": .integer("The number of hosts that the update affects."),
            "hosts": .array(
                "The progress of each host.",
                of: .anyObject(
                    "A host: name, phase, since, message, beganAt, endedAt, phases: [{phase, since}].",
                    [
                        "drainedSeconds": .integer(
                            "How long earlier drains took that were interrupted.", 0...Int(Int32.max)),
                        "failed": .boolean("Whether the host has failed in this update, and has not finished since."),
                    ]), .atomic
            ).items(0...2 * EdgeCluster.hostLimit),
            "waits": .waits("What the update is waiting for."),
            "startedAt": .time("When the first step was taken."),
            "completedAt": .time("When the last host committed the update."),
            "conditions": .conditions,
            "observedGeneration": .integer("The latest generation that the controller has observed."),
        ])
}
