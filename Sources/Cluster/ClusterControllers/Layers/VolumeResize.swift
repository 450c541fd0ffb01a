import ControlLoop
import CorbelAPI
import Revisions

/// Another size in the claim templates of a StatefulSet, which Kubernetes does not let anyone change.
///
/// The layer first applies the manifest with the old sizes, which shows that the API server accepts the rest. It then
/// expands the claims, deletes the StatefulSet without its pods, and creates it again. Each step follows from the live
/// objects, so a new leader continues. No claim shrinks.
struct VolumeResize {
    /// Not the manager of layers, whose other fields of a claim would be removed.
    static let fieldManager = "corbel-volumes"

    let statefulSet: Unstructured
    /// A manifest with the new size for each claim that is still smaller, even one whose pod was scaled away.
    let expansions: [Unstructured]
    private let snapshot: Snapshot

    /// Returns `nil` unless the sizes differ, and the manifest is complete enough to create the StatefulSet.
    init?(of live: Unstructured, to manifest: Unstructured, in snapshot: Snapshot) {
        let templates = manifest.resizedTemplates(from: live)
        guard !templates.isEmpty, manifest.spec["selector"] != nil, manifest.spec["template"] != nil else { return nil }
        statefulSet = live
        self.snapshot = snapshot
        expansions = snapshot.list(GroupKind.volumeClaim, namespace: live.namespace).compactMap { claim in
            let ordinal = claim.name.split(separator: "-").last.flatMap { Int($0) } ?? 0
            guard let template = templates.first(where: { claim.name == "\($0.name)-\(live.name)-\(ordinal)" }),
                claim.requestsLess(than: template), !claim.isDeleting
            else { return nil }
            var expansion = Unstructured(json: ["apiVersion": "v1", "kind": .string(claim.kind)])
            expansion.namespace = claim.namespace
            expansion.name = claim.name
            expansion.resourceVersion = claim.resourceVersion
            expansion.requestedStorage = template.requestedStorage
            return expansion
        }
    }

    var hasExpandedClaims: Bool { expansions.isEmpty && !snapshot.unlistedKinds.contains(.volumeClaim) }

    var wait: Wait {
        if var refused = expansions.compactMap({ snapshot.waits.refusal(of: $0.key) }).first?.wait {
            refused.unblockedBy = "the claim is bound and its StorageClass allows expansion, or the size is reverted"
            return refused
        }
        return Wait(
            .applyingLayer, "the volumes of \(statefulSet.key) are being resized", on: statefulSet.key,
            unblockedBy: "its PersistentVolumeClaims are expanded, and it is recreated with --cascade=orphan")
    }
}
