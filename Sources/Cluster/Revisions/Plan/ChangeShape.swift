import CorbelAPI
import Digests

/// A change reduced to what its rehearsal depends on: aliases replace names, and irrelevant content is removed. Similar
/// clusters have the same shape, and share one rehearsal. Its times are then scaled to each cluster's precedents.
public struct ChangeShape: Sendable {
    /// The change to rehearse.
    public let change: ProposedChange
    /// The mapping between names and aliases.
    public let names: NameAliases

    /// Equal for equal shapes: `sha256:` and 64 hexadecimal digits.
    public var digest: String { SHA256Digest.prefixed(of: change.json.encoded) }

    public init(of change: ProposedChange) {
        let names = NameAliases(for: change)
        self.names = names
        let history = [change.from] + change.origins + [change.to]
        let reduced = CommonContent.removed(from: history)
        let isEquivalent = Self.hasSameImpacts(reduced, as: history)
        let revisions = (isEquivalent ? reduced : history).enumerated().map { number, revision in
            names.aliased(revision, number: number)
        }
        let (from, to) = (revisions[0], revisions[revisions.count - 1])
        var aliased = ProposedChange(
            cluster: names.aliased(change.cluster), from: from, to: to,
            plan: UpdatePlan(names.aliased(change.plan), from: from, to: to), revisions: revisions,
            durations: change.durations.renamed(names.alias(forHost:)))
        let manifests = history.flatMap(\.layers).flatMap(\.manifests)
        aliased.site = change.site.rehearsed.renamed(names.alias(forHost:), for: manifests)
        self.change = aliased
    }

    /// Whether the reduced revisions have the same impacts, so that nothing that a rule reads was removed.
    private static func hasSameImpacts(_ reduced: [ClusterRevision], as history: [ClusterRevision]) -> Bool {
        guard let (to, reducedTo) = history.last.flatMap({ last in reduced.last.map { (last, $0) } }) else {
            return true
        }
        return zip(history.dropLast(), reduced.dropLast()).allSatisfy { whole, part in
            let (all, some) = (RevisionDiff(from: whole, to: to), RevisionDiff(from: part, to: reducedTo))
            return all.hostImpact == some.hostImpact && all.layers.map(\.impact) == some.layers.map(\.impact)
        }
    }
}
