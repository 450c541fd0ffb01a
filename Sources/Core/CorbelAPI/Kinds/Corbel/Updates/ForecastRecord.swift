/// The result of an update's rehearsal, as stored in `ClusterUpdate.spec.forecast`. The module `Simulator` computes it.
///
/// Fields are added, never changed. Points in time are measured from the approval.
public struct ForecastRecord: NestedObject {
    public final class Fields: Sendable {
        public let clusterName = Field<String?>("cluster", "The name of the EdgeCluster.")
        public let fromRevision = Field<String?>("fromRevision", "The revision that the rehearsal started from.")
        public let toRevision = Field<String?>("toRevision", "The revision that was rehearsed.")
        public let refusal = Field<Finding?>("refused", "Why there is no forecast.")
        public let isSafe = Field<Bool?>(
            "safe",
            "Whether the update completes, no fault scenario makes the cluster's API unavailable, no workload loses "
                + "more pods than it may, and no finding or omission could change that.")
        public let ending = Field<Ending?>("ending", "How the rehearsal ends.")
        public let message = Field<String?>("message", "Why the update does not complete.")
        public let unblockedBy = Field<String?>("unblockedBy", "What must happen before the update continues.")
        public let total = Field<Estimate?>("totalSeconds", "The time from the approval to the end of the update.")
        public let apiDowntime = Field<Estimate?>(
            "apiDowntimeSeconds", "How long the cluster's API is unavailable during the update.")
        public let hosts = Field<[Host]>("hosts", "The hosts in the order in which the update disrupts them.")
        public let workloads = Field<[Workload]>("workloads", "The workloads and how many of their pods stay ready.")
        public let notRehearsed = Field<[String]>("notRehearsed", "Relevant effects that a rehearsal does not show.")
        public let findings = Field<[Finding]>(
            "findings",
            "Problems that would delay the update. A rehearsal starts with a cluster that has none of them.")
        public let contentCheck = Field<ContentCheck?>(
            "contentCheck", "The check of the revision's objects and images. It is recorded even without a forecast.")
        public let faultScenarios = Field<[FaultScenario]>(
            "faultScenarios", "What would happen if something went wrong.")
        public let durationSource = Field<DurationSource?>("durations", "The source of the step durations.")
        public let steps = Field<[Step]>("steps", "The step durations that the rehearsal assumed.")
        private let fetch = FieldSchema("fetch", "The download of the OS image and the Kubernetes image.")
        public let imageBytes = Field<Int64?>("fetch.imageBytes", "The size of the OS image in bytes.")
        public let downloadBytes = Field<Int64?>(
            "fetch.missingBytes", "The bytes of the new images that the site lacks, and downloads once for all hosts.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Ending: String, CaseIterable, FieldValue {
        case completes = "Completes"
        case haltsSafely = "HaltsSafely"
        case waits = "Waits"
        case violatesAnInvariant = "ViolatesAnInvariant"
    }

    public enum DurationSource: String, CaseIterable, FieldValue {
        /// Every step was observed in earlier updates of the cluster.
        case history = "History"
        /// Some steps were observed.
        case mixed = "Mixed"
        /// The cluster has no history but others with its profiles have one, or it shares its rehearsal with others.
        case similarClusters = "SimilarClusters"
        case defaults = "Defaults"
    }

    /// A duration or a point in time over several runs, in whole seconds.
    public struct Estimate: JSONView, FieldValue {
        public final class Fields: Sendable {
            public let typicalSeconds = Field<Int64>("typical", "The median of the runs, in seconds.")
            public let atLeastSeconds = Field<Int64>("atLeast", "The minimum of the runs, in seconds.")
            public let atMostSeconds = Field<Int64>("atMost", "The maximum of the runs, in seconds.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        /// Returns `nil` if a field is missing.
        public init?(json: JSONValue) {
            self.json = json
            guard has(\.typicalSeconds), has(\.atLeastSeconds), has(\.atMostSeconds) else { return nil }
        }

        public init(typical: Duration, atLeast: Duration, atMost: Duration) {
            json = [:]
            self.typicalSeconds = typical.components.seconds
            self.atLeastSeconds = atLeast.components.seconds
            self.atMostSeconds = atMost.components.seconds
        }

        public static func decodeField(_ json: JSONValue) -> Estimate? { Estimate(json: json) }

        public var typical: Duration { .seconds(self.typicalSeconds) }
        public var atLeast: Duration { .seconds(self.atLeastSeconds) }
        public var atMost: Duration { .seconds(self.atMostSeconds) }
    }

