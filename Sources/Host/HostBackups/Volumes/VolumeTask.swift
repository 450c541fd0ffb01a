import CorbelAPI
import Effects
import Logging
import ResourceClient
import VolumeBackups

/// The steps that a backup and a restore share: waiting for objects, and running holders and movers.
struct VolumeTask: Sendable {
    /// Ends a task that has not failed, and that starts again later.
    struct Interruption: Error, CustomStringConvertible {
        let description: String
    }

    /// How long a pod, a claim or a snapshot may take to become usable, or to go away.
    static let timeout = Duration.seconds(600)
    private static let pollInterval = Duration.seconds(2)

    let site: VolumeSite
    let cluster: EdgeCluster
    let policy: VolumeBackupPolicy
    let schedule: BackupSchedule
    /// The host for movers that need no volume.
    let host: String
    let logger: Logger
    /// Throws an ``Interruption`` if the task must not continue. Every wait calls it.
    var check: @Sendable () async throws -> Void = {}
    /// Publishes the current step.
    var report: @Sendable (String) async throws -> Void = { _ in }

    var objects: TaskObjects { TaskObjects(image: policy.image) }

    func restic(for claim: String) -> Restic { Restic(claim: claim, rateKbps: policy.rate ?? cluster.downloadRate) }

    /// Returns this task with one more condition.
    func checking(_ condition: @escaping @Sendable () async throws -> Void) -> VolumeTask {
        var task = self
        task.check = { [check] in
            try await check()
            try await condition()
        }
        return task
    }

    /// Returns this task, interrupted when a pod no longer has its volumes mounted. A mover would then read or write
    /// an empty directory, or keep the volume from following its application to another host.
    func relying(on pod: Pod) -> VolumeTask {
        checking { [site] in
            let present = try await site.client.find(pod.key).map { Pod($0) }
            guard let present, present.uid == pod.uid, present.phase == "Running", !present.isDeleting else {
                throw Interruption(description: "the pod \(pod.namespace)/\(pod.name) has stopped")
            }
        }
    }

    /// Gives the movers their Secret, once those of an earlier task are gone.
    func start() async throws {
        try await stopMovers()
        let environment = try await site.environment(of: cluster)
        _ = try await site.client.apply(Unstructured(environment), by: VolumeSite.manager, force: true)
    }

    /// Calls `blocker` until it returns `nil`.
    ///
    /// - Parameter blocker: Returns what is still awaited, as a sentence.
    /// - Throws: `timeout`, with that sentence.
    func wait(for limit: Duration? = timeout, _ blocker: () async throws -> String?) async throws {
        let start = site.time.uptime
        while true {
            var cause: String?
            do {
                try await check()
                cause = try await blocker()
                guard let cause else { return }
                try await report(cause)
            } catch let error as StatusError where error.isTransient || error.reason == .conflict {
                // A restart of an API server must not end a copy of many hours.
                cause = error.message
            }
            if let limit, site.time.uptime - start > limit { throw StatusError(.timeout, cause ?? "") }
            try await site.time.sleep(for: Self.pollInterval)
        }
    }

    /// Creates a pod, and returns it once it has started.
    func start(_ manifest: Pod) async throws -> Pod {
        var pod = Pod(try await site.create(manifest))
        try await wait {
            pod = try await current(pod)
            guard pod.phase == "Pending" else { return nil }
            let scheduling = pod.conditions.first { $0.status == .isFalse && pod.nodeName == nil }?.message
            let waiting = pod.containerStatuses.first?["state", "waiting"]
            let cause = scheduling ?? (waiting?["message"] ?? waiting?["reason"])?.stringValue ?? "Pending"
            return "waiting for the pod \(pod.namespace)/\(pod.name): \(cause)"
        }
        return pod
    }

    /// Runs a mover to its end, and returns the last lines of its log.
    ///
    /// - Parameter step: What it does, such as `copying`.
    /// - Throws: `invalid` with restic's error.
    func move(_ manifest: Pod, step: String) async throws -> String {
        var pod = try await start(manifest)
        func log(lines: Int) async throws -> String {
            let options = PodLogOptions(container: TaskObjects.container, isPrevious: false, tailLines: lines)
            return try await site.client.log(of: pod.key, options)
        }
        try await wait(for: nil) {
            pod = try await current(pod)
            guard !pod.isFinished else { return nil }
            // In steps of ten, since each report is a write that reaches the hub.
            let percent = (try? await log(lines: 1)).flatMap(Restic.percent(in:))
            return step + (percent.map { ", \($0 / 10 * 10)% done" } ?? "")
        }
        // After the mover's end, so that what it relied on has lasted for all of its run.
        try await check()
        if pod.phase == "Failed", let message = pod.status["message"]?.stringValue {
            throw StatusError(.invalid, "the pod that runs restic has failed: \(message)")
        }
        let text = try await log(lines: pod.phase == "Succeeded" ? 3 : 20)
        try await site.remove(pod.key)
        guard pod.phase == "Succeeded" else { throw StatusError(.invalid, Restic.failure(in: text)) }
        return text
    }

    /// Deletes the movers that still run, and waits until they have ended.
    func stopMovers() async throws {
        try await wait {
            let selector = "\(VolumeBackup.taskLabel)=mover"
            let movers = try await site.list(Pod.groupKind, in: VolumeBackup.namespace, selector: selector)
            for mover in movers where !mover.isDeleting { try await site.remove(mover.key) }
            // One on a dead host stays until its Node is gone.
            let stopping = movers.first { $0.deletionTimestamp.map { $0 + .seconds(20) > site.time.now } ?? true }
            return stopping.map { "waiting for the pod \($0.namespace)/\($0.name) to stop" }
        }
    }

    /// Runs a script that ends with the list of a claim's backups, and returns them.
    func points(from script: String, on node: String, step: String) async throws -> [VolumeBackup.Point] {
        guard let points = Restic.points(in: try await move(objects.mover(script, on: node), step: step)) else {
            throw StatusError(.invalid, "restic has not listed the backups")
        }
        return points
    }

    /// Starts a holder, and returns it with the claim, which it may have caused to be provisioned.
    func hold(
        _ claim: Unstructured, on host: String? = nil, avoiding avoided: [String] = []
    ) async throws -> (holder: Pod, claim: BoundClaim) {
        let holder = try await start(objects.holder(of: claim, on: host, avoiding: avoided))
        guard holder.phase == "Running", let bound = try await site.bound(claim.key) else {
            let cause = holder.status["message"]?.stringValue ?? "it has exited"
            throw StatusError(.invalid, "the pod \(holder.namespace)/\(holder.name) cannot mount the volume: \(cause)")
        }
        return (holder, bound)
    }

    private func current(_ pod: Pod) async throws -> Pod {
        guard let present = try await site.client.find(pod.key), !present.isDeleting else {
            throw Interruption(description: "the pod \(pod.namespace)/\(pod.name) was deleted")
        }
        if let node = Pod(present).nodeName, try await site.client.find(Node.self, name: node)?.isReady != true {
            throw StatusError(.invalid, "the node \(node) is not ready")
        }
        return Pod(present)
    }
}
