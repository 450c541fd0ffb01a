import APIMachinery
import ControlLoop
import CorbelAPI

/// New objects, specs and statuses match the schema of their kind. `SimulatedAPIServer` does not validate, but a real
/// server would reject them forever.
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
        guard case .write(let mutation, let server, let author) = observation else { return [] }
        switch mutation {
        case .create(let object):
            guard isChecked(Author(name: author, kind: object.groupKind, writesStatus: false)) else { return [] }
            return problems(of: object, nil, server, author)
        case .update(let object):
            guard let present = world[server].snapshot[object.key], present.spec != object.spec,
                isChecked(Author(name: author, kind: object.groupKind, writesStatus: false))
            else { return [] }
            return problems(of: object, present, server, author)
        case .updateStatus(let object):
            guard isChecked(Author(name: author, kind: object.groupKind, writesStatus: true)),
                let present = world[server].snapshot[object.key]
            else { return [] }
            var written = present
            written.json["status"] = object.json["status"]
            return problems(of: written, present, server, author)
        case .delete, .orphan, .remove, .evict, .applyManifest, .event: return []
        }
    }

    /// Counts a write, and returns whether to validate it. Validating all writes is too slow, so only the first,
    /// second, fourth, eighth and so on are, which samples both provisioning and later phases.
    private mutating func isChecked(_ author: Author) -> Bool {
        let count = writes[author, default: 0] + 1
        writes[author] = count
        return count & (count - 1) == 0
    }

    private func problems(
        of object: Unstructured, _ present: Unstructured?, _ server: APIServerID, _ author: String
    ) -> [String] {
        let registry = server == .hub ? ResourceRegistry.hub : .site
        guard let definition = registry[object.groupKind] else {
            return ["\(author) writes \(object.key), whose kind is not served"]
        }
        return definition.schema.validate(definition.applyDefaults(to: object).json, old: present?.json, at: "")
            .map { "\(author) writes \(object.key): \($0)" }
    }
}
