import ControlLoop
import CorbelAPI
import Revisions

// What a layer waits for.
extension LayerPlan.Layer {
    /// The waits of a layer of the revision; empty if it is complete and ready.
    var waits: [Wait] {
        if let wait = missingInput ?? applicationWait { return [wait] }
        if operation?.phase != .pre, let first = toPrune.first {
            let verb = ObjectOrigin(of: first, earlier) == .amended ? "restored" : "deleted"
            let message = "\(first.key) is being \(verb) because the layer \(name) no longer contains it"
            return [Self.wait(forDeletionOf: first.key, first, message)]
        }
        if let wait = hookWait ?? pruningBlocker { return [wait] }
        return blockers.map(wait(forReadinessOf:blocker:))
    }

    /// The wait of a removed layer.
    var removalWait: Wait {
        if let wait = missingInput ?? pruningBlocker ?? hookWait { return wait }
        let object = nextToDelete.first(where: \.isDeleting) ?? nextToDelete.first
        let key = object?.key ?? map?.key
        let detail = key.map { ": \($0) remains" } ?? ""
        let message = "the objects of the removed layer \(name) are being deleted\(detail)"
        return Self.wait(forDeletionOf: key, object, message)
    }

    /// The wait for the manifests, for the values of their placeholders, or for nodes. Nothing is written meanwhile.
    var missingInput: Wait? {
        if let missingContent { return missingContent }
        if missingSecrets.isEmpty { return awaitedNodes?.wait(ofLayer: name) }
        let names = missingSecrets.joined(separator: ", ")
        let own = Set(missingSecrets).isSubset(of: manifests.source.layer.secretKeys)
        return Wait(
            .secretMissing, "the layer \(name) needs values that are missing: \(names)",
            unblockedBy: own
                ? "the layer's Secret is synchronized from the hub"
                : "the Secrets of spec.variablesFrom have entries for \(names)")
    }

    var failedHook: Wait? { hookWait.flatMap { $0.reason == .hookFailed ? $0 : nil } }

    /// The reasons why objects of the layer are not ready.
    var blockers: [(ObjectKey, String)] {
        objects.compactMap { object in
            if object.isRepeatedlyDeleted { return (object.key, "another client deletes it each time") }
            guard LayerPlan.readsStatus(of: object.key.kind), let live = object.live else { return nil }
            return LayerReadiness.blocker(of: live, in: snapshot).map { (object.key, $0) }
        }
    }

    /// The wait for the first APIService, Job or custom resource that reports a problem. Only updates heed it.
    var complaint: Wait? {
        objects.lazy.compactMap { object in
            // After a revert, a claim still requests the size that its volume may never reach.
            guard let live = object.live, !LayerReadiness.isExempt(live), !object.source.object.requestsLess(than: live)
            else { return nil }
            return LayerReadiness.complaint(of: live).map { wait(forReadinessOf: object.key, blocker: $0) }
        }.first
    }

    /// Returns the wait for the first list of one of these objects' kinds, if one is outstanding.
    func unlistedWait(among keys: @autoclosure () -> [ObjectKey]) -> Wait? {
        guard !snapshot.unlistedKinds.isEmpty,
            let kind = keys().map(\.kind).filter({ snapshot.unlistedKinds.contains($0) }).min()
        else { return nil }
        return Wait(
            .layerNotReady, "the layer \(name) waits for the list of all objects of the kind \(kind)",
            unblockedBy: "`kubectl get \(kind) -A` succeeds at the site; it may need a webhook or an APIService")
    }

    private var applicationWait: Wait? {
        let due = toApply
        let refusals = due.compactMap(\.refusal) + toPrune.compactMap { snapshot.waits.refusal(of: $0.key) }
        if let refusal = refusals.first { return refusal.wait }
        if let first = due.first?.key {
            return Wait(
                .applyingLayer, "the layer \(name) is being applied", on: first,
                unblockedBy: "the API server accepts \(first)")
        }
        if let wait = unlistedWait(among: objects.map(\.key)) { return wait }
        if let resize = objects.compactMap(\.resize).first { return resize.wait }
        return unestablished.map {
            wait(forReadinessOf: $0.key, blocker: "the CustomResourceDefinition is not Established yet")
        }
    }

    private var hookWait: Wait? {
        guard let event = operation?.event, let last = hooks.last else { return nil }
        let (hook, state) = nextHook ?? (last, .finished)
        return unlistedWait(among: hooks.map(\.key)) ?? snapshot.waits.refusal(of: hook.key)?.wait
            ?? hook.wait(in: state, event: event, layer: name)
    }

    private func wait(forReadinessOf key: ObjectKey, blocker: String) -> Wait {
        Wait(
            .layerNotReady, "the layer \(name) is not ready: \(key): \(blocker)", on: key,
            unblockedBy: "\(key) is ready")
    }

    private static func wait(forDeletionOf key: ObjectKey?, _ object: Unstructured?, _ message: String) -> Wait {
        let cause = object.flatMap(LayerReadiness.deletionBlocker).map { ", \($0)" } ?? ""
        return Wait(
            .pruningLayer, message + cause, on: key,
            unblockedBy: "it is gone; its finalizers are removed by the controllers that added them")
    }
}

extension Wait {
    /// Creates the wait for the blob with a layer's manifests. Returns `nil` if it is loaded.
    init?(forContent blob: BlobReference, ofLayer layer: String, in snapshot: Snapshot) {
        guard snapshot.document(blob) == nil else { return nil }
        let cause = snapshot.loadError(of: blob).map { ": \($0)" } ?? ""
        self.init(
            .layerContentMissing, "the content of the layer \(layer) (\(blob.digest)) is not loaded yet\(cause)",
            unblockedBy: "the site's leader gets it from the hub or from another host; this is retried automatically")
    }
}
