import CorbelAPI
import Revisions

/// The revisions of a rehearsal: a cluster comes up with the first, and the others are requested one by one.
struct RehearsedRevisions: RevisionResolver {
    /// The cluster variable that selects a revision by its index. The default is 0.
    static let variable = "rehearsed"

    let revisions: [ClusterRevision]

    func resolve(_ input: ResolutionInput) -> Resolution {
        let index = input.cluster.variables[Self.variable]?.stringValue.flatMap { Int($0) } ?? 0
        var revision = revisions[min(index, revisions.count - 1)]
        revision.clusterName = input.cluster.name
        var resolved = ResolvedRevision(spec: revision.content)
        // Secret values take no part in a rehearsal.
        for (owner, keys) in revision.secretKeys {
            for key in keys { resolved.layerSecrets[owner, default: [:]][key] = "rehearsed" }
        }
        return .resolved(resolved)
    }
}
