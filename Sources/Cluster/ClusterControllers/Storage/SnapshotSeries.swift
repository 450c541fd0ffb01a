import ControlLoop
import CorbelAPI

/// The claims that one ``VolumeSnapshotPolicy`` selects, and the snapshots that it has taken, as last polled.
///
/// A snapshot's name follows from its claim and its occasion, so a stale poll or a new leader takes none twice.
struct SnapshotSeries {
    /// A policy, and the layer that has it.
    struct Source {
        let layer: String
        let policy: VolumeSnapshotPolicy

        var title: String { "the snapshot policy \(policy.name) of the layer \(layer)" }

        var claimsQuery: ObjectQuery {
            let kind = GroupKind("", "PersistentVolumeClaim")
            return ObjectQuery(ObjectKey(kind, namespace: policy.namespace, name: ""), labelSelector: policy.selector)
        }

        var snapshotsQuery: ObjectQuery {
            ObjectQuery(
                ObjectKey(VolumeSnapshot.groupKind, namespace: policy.namespace, name: ""),
                labelSelector: "\(VolumeSnapshot.layerLabel)=\(layer),\(VolumeSnapshot.policyLabel)=\(policy.name)")
        }
    }

    /// What is known about a source.
    enum Reading {
        case pending(Wait)
        case failed(Wait)
        case read(SnapshotSeries)
    }

    private let source: Source
    /// The bound claims. Others have no volume to take a snapshot of.
    let claims: [Unstructured]
    /// Newest first.
    private let snapshots: [VolumeSnapshot]
    private let refusals: ReconcilerWaits

    static func read(_ source: Source, in snapshot: Snapshot) -> Reading {
        switch (snapshot.polled(source.claimsQuery), snapshot.polled(source.snapshotsQuery)) {
        case (.success(let claims)?, .success(let taken)?):
            let snapshots = taken.filter { !$0.isDeleting }.map { VolumeSnapshot(json: $0.json) }
            return .read(
                SnapshotSeries(
                    source: source, claims: claims.filter { $0.status["phase"] == "Bound" && !$0.isDeleting },
                    snapshots: snapshots.sorted { $0.order > $1.order }, refusals: snapshot.waits))
        case (.failure(let error)?, _), (_, .failure(let error)?):
            return .failed(
                Wait(
                    .volumeSnapshotNotReady, "\(source.title) cannot read its objects: \(error.message)",
                    unblockedBy: "a layer installs the CSI snapshot controller and its CRDs, or the policy is removed"))
        default:
            return .pending(
                Wait(
                    .volumeSnapshotNotReady, "\(source.title) has not read its objects yet",
                    unblockedBy: "the site's API server responds"))
        }
    }

    /// Takes the snapshots for an update, and returns the wait for the first that is not ready.
    func take(before update: ClusterUpdate, _ decision: inout Decision) -> Wait? {
        let waits = claims.compactMap { claim -> Wait? in
            let wanted = manifest(of: claim, .update, occasion: update.uid)
            let present = snapshots.first { $0.name == wanted.name }
            if present == nil { decision.apply(Unstructured(wanted), fieldManager: Self.fieldManager, secrets: []) }
            return present?.isReady == true ? nil : wait(for: present ?? wanted)
        }
        return waits.first
    }

    /// Takes the snapshots of the current period. Periods are multiples of the interval since 1970, and missed ones are
    /// not made up for. A claim is skipped while its last snapshot is in progress.
    func takeScheduled(now: Timestamp, _ decision: inout Decision) {
        guard let seconds = source.policy.interval?.components.seconds, seconds > 0 else { return }
        let period = now.microseconds / 1_000_000 / seconds * seconds
        for claim in claims {
            let (wanted, taken) = (manifest(of: claim, .schedule, occasion: "\(period)"), history(of: claim, .schedule))
            let isInProgress = taken.first.map { !$0.isReady && $0.error == nil } ?? false
            guard !isInProgress, !taken.contains(where: { $0.name == wanted.name }) else { continue }
            decision.apply(Unstructured(wanted), fieldManager: Self.fieldManager, secrets: [])
        }
    }

