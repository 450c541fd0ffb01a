public import ControlLoop
public import CorbelAPI

/// Gets a site back to its hub if the OS image that it was updated to, while its link was down, cannot reach the hub.
///
///     situation, first match                                  step
///     the host is past its gate                               wait for it
///     a host has reached the hub with the image that it runs  withdraw
///     the image has been tried, or `fallbackAfter` is 0       nothing
///     `fallbackAfter` has not passed                          record since when, and requeue
///     the `DisruptionGates` are closed                        wait
///     otherwise                                               have one host drained, and let it boot its other slot
///
/// The host keeps its previous image only if that reaches the hub. It is a control-plane host, because those relay for
/// their neighbours, so that the hub can then update all hosts to a corrected image.
public struct ImageFallbackReconciler: Reconciler {
    public let name = "image-fallback"
    public var primary: GroupKind { Cluster.groupKind }
    public var predicate: ChangePredicate { .spec }

    private let term: LeadershipTerm

    public init(term: LeadershipTerm) { self.term = term }

    public var watches: [WatchedKind] {
        [
            Watching.cluster(of: HostMachine.self, wakes: primary) { host -> [String?] in
                [host.imageAtHub, host.running?.osDigest, host.annotation(Annotation.imageFallback)]
            },
            Watching.cluster(of: EdgeCluster.self, wakes: primary) { $0.updatePolicy.json },
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        let scope = ClusterScope(snapshot, namespace: key.namespace, name: key.name)
        guard let cluster = scope.cluster, !cluster.isDeleting, scope.hasWorkloadAPI else { return .done }
        let hosts = scope.hostMachines.filter { $0.role == .controlPlane && $0.hasJoined && !$0.isDeleting }
        // The control plane may reach the hub through a worker.
        let isCutOff = !scope.hostMachines.contains { $0.imageAtHub != nil && $0.imageAtHub == $0.running?.osDigest }
        let marked = hosts.first { $0.annotation(Annotation.imageFallback) != nil }
        guard let host = marked ?? (isCutOff ? hosts.first { $0.previousSystem != nil } : nil) else { return .done }
        var decision = Decision()
        // The other inputs change too often to watch them for something so rare.
        let request = host.disruption(of: name)
        decision.requeue(after: .seconds(host.hasFallbackTask || request != nil ? 5 : 60))
        let isWanted = isCutOff && scope.updatePolicy.fallbackAfter > .zero
        if host.hasFallbackTask || request != nil, !host.canTakeUpdateTask { return decision.outcome }
        var state = ImageFallback(of: host, now: now)
        // The next attempt comes after another `fallbackAfter`.
        if request?.phase == .failed { state.since = now }
        var wanted = DisruptionRequest(.fallback, by: name, impact: .repave)
        wanted.taskID = state.taskID
        wanted.waivers = scope.updatePolicy.allowsFallbackDowntime ? [.downtime] : []
        let disruption = HostDisruption(wanted, on: host, in: scope, now: now)
        var changed = host
        if isWanted, !state.isTried, !scope.isPaused(cluster), let target = host.previousSystem,
            now >= state.since + scope.updatePolicy.fallbackAfter, isAllowed(disruption.gates, &decision)
        {
            advance(&changed, to: target, &state, disruption)
        } else {
            if host.hasFallbackTask { changed.task = nil }
            changed.endDisruption(of: name, now: now)
        }
        changed.annotations[Annotation.imageFallback] = isWanted ? state.json.encodedText : nil
        decision.update(changed, from: host)
        return decision.outcome
    }

    private func isAllowed(_ gates: DisruptionGates, _ decision: inout Decision) -> Bool {
        guard gates.host.canTakeUpdateTask, gates.scope.activeUpdate == nil,
            gates.scope.maintenance(of: gates.host) == nil
        else { return false }
        guard gates.host.disruption(of: name) == nil, let wait = gates.wait else { return true }
        decision.wait(wait)
        return false
    }

    private func advance(
        _ host: inout HostMachine, to target: HostState, _ state: inout ImageFallback, _ disruption: HostDisruption
    ) {
        let scope = disruption.gates.scope
        host.request(disruption.request)
        guard host.hasFallbackTask else {
            if host.task?.parameters.isFallback == true, host.task?.id == state.taskID {
                state.isTried = true
                return
            }
            host.task = HostTask(
                id: state.taskID, type: .repave, target: target, gate: .prepare, epoch: scope.epoch,
                leaseTransitions: term.transitions, validateTimeout: scope.updatePolicy.validateTimeout,
                validateLimit: scope.validateLimit, parameters: TaskParameters { $0.isFallback = true })
            return
        }
        guard disruption.preview.isGranted else { return }
        host.task?.gate = .proceed
        host.task?.leaseTransitions = term.transitions
        state.isTried = true
    }
}

/// The state of the fallback from one OS image. It survives a change of the site's leader.
private struct ImageFallback {
    let image: String
    /// When the site has noticed that no host reaches the hub with the image.
    var since: Timestamp
    var isTried: Bool

    init(of host: HostMachine, now: Timestamp) {
        let stored = host.annotation(Annotation.imageFallback).flatMap { try? JSONValue(parsing: Array($0.utf8)) }
        image = host.running?.osDigest ?? ""
        let own = stored?["image"]?.stringValue == image ? stored : nil
        since = Timestamp(rfc3339: own?["since"]?.stringValue ?? "") ?? now
        isTried = own?["tried"] == true
    }

    var taskID: String { "fallback-\(since.microseconds / 1_000_000)" }

    var json: JSONValue {
        ["image": .string(image), "since": .string(since.rfc3339), "tried": .bool(isTried)]
    }
}

extension HostMachine {
    /// Whether the host has a fallback to prepare or to run.
    fileprivate var hasFallbackTask: Bool { self.task?.parameters.isFallback == true && !isIdle }

    /// What the host runs, but with the image in its other slot; `nil` unless it has last reached the hub with that.
    fileprivate var previousSystem: HostState? {
        // Without a Kubernetes image, the other slot may have an older Kubernetes.
        guard var state = self.running, state.kubernetesImage != nil, let slots = self.slots,
            let other = slots.booted == .a ? slots.b : slots.a,
            other.state == .complete, other.digest == self.imageAtHub, other.digest != state.osDigest,
            !self.failedImages.contains(other.digest)
        else { return nil }
        state.osImage = "\(state.osImage.prefix { $0 != "@" })@\(other.digest)"
        state.osDigest = other.digest
        state.osVersion = other.version
        state.arm64OSImage = nil
        return state
    }
}
