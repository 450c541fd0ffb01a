import APIMachinery
import ControlLoop
import CorbelAPI

/// Finds the fields that a hub of a later release has written, and that this agent would ignore. The hub's plans
/// refuse such fields, but a host may have returned to an older agent since.
enum KnownFields {
    /// Returns the wait that names the unknown fields of an EdgeCluster or a ClusterUpdate; `nil` if there are none.
    /// The rest of the object applies, since it may remove access or install a newer agent.
    static func wait(for object: Unstructured) -> Wait? {
        guard let problem = problem(in: object, of: [EdgeCluster.definition, ClusterUpdate.definition]) else {
            return nil
        }
        return Wait(
            .agentOutdated, "\(problem) of \(object.key), so that has no effect", on: object.key,
            unblockedBy: "the agents are updated, or the field is removed at the hub")
    }

    /// Rejects the creation of a revision with unknown fields, since hosts would apply only a part of it.
    static func check(_ mutation: Mutation) throws(StatusError) {
        guard case .create(let object) = mutation, let problem = problem(in: object, of: [ClusterRevision.definition])
        else { return }
        throw StatusError(.invalid, "\(problem); update the agents in an update of their own first")
    }

    private static func problem(in object: Unstructured, of kinds: [ResourceDefinition]) -> String? {
        let schema = kinds.first { object.hasKind($0.groupKind) }?.schema.properties["spec"]
        guard let fields = schema?.prune(object.spec, at: "spec").unknownFields, !fields.isEmpty else { return nil }
        return
            "the agent \(CorbelVersion.current) does not know \(fields.prefix(5).map(\.path).joined(separator: ", "))"
    }
}
