import APIMachinery
import ControlLoop
import CorbelAPI
import Revisions

/// Judges the layers of an update, from the moment at which the site applies them.
///
///     the changed layers, first match                        result
///     a hook has failed, or a new container keeps crashing   failed
///     lack their content or a secret value                   waiting, without a limit
///     not ready, and no progress for `layerTimeout`          failed
///     not ready                                              waiting
///     ready for less than `settleTime`                       waiting
///     ready, and no new container has ended meanwhile        complete
///
/// Ready means that the workloads are rolled out, no new pod is failing, and no APIService, Job or custom resource
/// complains.
struct LayerRollout {
    enum Result {
        case complete
        case waiting(Wait)
        /// With the pod that is to blame, if there is one. A revert would delete a hook that is still running.
        case failed(String, LayerRolloutStatus.FailedPod?, mayRevert: Bool)
    }

    /// How often the layers are judged. Nothing else wakes an update for the status of a custom resource.
    static let interval = Duration.seconds(5)
    /// How long a failure waits for the pod's log, which is polled.
    private static let logTimeout = Duration.seconds(30)
    /// How far the API server's timestamps may be behind the leader's clock.
    private static let clockSkew = Duration.seconds(5)

    private let plan: LayerPlan
    /// The layers that differ from the last completed revision, and those whose pods read their configuration.
    private let changed: [LayerPlan.Layer]
    private let scope: ClusterScope
    private let now: Timestamp
    /// The progress to record.
    private(set) var status: LayerRolloutStatus

    init(of update: ClusterUpdate, to target: ClusterRevision, _ scope: ClusterScope, now: Timestamp) {
        plan = LayerPlan(scope, target, now: now)
        let completed: ClusterRevision? = scope.edgeCluster?.currentRevision.flatMap { scope.find($0) }
        let planned = update.plan.layers.filter { $0.impact == .workloadRollout }.map(\.name)
        let names = target.layers.filter { layer in
            let former = completed?.layers.first { $0.name == layer.name }
            let differs = former?.content != layer.content || former?.manifests != layer.manifests
            return planned.contains(layer.name) || completed != nil && differs
        }.map(\.name)
        let data = Set(plan.layers.filter { names.contains($0.name) }.flatMap(\.manifests.dataHashes.keys))
        changed = plan.layers.filter { layer in
            names.contains(layer.name) || layer.objects.contains { !data.isDisjoint(with: $0.source.sources) }
        }
        self.scope = scope
        self.now = now
        status = update.layerRollout ?? LayerRolloutStatus()
    }

    /// The logs that a failure would show.
    var queries: [ObjectQuery] { [blocker?.fault?.logQuery].compactMap(\.self) }

    mutating func judge() -> Result {
        if status.startedAt == nil { status.startedAt = now }
        // What is left to prune counts against the sum, and the status holds only natural numbers of 32 bits.
        let sum = changed.reduce(1_000_000) { $0 + $1.progress } - plan.removed.reduce(0) { $0 + $1.toPrune.count }
        let progress = min(max(sum, 0), Int(Int32.max))
        if status.progress.map({ progress > $0 }) ?? true { (status.progress, status.progressedAt) = (progress, now) }
        guard let (wait, fault) = blocker else { return settle() }
        status.readySince = nil
        let isLimited = ![.layerContentMissing, .secretMissing].contains(wait.reason) && !runsHook
        status.progressedAt = isLimited ? status.progressedAt ?? now : nil
        let timeout = scope.updatePolicy.layerTimeout
        let idle = status.progressedAt.map { now - $0.notBefore(scope.snapshot.watchedSince, now: now) } ?? .zero
        var explained = wait
        if let fault { explained.message += "; \(fault.message)" }
        let isDefinite =
            wait.reason == .hookFailed
            || fault.map { isNew($0.pod) && $0.isHopeless(since: status.progressedAt) } == true
        guard isDefinite || idle >= timeout else { return .waiting(explained) }

        let response = fault?.logQuery.map { scope.snapshot.polls[$0] }
        if case .some(nil) = response, idle < timeout + Self.logTimeout { return .waiting(explained) }
        // Viewers read the status, but may not read the logs of a cluster whose pods have secrets in their specs.
        let isExposed = plan.layers.contains {
            $0.manifests.source.layer.secretKeys.contains(RevisionLayer.exposureKey)
        }
        let log = isExposed ? "" : (try? response??.get())?.first?.json["log"]?.stringValue ?? ""
        let cause = isDefinite ? "" : "no progress for \(timeout.goNotation): "
        let isHookAlive = wait.reason == .hookFailed && fault?.pod.isFinished == false
        return .failed(
            masked(cause + explained.message), fault?.record(log: maskedWords(masked(log))), mayRevert: !isHookAlive)
    }

    /// Whether a hook is running, which has a timeout of its own.
    private var runsHook: Bool {
        (plan.layers + plan.removed).contains { if case .running? = $0.nextHook?.state { true } else { false } }
    }

