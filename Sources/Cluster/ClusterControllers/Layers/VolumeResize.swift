import ControlLoop
import CorbelAPI
import Revisions

/// Another size in the claim templates of a StatefulSet, which Kubernetes does not let anyone change.
///
/// The layer first applies the manifest with the old sizes, which shows that the API server accepts the rest. It then
/// expands the claims, waits for their volumes, deletes the StatefulSet without its pods, and creates it again. Each
/// step follows from the live objects, so a new leader continues. No claim shrinks.
struct VolumeResize {
    /// Not the manager of layers, whose other fields of a claim would be removed.
    static let fieldManager = "corbel-volumes"

    let statefulSet: Unstructured
    /// A manifest with the new size for each claim that is still smaller, even one whose pod was scaled away.
    let expansions: [Unstructured]
    /// The claims whose volumes the storage driver has yet to expand.
    private let pending: [Unstructured]
    private let snapshot: Snapshot

    /// Returns `nil` unless the sizes differ, and the manifest is complete enough to create the StatefulSet.
    init?(of live: Unstructured, to manifest: Unstructured, in snapshot: Snapshot) {
        let templates = manifest.resizedTemplates(from: live)
        guard !templates.isEmpty, manifest.spec["selector"] != nil, manifest.spec["template"] != nil else { return nil }
        statefulSet = live
        self.snapshot = snapshot
        let claims = snapshot.list(GroupKind.volumeClaim, namespace: live.namespace).compactMap { claim in
            let ordinal = claim.name.split(separator: "-").last.flatMap { Int($0) } ?? 0
            let template = templates.first { claim.name == "\($0.name)-\(live.name)-\(ordinal)" }
            return template.flatMap { claim.isDeleting ? nil : (claim: claim, template: $0) }
        }
        // A revert to a smaller size must not wait for the expansion that has failed.
        pending = claims.filter { $0.claim.awaitsExpansion && !$0.template.requestsLess(than: $0.claim) }.map(\.claim)
            .filter { !LayerReadiness.isExempt($0) }
        expansions = claims.filter { $0.claim.requestsLess(than: $0.template) }.map { claim, template in
            var expansion = Unstructured(json: ["apiVersion": "v1", "kind": .string(claim.kind)])
            expansion.namespace = claim.namespace
            expansion.name = claim.name
            expansion.resourceVersion = claim.resourceVersion
            expansion.requestedStorage = template.requestedStorage
            return expansion
        }
    }

    var hasExpandedClaims: Bool {
        expansions.isEmpty && pending.isEmpty && !snapshot.unlistedKinds.contains(.volumeClaim)
    }

    var wait: Wait {
        if var refused = expansions.compactMap({ snapshot.waits.refusal(of: $0.key) }).first?.wait {
            refused.unblockedBy = "the claim is bound and its StorageClass allows expansion, or the size is reverted"
            return refused
        }
        if let claim = pending.first {
            return Wait(
                .applyingLayer, "the volume of \(claim.key) is not expanded yet", on: claim.key,
                unblockedBy:
                    "its storage driver has expanded it, or the size is reverted; its events say what is missing")
        }
        return Wait(
            .applyingLayer, "the volumes of \(statefulSet.key) are being resized", on: statefulSet.key,
            unblockedBy: "its PersistentVolumeClaims are expanded, and it is recreated with --cascade=orphan")
    }
}