    /// The forecast for one host.
    public struct Host: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The name of the EdgeHost.")
            public let impact = Field<Impact?>("impact", "The impact on the host.")
            public let phases = Field<[TaskPhase]>("phases", "The phases of the host's task.")
            public let start = Field<Estimate?>("startSeconds", "When the update first disrupts the host.")
            public let end = Field<Estimate?>("endSeconds", "When the host finishes.")
            public let downtime = Field<Estimate?>("downSeconds", "How long the host is unavailable.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// One phase of a host's task.
    public struct TaskPhase: NestedObject {
        public final class Fields: Sendable {
            public let phase = Field<HostTaskStatus.Phase?>("phase", "The phase of the task.")
            public let duration = Field<Estimate?>("lastsSeconds", "How long the phase lasts.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The effect on the pods of one workload.
    public struct Workload: NestedObject {
        public final class Fields: Sendable {
            public let kind = Field<String>("kind", "The workload's kind.", ifAbsent: "Deployment")
            public let namespace = Field<String>("namespace", "The workload's namespace.")
            public let name = Field<String>("name", "The workload's name.")
            public let pods = Field<Int>("pods", "The number of pods.")
            public let stayReady = Field<Int>(
                "stayReady", "The number of pods that stay ready throughout, in every run.")
            public let mustStay = Field<Int>(
                "mustStay", "The number of pods that the workload's disruption budgets require.", .omitEmpty)
            public let shortage = Field<Estimate?>("shortSeconds", "How long some pods are not ready.")
            public let isRemoved = Field<Bool>("removed", "Whether the update removes the workload.", .omitEmpty)
            public let isDown = Field<Bool>("down", "Whether no pod is ready at the end.", .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The result of a rehearsal with an injected fault.
    public struct FaultScenario: NestedObject {
        public final class Fields: Sendable {
            public let scenario = Field<String>("scenario", "The fault in CamelCase.")
            public let host = Field<String?>("host", "The host that has the fault.")
            public let text = Field<String?>("text", "The fault in words.")
            public let ending = Field<Ending?>("ending", "How the rehearsal ends.")
            public let message = Field<String?>("message", "Why the update does not complete.")
            public let unblockedBy = Field<String?>("unblockedBy", "What must happen before the update continues.")
            public let isAPIAvailable = Field<Bool>(
                "apiAvailable", "Whether the cluster's API is available at the end.")
            public let workloadsDown = Field<[String]>(
                "workloadsDown", "The workloads that have no ready pod, as `namespace/name`.")
            public let seconds = Field<Int64>("seconds", "The duration of the rehearsal in simulated seconds.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The duration of a step on any host of the cluster.
    public struct Step: NestedObject {
        /// A step whose duration differs between sites, with the task phases that delimit it.
        public enum Name: String, CaseIterable, FieldValue {
            /// Downloading the image: `Downloading` to `Writing`.
            case download = "Download"
            /// Writing the inactive slot and importing its container images: `Writing` to `Prepared`.
            case write = "Write"
            /// Evicting the host's pods.
            case drain = "Drain"
            /// From the reboot until the agent runs again: `Rebooting` to `Validating`.
            case restart = "Restart"
            /// Until a host has passed its health checks with a new OS image: `Validating` to `Done`.
            case validate = "Validate"
            /// Upgrading Kubernetes: from `Applying` until the components are back, or the host reboots.
            case upgrade = "Upgrade"
            /// Changing the settings of Kubernetes: from `Applying` until the components are back.
            case reconfigure = "Reconfigure"
        }

        public final class Fields: Sendable {
            public let step = Field<Name?>("step", "The step.")
            public let atLeastSeconds = HostStep.fields.atLeastSeconds
            public let atMostSeconds = HostStep.fields.atMostSeconds
            public let observations = HostStep.fields.observations
            public let isBorrowed = Field<Bool>(
                "borrowed", "Whether the observations are those of similar clusters.", .omitEmpty)
            public let hosts = Field<[HostStep]>(
                "hosts", "The durations on hosts that have a history of their own.", .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The duration of a step on one host.
    public struct HostStep: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String?>("name", "The name of the EdgeHost.")
            public let atLeastSeconds = Field<Int?>("atLeastSeconds", "The shortest duration in seconds.")
            public let atMostSeconds = Field<Int?>("atMostSeconds", "The longest duration in seconds.")
            public let observations = Field<Int>("observations", "How often the step was observed; 0 for a default.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