    /// Deletes all but the newest snapshot and the `retain` newest ready ones, so a failed snapshot never displaces a
    /// good one. The snapshots of a claim that is gone stay: they may be all that is left of it.
    func prune(_ decision: inout Decision) {
        for claim in claims {
            for cause in VolumeSnapshot.Cause.allCases {
                let taken = history(of: claim, cause)
                let kept = taken.filter(\.isReady).prefix(source.policy.retain).map(\.name)
                for snapshot in taken.dropFirst() where !kept.contains(snapshot.name) { decision.delete(snapshot) }
            }
        }
    }

    /// The wait for the first claim whose last scheduled snapshot has failed. Without a schedule there is none, because
    /// no later snapshot could end it.
    var failure: Wait? {
        guard source.policy.interval != nil else { return nil }
        return claims.compactMap { history(of: $0, .schedule).first }.first { $0.error != nil }.map { wait(for: $0) }
    }

    var summary: VolumeSnapshotSummary {
        let ready = snapshots.filter(\.isReady)
        let newest = claims.compactMap { claim in ready.first { $0.claimName == claim.name }?.creationTimestamp }
        var summary = VolumeSnapshotSummary()
        summary.layer = source.layer
        summary.name = source.policy.name
        summary.claims = claims.count
        summary.ready = ready.count
        summary.completeAsOf = newest.count == claims.count ? newest.min() : nil
        return summary
    }

    private static let fieldManager = "corbel-volume-snapshots"

    private func history(of claim: Unstructured, _ cause: VolumeSnapshot.Cause) -> [VolumeSnapshot] {
        let name = claim.name
        return snapshots.filter { $0.claimName == name && $0.cause == cause }
    }

    private func manifest(of claim: Unstructured, _ cause: VolumeSnapshot.Cause, occasion: String) -> VolumeSnapshot {
        let hash = StableHash.of("\(source.layer)/\(source.policy.name)/\(claim.uid)/\(occasion)".utf8)
        let prefix = claim.name.prefix(200).split(separator: ".").joined(separator: "-")
        var snapshot = VolumeSnapshot(json: ["apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot"])
        snapshot.namespace = claim.namespace
        snapshot.name = "\(prefix)-\(cause.rawValue)-\(String(hash, radix: 36))"
        snapshot.labels = [
            VolumeSnapshot.layerLabel: source.layer, VolumeSnapshot.policyLabel: source.policy.name,
            VolumeSnapshot.causeLabel: cause.rawValue,
        ]
        snapshot.spec = ["source": ["persistentVolumeClaimName": .string(claim.name)]]
        snapshot.spec["volumeSnapshotClassName"] = source.policy.className.map { .string($0) }
        return snapshot
    }

    private func wait(for snapshot: VolumeSnapshot) -> Wait {
        if let refusal = refusals.refusal(of: snapshot.key) { return refusal.wait }
        let state = snapshot.error.map { "has failed: \($0.prefix(500))" } ?? "is not ready"
        return Wait(
            .volumeSnapshotNotReady,
            "the VolumeSnapshot of the claim \(snapshot.namespace)/\(snapshot.claimName ?? "") \(state)",
            on: snapshot.key, since: snapshot.creationTimestamp,
            unblockedBy: "the storage driver reports it as ready to use, or \(source.title) is changed")
    }
}

extension VolumeSnapshot {
    fileprivate var order: (Int64, String) { (creationTimestamp?.microseconds ?? 0, name) }
}

extension ClusterRevision {
    var snapshotSources: [SnapshotSeries.Source] {
        self.layers.flatMap { layer in
            layer.volumeSnapshots.map { SnapshotSeries.Source(layer: layer.name, policy: $0) }
        }
    }
}
