import CorbelAPI
import Revisions

/// The revisions of a rehearsal: a cluster comes up with the first, and the others are requested one by one.
struct RehearsedRevisions: RevisionResolver {
    /// The variable of the miniature cluster that requests a revision by its number. Without it, the cluster has the
    /// first.
    static let question = "rehearsed"

    let revisions: [ClusterRevision]

    func resolve(_ input: ResolutionInput) -> Resolution {
        let asked = input.cluster.variables[Self.question]?.stringValue.flatMap { Int($0) } ?? 0
        var content = revisions[min(asked, revisions.count - 1)].content
        content["clusterName"] = .string(input.cluster.name)
        return .resolved(ResolvedRevision(spec: content))
    }
}
