public import CorbelAPI

/// The health of a site's object or of a container, in the words of `kubectl get`.
public struct WorkloadState: Sendable, Hashable {
    public enum Level: Sendable { case failing, pending, healthy, idle }

    public let level: Level
    public let label: String
    /// Why, such as the exit code; empty if there is nothing to add.
    public let detail: String

    init(_ level: Level, _ label: String, _ detail: String = "") {
        (self.level, self.label, self.detail) = (level, String(label.prefix(60)), String(detail.prefix(600)))
    }

    public init(of object: Unstructured) {
        let status = object.status
        let phase = status["phase"]?.stringValue ?? "Pending"
        switch object.kind {
        case _ where object.isDeleting: self.init(.pending, "Terminating")
        case "Pod": self = Self.state(of: Pod(object))
        case "DaemonSet": self = Self.replicas(of: object, status["numberReady"], of: status["desiredNumberScheduled"])
        case "Job" where object.isTrue(ConditionType("Complete")): self.init(.idle, "Complete")
        case "Job" where object.isTrue(.failed): self.init(.failing, "Failed", object.condition(.failed)?.message ?? "")
        case "Job": self.init(.pending, "Running")
        case "CronJob":
            self.init(
                .idle, object.spec["suspend"] == true ? "Suspended" : "Scheduled",
                object.spec["schedule"]?.stringValue ?? "")
        case "PersistentVolumeClaim":
            self.init(phase == "Bound" ? .healthy : phase == "Lost" ? .failing : .pending, phase)
        case "DataVolume": self = Self.state(ofDataVolume: object, phase: phase)
        case "VirtualMachine": self = Self.state(ofMachine: object)
        default: self = Self.replicas(of: object, status["readyReplicas"], of: object.spec["replicas"])
        }
    }

    /// - Parameter container: A core/v1 ContainerStatus.
    public init(container: JSONValue) {
        let last = container["lastState", "terminated"].map { "Its last run \(Self.ending(of: $0))." } ?? ""
        if let run = container["state", "terminated"] {
            let hasFailed = run["exitCode"] != 0
            self.init(
                hasFailed ? .failing : .idle, run["reason"]?.stringValue ?? "Terminated", "It \(Self.ending(of: run)).")
        } else if container["state", "running"] != nil {
            let isReady = container["ready"] == true
            self.init(isReady ? .healthy : .pending, isReady ? "Running" : "Not ready", last)
        } else {
            let reason = container["state", "waiting", "reason"]?.stringValue ?? "Waiting"
            let isStarting = ["Waiting", "ContainerCreating", "PodInitializing"].contains(reason)
            let message = container["state", "waiting", "message"]?.stringValue ?? ""
            self.init(
                isStarting ? .pending : .failing, reason,
                reason == "CrashLoopBackOff" || message.isEmpty ? last : message)
        }
    }

    private static func ending(of run: JSONValue) -> String {
        let reason = run["reason"]?.stringValue.flatMap { ["Error", "Completed"].contains($0) ? nil : " (\($0))" }
        return "exited with code \(run["exitCode"]?.intValue ?? 0)\(reason ?? "")"
    }

    private static func state(of pod: Pod) -> WorkloadState {
        if pod.phase == "Succeeded" { return WorkloadState(.idle, "Completed") }
        if let reason = pod.status["reason"]?.stringValue {
            return WorkloadState(.failing, reason, pod.status["message"]?.stringValue ?? "")
        }
        let containers = pod.containerStatuses.map { WorkloadState(container: $0) }
        if let worst = containers.first(where: { $0.level == .failing })
            ?? containers.first(where: { $0.level == .pending })
        {
            return worst
        }
        if let scheduling = pod.condition(ConditionType("PodScheduled")), scheduling.status == .isFalse {
            return WorkloadState(.failing, "Unschedulable", scheduling.message)
        }
        return pod.isReady
            ? WorkloadState(.healthy, "Running") : WorkloadState(.pending, containers.isEmpty ? pod.phase : "Not ready")
    }

    private static func replicas(of object: Unstructured, _ ready: JSONValue?, of wanted: JSONValue?) -> WorkloadState {
        let (ready, wanted) = (ready?.intValue ?? 0, wanted?.intValue ?? 1)
        let failure = object.condition(ConditionType("ReplicaFailure"))?.message ?? ""
        let level: Level = wanted == 0 ? .idle : ready >= wanted ? .healthy : ready == 0 ? .failing : .pending
        return WorkloadState(level, "\(ready) of \(wanted) ready", failure)
    }

    /// See `DataVolumePhase` in CDI's API. CDI retries a failed import forever, and stays in its phase meanwhile.
    private static func state(ofDataVolume volume: Unstructured, phase: String) -> WorkloadState {
        guard phase != "Succeeded" else { return WorkloadState(.healthy, "Ready") }
        let pod = volume.condition(ConditionType("Running"))
        if let pod, pod.status == .isFalse, !pod.message.isEmpty, volume.status["restartCount"]?.intValue ?? 0 > 0 {
            return WorkloadState(.failing, phase, pod.message)
        }
        let progress = volume.status["progress"]?.stringValue.flatMap { $0.hasSuffix("%") ? $0 : nil }
        let claim = volume.condition(ConditionType("Bound")).flatMap { $0.status == .isTrue ? nil : $0.message }
        return WorkloadState(phase == "Failed" ? .failing : .pending, phase, progress ?? claim ?? "")
    }

    /// See `VirtualMachinePrintableStatus` in KubeVirt's API.
    private static func state(ofMachine machine: Unstructured) -> WorkloadState {
        let label = machine.status["printableStatus"]?.stringValue ?? "Unknown"
        // A machine whose disk or instance cannot be created is merely `Stopped`. Only this condition says why.
        if let failure = machine.condition(ConditionType("Failure")), failure.status == .isTrue {
            return WorkloadState(.failing, label, failure.message)
        }
        let hasFailed = label.contains("Err") || label.hasSuffix("BackOff")
        let level: Level =
            hasFailed
            ? .failing
            : label == "Running" ? .healthy : ["Stopped", "Paused", "Unknown"].contains(label) ? .idle : .pending
        return WorkloadState(level, label, hasFailed ? machine.conditions.last { $0.message != "" }?.message ?? "" : "")
    }
}

extension Pod {
    /// How often the pod's containers have been restarted.
    public var restarts: Int {
        containerStatuses.reduce(0) { $0 + min(max($1["restartCount"]?.intValue ?? 0, 0), 1 << 30) }
    }
}
