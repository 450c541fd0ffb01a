import ControlLoop
import CorbelAPI
import Revisions

/// An object with the annotation `helm.sh/hook`, which is created at some points in the life of its layer instead of
/// being kept in place (https://helm.sh/docs/topics/charts_hooks/).
struct LayerHook {
    /// On the live object: the run that created it. A leader that did not start the run recognises it by this.
    private static let runAnnotation = "corbel.dev/hook-run"
    /// On the live object: a user lets the layer continue without its success.
    static let skipAnnotation = "corbel.dev/skip-hook"
    private static let supportedEvents = Set(
        LayerOperation.Verb.allCases.flatMap { ["pre-\($0.rawValue)", "post-\($0.rawValue)"] })

    enum State: Equatable {
        /// The object does not exist, or may be overwritten.
        case due
        /// The object of an earlier run has to be deleted first.
        case outdated(Unstructured)
        /// With the time until it counts as failed, unless the object has a deadline of its own.
        case running(remaining: Duration?)
        case failed(String)
        case finished
    }

    /// What decides whether a hook has taken too long.
    struct Clock {
        var now: Timestamp
        var timeout: Duration
    }

    let manifest: LayerManifest
    let events: Set<String>
    let weight: Int
    private let deletePolicies: Set<String>

    var key: ObjectKey { manifest.key }
    var isForDeletion: Bool { events.contains("pre-delete") || events.contains("post-delete") }

    /// Returns `nil` unless the object is a hook for an installation, an upgrade or a deletion.
    init?(_ manifest: LayerManifest) {
        let events = Self.supportedEvents.intersection(manifest.object.hookEvents)
        if events.isEmpty { return nil }
        let listed = manifest.object.annotation("helm.sh/hook-delete-policy") ?? ""
        var policies = Set(listed.split { $0 == "," || $0.isWhitespace }.map { $0.lowercased() })
        if policies.isEmpty { policies = ["before-hook-creation"] }
        if manifest.object.hasTimeToLive { policies.insert("hook-succeeded") }
        self.manifest = manifest
        self.events = events
        weight = manifest.object.annotation("helm.sh/hook-weight").flatMap { Int($0) } ?? 0
        deletePolicies = policies
    }

    /// Returns the object to apply in a run.
    func object(for run: String) -> Unstructured {
        var object = manifest.object
        object.annotations[Self.runAnnotation] = run
        // Kubernetes could delete the Job before its result is recorded, and it would run again.
        if object.hasTimeToLive { object.json["spec", "ttlSecondsAfterFinished"] = nil }
        return object
    }

    func state(in run: String, _ snapshot: Snapshot, _ clock: Clock) -> State {
        guard let live = snapshot.object(appliedAs: key) else { return .due }
        guard live.annotation(Self.runAnnotation) == run, !live.isDeleting else {
            let isReplaced = isAwaited || deletePolicies.contains("before-hook-creation") && mayDelete(live)
            return isReplaced || live.isDeleting ? .outdated(live) : .due
        }
        if live.annotation(Self.skipAnnotation) == "true" { return .finished }
        let result = Self.result(of: live, snapshot)
        let hasDeadline = live.spec["activeDeadlineSeconds"] != nil && live.status["startTime"] != nil
        guard case .running = result, !hasDeadline, let start = live.creationTimestamp
        else { return result }
        // As with Helm, the hook is not stopped: an interrupted migration may do more harm than a late one.
        let remaining = start.nextCheck(of: clock.timeout, now: clock.now)
        return remaining.map { .running(remaining: $0) }
            ?? .failed("it has not finished within \(clock.timeout.goNotation) (spec.update.layerTimeout)")
    }

    /// Returns the live object if a delete policy removes it once all hooks of the run have finished.
    func leftover(of run: String, _ snapshot: Snapshot) -> Unstructured? {
        guard let live = snapshot.object(appliedAs: key), mayDelete(live), !live.isDeleting,
            live.annotation(Self.runAnnotation) == run
        else { return nil }
        let policy = Self.result(of: live, snapshot) == .finished ? "hook-succeeded" : "hook-failed"
        return deletePolicies.contains(policy) ? live : nil
    }

    /// Returns the wait for a hook that has not finished.
    func wait(in state: State, event: String, layer: String) -> Wait {
        let subject = "the \(event) hook \(key) of the layer \(layer)"
        let object = "\(key.kind.kind.lowercased()) \(key.name) -n \(key.namespace)"
        let skip = "it is skipped with `kubectl annotate \(object) \(Self.skipAnnotation)=true`"
        guard case .failed(let cause) = state else {
            return Wait(
                .hookRunning, "\(subject) has not finished", on: key,
                unblockedBy: isAwaited ? "it succeeds, or \(skip) at the site" : "it has been created")
        }
        return Wait(
            .hookFailed, "\(subject) has failed: \(cause)", on: key,
            unblockedBy: "the layer changes; or, at the site, it is run again with `kubectl delete \(object)`, or "
                + skip)
    }

    private var isAwaited: Bool { key.kind == LayerPlan.job || key.kind == Pod.groupKind }

    private func mayDelete(_ live: Unstructured) -> Bool {
        !manifest.object.holdsOthers && !manifest.object.isKept
            && (isAwaited || live.annotation(ObjectOrigin.annotation) == "true")
    }

    /// Returns `running`, `failed` or `finished`.
    static func result(of live: Unstructured, _ snapshot: Snapshot) -> State {
        switch live.groupKind {
        case LayerPlan.job:
            let conditions = live.conditions.filter { $0.status == .isTrue }
            if let failure = conditions.first(where: { $0.type.rawValue == "Failed" }) {
                return .failed(failure.message)
            }
            return conditions.contains { $0.type.rawValue == "Complete" } ? .finished : .running(remaining: nil)
        case Pod.groupKind:
            let phase = live.status["phase"]?.stringValue
            if phase == "Failed" { return .failed(live.status["reason"]?.stringValue ?? "a container has failed") }
            return phase == "Succeeded" ? .finished : .running(remaining: nil)
        case CustomResourceDefinition.groupKind:
            return LayerReadiness.blocker(of: live, in: snapshot) == nil ? .finished : .running(remaining: nil)
        default: return .finished
        }
    }
}

extension Unstructured {
    /// Whether this is a Job that Kubernetes deletes some time after it has finished.
    var hasTimeToLive: Bool { groupKind == LayerPlan.job && spec["ttlSecondsAfterFinished"]?.intValue != nil }
}
