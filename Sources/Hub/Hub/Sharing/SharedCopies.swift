import CorbelAPI
import Planning

/// Decides how a project's objects of one kind follow those of the project that shares with it.
enum SharedCopies {
    enum Change: Hashable {
        case create(Unstructured)
        case update(Unstructured)
        case delete(Unstructured)

        var object: Unstructured {
            switch self {
            case .create(let object), .update(let object), .delete(let object): object
            }
        }
    }

    /// Returns the writes for `project`. An object of the project's own is never touched, and hides a shared one.
    ///
    /// - Parameters:
    ///   - source: The sharing project; `nil` if there is none any more. Its copies then become the project's own.
    ///   - originals: The objects of `source`.
    static func changes(
        to existing: [Unstructured], in project: String, from source: String?, originals: [Unstructured]
    ) -> [Change] {
        // Clusters name a pack or a profile by its version, whatever its object is called.
        let own = Set(existing.filter { $0.sharedFrom == nil }.map(identity))
        let shared = originals.filter { isShared($0) && !own.contains(identity(of: $0)) }
        var missing = Dictionary(shared.map { ($0.name, $0) }) { $1 }
        let changes = existing.compactMap { object -> Change? in
            let original = missing.removeValue(forKey: object.name)
            guard let origin = object.sharedFrom else { return nil }
            var copy = object
            if origin != source {
                copy.annotations[Sharing.annotation] = nil
            } else if let original {
                copy.spec = original.spec
            } else {
                return object.isDeleting ? nil : .delete(object)
            }
            return copy == object ? nil : .update(copy)
        }
        return changes
            + missing.values.sorted { $0.name < $1.name }.map { original in
                var copy = Unstructured(json: [
                    "apiVersion": .string(original.apiVersion), "kind": .string(original.kind),
                ])
                (copy.namespace, copy.name, copy.spec) = (project, original.name, original.spec)
                copy.annotations[Sharing.annotation] = source
                return .create(copy)
            }
    }

    private static func identity(of object: Unstructured) -> [String] {
        switch object.groupKind {
        case Pack.groupKind: [Pack(object).packName, Pack(object).version]
        case ClusterProfile.groupKind: [ClusterProfile(object).profileName, ClusterProfile(object).version]
        default: [object.name]
        }
    }

    /// The editors of the sharing project must neither choose where the other project's Secrets go, nor approve its
    /// updates.
    private static func isShared(_ object: Unstructured) -> Bool {
        guard object.sharedFrom == nil, !object.isDeleting else { return false }
        switch object.groupKind {
        case PackRegistry.groupKind: return PackRegistry(object).secretName == nil
        case ClusterTemplate.groupKind:
            let cluster = ClusterTemplate(object).draft(named: object.name)
            return cluster.referencedSecretNames.isEmpty && cluster.infrastructure == nil
                && cluster.updatePolicy.approval != .automatic
        default: return true
        }
    }
}
