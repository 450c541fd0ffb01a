import APIMachinery
public import CorbelAPI

extension GroupKind {
    /// The kind PersistentVolumeClaim.
    public static let volumeClaim = GroupKind(APIGroup.core, "PersistentVolumeClaim")
}

// The sizes of volumes, which can grow but not shrink.
extension Unstructured {
    /// The quantity that a PersistentVolumeClaim, or a template for one, requests.
    public var requestedStorage: JSONValue? {
        get { json["spec", "resources", "requests", "storage"] }
        set { json["spec", "resources", "requests", "storage"] = newValue }
    }

    /// Whether a claim's volume is still smaller than requested. One whose file system grows only when a pod next
    /// mounts it counts as expanded.
    public var awaitsExpansion: Bool {
        let sizes = [status["capacity"], spec["resources", "requests"]].compactMap {
            ResourceAmounts(json: $0).thousandths["storage"]
        }
        let states = conditions.filter { $0.status == .isTrue }.map(\.type.rawValue)
        let awaitsMount = states.contains("FileSystemResizePending") && !states.contains("NodeResizeError")
        return sizes.count == 2 && sizes[0] < sizes[1] && !awaitsMount
    }

    /// The `volumeClaimTemplates` of a StatefulSet; empty for other kinds.
    public var claimTemplates: [Unstructured] {
        guard hasKind(GroupKind(APIGroup.apps, "StatefulSet")) else { return [] }
        return (spec["volumeClaimTemplates"]?.arrayValue ?? []).map { Unstructured(json: $0) }
    }

    /// Returns whether this claim requests less storage than another; `false` unless both quantities are valid.
    public func requestsLess(than other: Unstructured) -> Bool {
        let sizes = [self, other].compactMap {
            ResourceAmounts(json: $0.spec["resources", "requests"]).thousandths["storage"]
        }
        return sizes.count == 2 && sizes[0] < sizes[1]
    }

    /// Returns the claim templates that have another size in the `existing` StatefulSet.
    public func resizedTemplates(from existing: Unstructured) -> [Unstructured] {
        zip(claimTemplates, existing.claimTemplates).filter { new, old in
            new.name == old.name && (new.requestsLess(than: old) || old.requestsLess(than: new))
        }.map(\.0)
    }

    /// Returns the object with the sizes of `existing` where an API server refuses to change them: in a claim that
    /// would shrink, and in the claim templates of a StatefulSet.
    public func keepingVolumeSizes(of existing: Unstructured) -> Unstructured {
        var kept = self
        if hasKind(.volumeClaim), requestsLess(than: existing) { kept.requestedStorage = existing.requestedStorage }
        let resized = resizedTemplates(from: existing)
        guard !resized.isEmpty else { return kept }
        var templates = claimTemplates
        for (index, old) in zip(templates.indices, existing.claimTemplates) where resized.contains(templates[index]) {
            templates[index].requestedStorage = old.requestedStorage
        }
        kept.json["spec", "volumeClaimTemplates"] = .array(templates.map(\.json))
        return kept
    }
}
