import ControlLoop
import CorbelAPI
import Revisions

extension LayerPlan {
    /// A layer and its state in the cluster.
    struct Layer {
        let name: String
        let isRemoved: Bool
        /// Empty while `content` is missing. A removed layer has its last manifests only if it needs their hooks.
        let manifests: LayerManifests
        /// The blob with the manifests, unless they are embedded.
        let content: BlobReference?
        /// The objects of the manifests, with their state in the cluster.
        let objects: [LayerObject]
        let inventory: LayerInventory
        let map: ConfigMap?
        let snapshot: Snapshot
        let earlier: EarlierValues
        private let hookClock: LayerHook.Clock
        /// The keys of the inventory that the manifests no longer have.
        private let dropped: [ObjectKey]
        /// Live objects that the layer has applied and no longer contains, by their keys in the inventory, except those
        /// that the cluster needs itself. An object that has moved to another layer is included until that layer has
        /// applied it.
        private(set) var former: [(key: ObjectKey, live: Unstructured)] = []
        /// The former objects to delete or to restore, in the order of deletion.
        private(set) var toPrune: [Unstructured] = []
        /// The former objects that stay: those marked to be kept, of unknown origin, or whose deletion would cascade.
        private(set) var leftBehind: [Unstructured] = []
        /// Set while it is unknown which former objects may be deleted. None is deleted then.
        private(set) var pruningBlocker: Wait?
        /// The operation as it is to be recorded; `nil` if the layer needs none.
        private(set) var operation: LayerOperation?
        private var runsHooks = true
        /// Set while the first installation of the layer waits for nodes.
        var awaitedNodes: AwaitedNodes?

        /// - Parameters:
        ///   - revision: The revision with the layer; `nil` if it has been removed.
        ///   - inventories: Those of all layers.
        init(
            _ name: String, in revision: ClusterRevision?, _ map: ConfigMap?, among inventories: [LayerInventory],
            _ earlier: EarlierValues, _ scope: ClusterScope, _ now: Timestamp
        ) {
            let snapshot = scope.snapshot
            let known = (snapshot.index as? LayerIndex)?.layers[name]
            let inventory = inventories.first { $0.layer == name } ?? LayerInventory(layer: name)
            let source: ClusterRevision? = revision ?? inventory.revisionOfDeleteHooks.flatMap { scope.find($0) }
            let layer = source?.layers.first { $0.name == name }
            var manifests = LayerManifests.empty
            if let layer, let embedded = layer.embedding(snapshot.document) {
                let secrets = SensitiveValues(of: layer, scope)
                manifests =
                    known.flatMap { $0.manifests.source == (layer, secrets) ? $0.manifests : nil }
                    ?? LayerManifests(embedded.manifests, of: layer, secrets)
            }
            let objects = (revision == nil ? [] : manifests.objects).map { manifest in
                LayerObject(
                    manifest, inventory.entries[manifest.key] ?? .init(), known?.comparisons[manifest.key],
                    in: snapshot, earlier: earlier, now: now
                ) { key in
                    // The data of another layer counts once it is applied, so that the new pods read it.
                    manifests.dataHashes[key] ?? inventories.lazy.compactMap { $0.entries[key]?.dataHash }.first
                }
            }
            let wanted = Set(objects.map(\.key))
            self.name = name
            isRemoved = revision == nil
            self.manifests = manifests
            content = layer?.content
            self.objects = objects
            self.inventory = inventory
            self.map = map
            self.snapshot = snapshot
            self.earlier = earlier
            hookClock = LayerHook.Clock(now: now, timeout: scope.updatePolicy.layerTimeout)
            dropped = inventory.entries.keys.filter { !wanted.contains($0) }.sorted { left, right in
                (LayerPlan.place(of: right.kind), right) < (LayerPlan.place(of: left.kind), left)
            }
            if isRemoved || !manifests.hooks.isEmpty {
                operation = LayerOperation.reaching(isRemoved ? nil : manifests.digest, after: inventory, now: now)
            }
            guard missingContent == nil else { return }
            former = dropped.compactMap { key in formerObject(key, in: scope.namespace).map { (key, $0) } }
        }

