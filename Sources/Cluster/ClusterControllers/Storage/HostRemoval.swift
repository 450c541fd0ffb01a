import ControlLoop
import CorbelAPI
import Digests

/// The Jobs that the layers' hooks run for the removal of one host.
struct HostRemoval {
    /// On a Job: the host that it runs for.
    fileprivate static let hostLabel = "corbel.dev/removed-host"
    /// A finished Job stays for this long. One that has failed then runs again, since nobody may be watching.
    private static let retainedSeconds = 3600

    let host: String
    /// The UID of its Machine, because a host may leave more than once.
    let machine: String
    let scope: ClusterScope

    /// Returns what has to be polled while a host leaves or has left.
    static func queries(in scope: ClusterScope) -> [ObjectQuery] {
        let hooks = scope.removalHooks
        guard !hooks.isEmpty, !scope.removedHosts.isEmpty || scope.machines.contains(where: \.isDeleting) else {
            return []
        }
        return hooks.flatMap { [$0.templateQuery, $0.jobsQuery] }
    }

    /// Runs the hooks of an event, one after the other, and returns the wait for the first that has not succeeded.
    ///
    /// - Parameter skip: How a user continues without them.
    func run(_ event: HostRemovalHook.Event, skip: String, _ decision: inout Decision) -> Wait? {
        for hook in scope.removalHooks where hook.event == event {
            let key = ObjectKey(LayerPlan.job, namespace: hook.namespace, name: jobName(of: hook))
            let subject = "the \(event.rawValue) hook \(key) of \(host)"
            guard let unfinished = start(hook, key, &decision) else { continue }
            decision.requeue(after: .seconds(5))
            guard let cause = unfinished.cause else {
                return Wait(
                    .hookRunning, "\(subject) has not finished", on: key, unblockedBy: "it succeeds, or \(skip)")
            }
            return Wait(
                .hookFailed, "\(subject) has failed: \(cause)", on: key,
                unblockedBy: "it succeeds when it runs again, in an hour or after `kubectl delete job \(key.name) "
                    + "-n \(key.namespace)`; or \(skip)")
        }
        return nil
    }

    /// Deletes the Jobs of an event that still run. Returns `false` until none is left.
    func cancel(_ event: HostRemovalHook.Event, _ decision: inout Decision) -> Bool {
        var isDone = true
        for hook in scope.removalHooks where hook.event == event {
            guard case .success(let jobs)? = scope.snapshot.polled(hook.jobsQuery) else {
                isDone = false
                continue
            }
            guard let job = jobs.first(where: { $0.name == jobName(of: hook) }),
                case .running = LayerHook.result(of: job, scope.snapshot)
            else { continue }
            decision.delete(job)
            isDone = false
        }
        return isDone
    }

    private struct Unfinished {
        /// Why the Job has failed, or cannot start.
        var cause: String?
    }

    /// Starts a hook's Job if it does not exist. Returns `nil` once it has succeeded.
    private func start(_ hook: HostRemovalHook, _ key: ObjectKey, _ decision: inout Decision) -> Unfinished? {
        switch (scope.snapshot.polled(hook.jobsQuery), scope.snapshot.polled(hook.templateQuery)) {
        case (.success(let jobs)?, .success(let templates)?):
            guard let live = jobs.first(where: { $0.name == key.name }) else {
                guard let template = templates.first else { return Unfinished(cause: "its CronJob does not exist") }
                decision.apply(job(key, from: template), fieldManager: "corbel-host-removal", secrets: [])
                return Unfinished(cause: scope.snapshot.waits.refusal(of: key)?.wait.message)
            }
            if live.annotation(LayerHook.skipAnnotation) == "true" { return nil }
            switch LayerHook.result(of: live, scope.snapshot) {
            case .finished: return nil
            case .failed(let cause): return Unfinished(cause: cause)
            case .due, .outdated, .running: return Unfinished()
            }
        case (.failure(let error)?, _), (_, .failure(let error)?): return Unfinished(cause: error.message)
        default: return Unfinished()
        }
    }

    /// A CronJob's name has at most 52 characters, and a Job's at most 63.
    private func jobName(of hook: HostRemovalHook) -> String {
        "\(hook.name)-\(SHA256Digest.hexadecimal(of: Array(machine.utf8)).prefix(10))"
    }

    private func job(_ key: ObjectKey, from cronJob: Unstructured) -> Unstructured {
        var job = Unstructured(json: cronJob.spec["jobTemplate"] ?? [:])
        job.json["apiVersion"] = "batch/v1"
        job.json["kind"] = "Job"
        job.json["metadata", "creationTimestamp"] = nil
        job.namespace = key.namespace
        job.name = key.name
        job.labels[Self.hostLabel] = host
        job.spec["ttlSecondsAfterFinished"] = JSONValue(Self.retainedSeconds)
        // First, so that the other variables can refer to it.
        let variable: JSONValue = ["name": "CORBEL_HOST", "value": .string(host)]
        for list in ["initContainers", "containers"] {
            guard var containers = job.spec["template", "spec", list]?.arrayValue else { continue }
            for index in containers.indices {
                let own = containers[index]["env"]?.arrayValue ?? []
                containers[index]["env"] = .array([variable] + own.filter { $0["name"] != variable["name"] })
            }
            job.spec["template", "spec", list] = .array(containers)
        }
        return job
    }
}

extension HostRemovalHook {
    fileprivate var templateQuery: ObjectQuery {
        ObjectQuery(ObjectKey(Self.cronJobKind, namespace: self.namespace, name: self.name))
    }

    fileprivate var jobsQuery: ObjectQuery {
        ObjectQuery(ObjectKey(LayerPlan.job, namespace: self.namespace, name: ""), labelSelector: HostRemoval.hostLabel)
    }
}

extension ClusterScope {
    /// The hooks of the running revision, in the order of its layers.
    var removalHooks: [HostRemovalHook] { revision?.layers.flatMap(\.hostRemovalHooks) ?? [] }

    /// The hosts that have left and whose hooks have not finished, with the UIDs of their Machines.
    var removedHosts: [String: String] { cluster?.removedHosts ?? [:] }

    /// Whether the drain of a deleted Machine has to wait for hooks.
    func awaitsRemovalHooks(_ machine: Machine) -> Bool {
        machine.annotation(Annotation.removalHooksDone) == nil && removalHooks.contains { $0.event == .before }
    }
}

extension Cluster {
    var removedHosts: [String: String] {
        get { annotation(Annotation.removedHosts).flatMap { try? JSONValue(parsing: $0) }?.stringMap ?? [:] }
        set { annotations[Annotation.removedHosts] = newValue.isEmpty ? nil : JSONValue(newValue).encodedText }
    }
}