    private mutating func settle() -> Result {
        let settleTime = scope.updatePolicy.settleTime
        guard settleTime > .zero, changed.contains(where: { $0.objects.contains { $0.place >= .workload } }) else {
            return .complete
        }
        // A container without a probe is ready whenever it runs, and a pass may miss the moment in between.
        let ends = newPods.flatMap { $0.status["containerStatuses"]?.arrayValue ?? [] }.compactMap {
            $0["lastState", "terminated", "finishedAt"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        }
        let since = min(now, (ends + [status.readySince ?? now]).max() ?? now)
        status.readySince = since
        guard now - since.notBefore(scope.snapshot.watchedSince, now: now) < settleTime else { return .complete }
        return .waiting(
            Wait(
                .layersSettling, "the changed layers are ready, and must stay so for \(settleTime.goNotation)",
                since: since, unblockedBy: "that time passes, and no container restarts (spec.update.settleTime)"))
    }

    /// The first reason why the layers are not ready, with the pod that explains it.
    private var blocker: (wait: Wait, fault: PodFault?)? {
        let failing = newPods.compactMap { PodFault(of: $0) }.filter(\.isFailing)
        guard let wait = plan.waits.first ?? changed.lazy.compactMap({ $0.waits.first ?? $0.complaint }).first else {
            return failing.first.map {
                (Wait(.layerNotReady, "a new pod is failing", on: $0.pod.key, unblockedBy: "the pod is ready"), $0)
            }
        }
        let isHook = wait.reason == .hookFailed || wait.reason == .hookRunning
        let own = wait.on.flatMap { scope.snapshot.object(appliedAs: $0) }.map(pods) ?? []
        let faults = own.compactMap { PodFault(of: $0, isMeantToEnd: isHook) }
        // An old pod may be the one that the update replaces.
        let candidates = faults.filter { isNew($0.pod) } + faults
        let hopeless = isHook ? nil : failing.first { $0.isHopeless(since: status.progressedAt) }
        return (wait, hopeless ?? candidates.first(where: \.isFailing) ?? candidates.first)
    }

    /// The pods that the changed layers have created for this update, on reachable nodes. A pod that has ended does not
    /// count, because its controller replaces it.
    private var newPods: [Pod] {
        let objects = changed.flatMap(\.objects).compactMap(\.live).filter { !LayerReadiness.isExempt($0) }
        return objects.flatMap(pods).filter { pod in
            let node = pod.nodeName.flatMap { scope.snapshot.get(Node.self, name: $0) }
            return isNew(pod) && !pod.isFinished && node?.isUnreachable != true
        }
    }

    private func isNew(_ pod: Pod) -> Bool {
        guard let created = pod.creationTimestamp, let start = status.startedAt else { return false }
        return created + Self.clockSkew >= start
    }

    private func pods(of object: Unstructured) -> [Pod] {
        if object.hasKind(Pod.groupKind) { return [Pod(object)] }
        guard LayerPlan.place(of: object.groupKind) == .workload, let selector = LabelSelector(of: object) else {
            return []
        }
        return scope.snapshot.list(Pod.self, namespace: object.namespace).filter { pod in
            // The pods of a chart's hooks often have the labels of its workloads.
            selector.matches(pod.labels) && !(object.rollsOutPods && pod.controllerReference?.kind == "Job")
        }
    }

    private var secrets: [String] { plan.layers.flatMap(\.manifests.source.secrets.values.values) }

    /// A value such as "1" or "true" is left alone: masking it would garble the text, and hide nothing.
    private func masked(_ text: String) -> String { text.masking(secrets.filter { $0.utf8.count > 4 }) }

    /// Masks the longer words of secret values too, such as the password in a URL, or a line of a key.
    private func maskedWords(_ text: String) -> String {
        let isSeparator = { (character: Character) in character.isWhitespace || ":@=,;\"'".contains(character) }
        let texts = secrets + secrets.compactMap { Base64.decode($0).map { String(repairing: $0) } }
        let words = Set(texts.flatMap { $0.split(whereSeparator: isSeparator) }.filter { $0.utf8.count > 5 })
        return text.masking(text.split(whereSeparator: isSeparator).filter(words.contains).map(String.init))
    }
}

extension LayerPlan.Layer {
    /// A number that grows as the layer is applied and becomes ready. A workload's new generation outweighs the pods
    /// that it had before.
    fileprivate var progress: Int {
        let phase = operation.flatMap { LayerOperation.Phase.allCases.firstIndex(of: $0.phase) } ?? 0
        let hooks = phase * (manifests.hooks.count + 1) + (operation?.finishedHooks ?? 0)
        let generations = objects.compactMap(\.live).filter(\.rollsOutPods).reduce(0) { $0 + Int($1.generation) }
        let start = generations * 1000 + hooks - toPrune.count
        return objects.filter { $0.state == .inSync }.compactMap(\.live).reduce(start) { sum, live in
            guard live.rollsOutPods else { return sum + (live.isTrue(.ready) || live.isTrue(.available) ? 2 : 1) }
            guard live.observedGeneration >= live.generation else { return sum + 1 }
            let updated = (live.status["updatedReplicas"] ?? live.status["updatedNumberScheduled"])?.intValue ?? 0
            let ready = (live.status["readyReplicas"] ?? live.status["numberReady"])?.intValue ?? 0
            return sum + 1 + updated + min(updated, ready)
        }
    }
}