        private func formerObject(_ key: ObjectKey, in project: String) -> Unstructured? {
            guard let live = snapshot.object(appliedAs: key), live.label(LayerInventory.layerLabel) == name,
                isRemoved || !manifests.contains(live.key),
                !live.isEssential(in: project) || earlier.record(of: live.key) != nil
            else { return nil }
            return live
        }

        /// The wait for the blob with the manifests, until it is loaded.
        var missingContent: Wait? { content.flatMap { Wait(forContent: $0, ofLayer: name, in: snapshot) } }

        /// Whether the deletion of the layer has been completed, and only what it left behind remains.
        var isRetired: Bool { isRemoved && inventory.operation?.verb == .delete && inventory.operation?.phase == .done }

        /// Whether the layer has ever been complete and ready with these manifests. Until then, the layers above it
        /// wait for it; later problems do not hold them up.
        var isSettled: Bool { missingContent == nil && (isEmpty || inventory.settled == manifests.digest) }

        var isEmpty: Bool { objects.isEmpty && manifests.hooks.isEmpty }

        /// Whether an object of the layer may contain or own PersistentVolumeClaims, which then have to be watched.
        var readsClaims: Bool {
            (objects.map(\.key) + dropped).contains {
                $0.kind == LayerPlan.statefulSet
                    || [Place.namespace, .definition, .customResource].contains(LayerPlan.place(of: $0.kind))
            }
        }

        // MARK: Planning

        /// Decides what depends on other layers: which former objects go, and how far the operation has come.
        ///
        /// - Parameters:
        ///   - present: The layers of the revision.
        ///   - all: These and the removed layers.
        mutating func plan(beside present: [Layer], among all: [Layer]) {
            if !dropped.isEmpty || isRemoved {
                // An object may have moved to a layer that cannot be read, or hold one that another layer keeps.
                pruningBlocker =
                    missingContent ?? present.compactMap(\.missingContent).first
                    ?? unlistedWait(among: (isRemoved ? all : [self]).flatMap(\.dropped))
                let holders = [GroupKind.volumeClaim, LayerPlan.statefulSet].map { ObjectKey($0, name: "") }
                if pruningBlocker == nil { pruningBlocker = unlistedWait(among: holders) }
            }
            if pruningBlocker == nil, !former.isEmpty { divideFormerObjects(beside: present, among: all) }
            // Another layer with the same hooks is the same chart under a new name, which must not be uninstalled.
            runsHooks =
                !isRemoved || !manifests.hooks.contains { hook in present.contains { $0.manifests.contains(hook.key) } }
            // An uninstaller would destroy the workloads that are meant to stay.
            let workloads = leftBehind.filter { $0.groupKind.group == APIGroup.apps }
            if isRemoved, workloads.contains(where: { ObjectOrigin(of: $0, earlier) != .created }) { runsHooks = false }
            if missingContent == nil, missingSecrets.isEmpty { advanceOperation() }
        }

        private mutating func divideFormerObjects(beside present: [Layer], among all: [Layer]) {
            // The claim of an ephemeral volume belongs to its pod, and is meant to go with it.
            let claims = snapshot.list(GroupKind.volumeClaim).filter { $0.controllerReference?.kind != "Pod" }
            // An operator's resource owns its claims through a StatefulSet.
            let direct = claims.flatMap(\.ownerReferences)
            let sets = snapshot.list(LayerPlan.statefulSet).filter { set in direct.contains { $0.uid == set.uid } }
            let owners = direct + sets.flatMap(\.ownerReferences)
            let stays = { [earlier] (object: Unstructured) -> Bool in
                let definedKind = GroupKind(
                    object.spec["group"]?.stringValue ?? "", object.spec["names", "kind"]?.stringValue ?? "")
                return object.isKept || object.holdsVolumes || ObjectOrigin(of: object, earlier) == .unknown
                    || owners.contains { $0.uid == object.uid || $0.groupKind == definedKind }
            }
            let kept = all.flatMap(\.former).map(\.live).filter(stays) + claims
            for (_, object) in former where !present.contains(where: { $0.manifests.contains(object.key) }) {
                if !isRetired, ObjectOrigin(of: object, earlier) == .amended {
                    if object.isKept || object.mayHaveMigratedData {
                        leftBehind.append(object)
                    } else {
                        toPrune.append(object)
                    }
                } else if present.contains(where: { $0.manifests.needs(object.key) }) {
                    continue
                } else if isRetired || stays(object) || object.isLeftBehind(isLayerRemoved: isRemoved, beside: kept) {
                    leftBehind.append(object)
                } else {
                    toPrune.append(object)
                }
            }
        }

