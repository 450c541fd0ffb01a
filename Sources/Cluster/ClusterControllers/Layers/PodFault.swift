import ControlLoop
import CorbelAPI

/// Why a pod does not run as it should, as far as its status tells.
struct PodFault {
    /// The reasons for which a container waits that are part of every start.
    private static let startingReasons: Set = ["ContainerCreating", "PodInitializing"]
    /// The number of restarts after which a container is given up. The kubelet's backoff makes that about 3 minutes.
    private static let restartLimit = 5
    private static let logLines = 15

    let pod: Pod
    /// The status of the container (core/v1 ContainerStatus); `nil` if the pod has no node.
    private let container: JSONValue?

    /// Returns `nil` if the pod is ready, has succeeded, or is being deleted.
    ///
    /// - Parameter isMeantToEnd: Whether something waits for the pod to end, so that being ready is a fault too.
    init?(of pod: Pod, isMeantToEnd: Bool = false) {
        guard isMeantToEnd || !pod.isReady, !pod.isDeleting, pod.phase != "Succeeded" else { return nil }
        let unready = pod.containerStatuses.filter {
            (isMeantToEnd || $0["ready"] != true) && $0["state", "terminated", "exitCode"] != 0
        }
        self.pod = pod
        container = unready.first { Self.lastRun(of: $0) != nil || Self.waitingReason(of: $0) != nil } ?? unready.first
    }

    /// Whether a container has crashed or cannot start. Otherwise the pod may only be slow, or lack a node.
    var isFailing: Bool { container.map { Self.lastRun(of: $0) != nil || Self.waitingReason(of: $0) != nil } ?? false }

    /// Whether a container has crashed so often that waiting longer is pointless.
    ///
    /// - Parameter time: One crash has to be later than this, since the cause may have been repaired then.
    func isHopeless(since time: Timestamp?) -> Bool {
        guard let container, container["restartCount"]?.intValue ?? 0 >= Self.restartLimit,
            container["state", "running"] == nil
        else { return false }
        let end = Self.lastRun(of: container)?["finishedAt"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        return end.flatMap { end in time.map { end > $0 } } ?? true
    }

    /// What is wrong, such as `the container till of the pod web/till-x7k2p has exited with code 3`.
    var message: String {
        let name = "the pod \(pod.namespace)/\(pod.name)"
        guard let container else {
            let refusal = pod.conditions.first { $0.type.rawValue == "PodScheduled" && $0.status == .isFalse }
            return refusal.map { "\(name) fits on no node: \($0.message)" } ?? "\(name) has not started"
        }
        let subject = "the container \(container["name"]?.stringValue ?? "") of \(name)"
        if let run = Self.lastRun(of: container) {
            let reason = run["reason"]?.stringValue.flatMap { ["Error", "Completed"].contains($0) ? nil : " (\($0))" }
            return "\(subject) has exited with code \(run["exitCode"]?.intValue ?? 0)\(reason ?? "")"
        }
        guard let reason = Self.waitingReason(of: container) else {
            if container["state", "running"] == nil { return "\(subject) has not started" }
            return "\(subject) \(container["ready"] == true ? "is still running" : "runs, but is not ready")"
        }
        // The kubelet alternates between the reasons of a failing pull, and each change of the message is a write.
        guard !reason.contains("Image") else {
            return "\(subject) cannot get its image \(container["image"]?.stringValue ?? "")"
        }
        let detail = container["state", "waiting", "message"]?.stringValue.map { ": \($0)" } ?? ""
        return "\(subject) cannot start (\(reason))\(detail)"
    }

    /// The query for the end of the container's log; `nil` if it has never run.
    var logQuery: ObjectQuery? {
        guard let container, let name = container["name"]?.stringValue else { return nil }
        let hasCrashed = container["lastState", "terminated"] != nil
        guard hasCrashed || container["state", "waiting"] == nil else { return nil }
        // While a container waits for its next start, its current log is that of the run that has crashed.
        let isPrevious = hasCrashed && container["state", "running"] != nil
        var query = ObjectQuery(pod.key)
        query.log = PodLogOptions(container: name, isPrevious: isPrevious, tailLines: Self.logLines)
        return query
    }

    /// Returns the fault as an update records it.
    ///
    /// - Parameter log: The end of the container's log, without secret values.
    func record(log: String) -> LayerRolloutStatus.FailedPod {
        LayerRolloutStatus.FailedPod {
            $0.namespace = pod.namespace
            $0.name = pod.name
            $0.container = container?["name"]?.stringValue
            $0.exitCode = container.flatMap(Self.lastRun)?["exitCode"]?.intValue
            $0.log = log.split(whereSeparator: \.isNewline).suffix(Self.logLines).map {
                // Control characters could hide lines on a terminal.
                String(repairing: $0.utf8.prefix(300).map { max($0, UInt8(ascii: " ")) })
            }
        }
    }

    /// Returns how the container's latest run has ended (core/v1 ContainerStateTerminated).
    private static func lastRun(of container: JSONValue) -> JSONValue? {
        container["state", "terminated"] ?? container["lastState", "terminated"]
    }

    private static func waitingReason(of container: JSONValue) -> String? {
        container["state", "waiting", "reason"]?.stringValue.flatMap { startingReasons.contains($0) ? nil : $0 }
    }
}
