import APIMachinery
import ControlLoop
import CorbelAPI

/// What is written is valid: new objects, new specs and new statuses match the schema of their kind. The planes of a
/// world do not check this, and a real server would keep refusing what they accept.
struct SchemaInvariant: Invariant {
    let name = "everything written matches the schema of its kind"

    /// The number of writes so far.
    private var writes: [Author: Int] = [:]

    private struct Author: Hashable {
        var name: String
        var kind: GroupKind
        var writesStatus: Bool
    }

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .write(let intent, let plane, let author) = observation else { return [] }
        switch intent {
        case .create(let object):
            guard isChecked(Author(name: author, kind: object.groupKind, writesStatus: false)) else { return [] }
            return problems(of: object, nil, plane, author)
        case .update(let object):
            guard let present = world[plane].snapshot[object.key], present.spec != object.spec,
                isChecked(Author(name: author, kind: object.groupKind, writesStatus: false))
            else { return [] }
            return problems(of: object, present, plane, author)
        case .updateStatus(let object):
            guard isChecked(Author(name: author, kind: object.groupKind, writesStatus: true)),
                let present = world[plane].snapshot[object.key]
            else { return [] }
            var written = present
            written.json["status"] = object.json["status"]
            return problems(of: written, present, plane, author)
        case .delete, .remove, .evict, .applyManifest, .event: return []
        }
    }

    /// Counts a write, and returns whether it is checked: the first, the second, the fourth, the eighth and so on. An
    /// author writes other things when a cluster comes up than later, and checking everything would take too long.
    private mutating func isChecked(_ author: Author) -> Bool {
        let count = writes[author, default: 0] + 1
        writes[author] = count
        return count & (count - 1) == 0
    }

    private func problems(
        of object: Unstructured, _ present: Unstructured?, _ plane: PlaneID, _ author: String
    ) -> [String] {
        let registry = plane == .hub ? ResourceRegistry.hub : .site
        guard let definition = registry[object.groupKind] else {
            return ["\(author) writes \(object.key), whose kind is not served"]
        }
        return definition.schema.validate(definition.applyDefaults(to: object).json, old: present?.json, at: "")
            .map { "\(author) writes \(object.key): \($0)" }
    }
}