        private mutating func advanceOperation() {
            while let current = operation, current.phase != .done {
                if nextHook?.state == .finished {
                    operation?.finishedHooks += 1
                } else if hasFinished(current.phase) {
                    operation?.startNextPhase()
                } else {
                    return
                }
            }
        }

        private func hasFinished(_ phase: LayerOperation.Phase) -> Bool {
            if isRemoved, pruningBlocker != nil { return false }
            return switch phase {
            case .pre, .post: nextHook == nil && unlistedWait(among: hooks.map(\.key)) == nil && hookLeftovers.isEmpty
            case .objects where isRemoved: nextToDelete.isEmpty
            case .objects:
                pruningBlocker == nil && toPrune.isEmpty && !objects.contains { $0.isDue || $0.state == .unknown }
            case .namespaces: !isRemoved || toPrune.isEmpty
            case .done: false
            }
        }

        // MARK: Hooks

        /// The hooks of the current phase.
        var hooks: [LayerHook] {
            guard runsHooks, let event = operation?.event else { return [] }
            return manifests.hooks.filter { $0.events.contains(event) }
        }

        var nextHook: (hook: LayerHook, state: LayerHook.State)? {
            guard let operation, let hook = hooks.dropFirst(operation.finishedHooks).first else { return nil }
            return (hook, hook.state(in: operation.run, snapshot, hookClock))
        }

        /// The objects of the current phase's hooks that are deleted at its end.
        var hookLeftovers: [Unstructured] { hooks.compactMap { $0.leftover(of: operation?.run ?? "", snapshot) } }

        /// Whether hooks have to wait for the layer's Namespaces and definitions.
        var hooksAwaitObjects: Bool {
            unestablished != nil || objects.contains { $0.place <= .definition && $0.state == .unknown }
                || toApply.contains { $0.place <= .definition }
        }

        /// The placeholders without a value in the manifests that are applied now.
        var missingSecrets: [String] {
            guard isRemoved else { return manifests.missingSecrets }
            let used = manifests.hooks.filter { runsHooks && $0.isForDeletion }
            return Set(used.flatMap(\.manifest.missingSecrets)).sorted()
        }

        // MARK: Objects

        /// A definition of the layer whose kind is not served yet.
        var unestablished: LayerObject? {
            objects.first { $0.place == .definition && $0.live?.isTrue(.established) == false }
        }

        /// The objects to apply now: those that are missing, differ from their manifest, or were never applied, as far
        /// as the order allows.
        var toApply: [LayerObject] {
            let (areKindsServed, awaitsHooks) = (unestablished == nil, operation?.phase == .pre)
            // A chart may use one name for a hook and for a regular object, and the two would replace each other.
            let taken = Set(hooks.map(\.key))
            return objects.prefix { $0.state != .unknown && (areKindsServed || $0.place < .customResource) }.filter {
                $0.isDue && !taken.contains($0.key) && (!awaitsHooks || $0.place <= .definition || $0.state == .drifted)
            }
        }

        /// The objects of a removed layer to delete next. The others wait until these are gone.
        ///
        /// Webhooks and APIServices go first, because they would fail all requests once their pods are gone. Custom
        /// resources and then their definitions follow, while the operators that remove their finalizers still run.
        /// The Namespaces stay for the `post-delete` hooks.
        var nextToDelete: [Unstructured] {
            guard operation?.phase == .objects else { return operation?.phase == .namespaces ? toPrune : [] }
            for place in [Place.gate, .customResource, .definition] {
                let objects = toPrune.filter { LayerPlan.place(of: $0.groupKind) == place }
                if !objects.isEmpty { return objects }
            }
            return toPrune.filter { $0.groupKind != Namespace.groupKind }
        }
    }
}
