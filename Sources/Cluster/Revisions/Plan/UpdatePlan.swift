public import CorbelAPI
import Disruption

/// Computes what an update will do to each layer and each host. ``record`` is its stored form.
public struct UpdatePlan: Sendable, Hashable {
    public var clusterName: String
    /// The name of the running revision; `nil` for a new cluster.
    public var fromRevision: String?
    public var toRevision: String
    public var diff: RevisionDiff
    /// All hosts, in rollout order.
    public var hosts: [PlanRecord.Host]
    public var warnings: [Finding]
    /// One sentence for each step that cannot be undone.
    public var irreversible: [String]
    /// The downtime that needs an approval; `nil` unless the only control-plane host is disrupted.
    public var downtime: String?
    /// One sentence for each workload whose pods are replaced.
    public var restarts: [String] = []
    /// As in `PlanRecord.steps`.
    public var steps: [PlanRecord.Step] = []
    /// Whether a user has asked for the update as the revert of another.
    public var isRevert = false
    /// Whether its text and its ``record`` leave out long parts of objects.
    public var isFolded = true
    private var createdLayers: [RevisionLayer] = []

    /// - Parameters:
    ///   - old: The revision that the cluster runs; `nil` for a new cluster.
    ///   - pools: The names of the cluster's pools, in order.
    public init(
        from old: ClusterRevision?, to new: ClusterRevision, hosts: [PlannedHost], pools: [String],
        warnings: [Finding] = []
    ) {
        self.init(from: UpdateOrigins(old), to: new, hosts: hosts, pools: pools, warnings: warnings)
    }

    /// - Parameters:
    ///   - origins: The revision that each host runs.
    ///   - pools: The names of the cluster's pools, in order.
    ///   - layers: What the site reports about its layers.
    public init(
        from origins: UpdateOrigins, to new: ClusterRevision, hosts: [PlannedHost], pools: [String],
        layers: [LayerStatus] = [], warnings: [Finding] = []
    ) {
        clusterName = new.clusterName
        fromRevision = origins.start?.name
        toRevision = new.name
        if origins.start == nil { createdLayers = new.layers }
        var merged = RevisionDiff(from: origins.start, to: new)
        var irreversible = IrreversibleSteps.sentences(of: merged, from: origins.start, to: new)
        var diffs: [String?: RevisionDiff] = [origins.start?.name: merged]
        self.hosts = rolloutOrder(hosts, pools: pools).map { host in
            let origin = origins.revision(of: host.name)
            let diff = diffs[origin?.name] ?? RevisionDiff(from: origin, to: new)
            if diffs.updateValue(diff, forKey: origin?.name) == nil {
                merged.merge(diff)
                let sentences = IrreversibleSteps.sentences(of: diff, from: origin, to: new)
                for sentence in sentences where !irreversible.contains(sentence) { irreversible.append(sentence) }
            }
            var planned = PlanRecord.Host(
                name: host.name, pool: host.pool, role: host.role, impact: diff.impact(on: host.name, in: host.poolID),
                fromRevision: origin?.name)
            planned.isWitness = host.isWitness
            return planned
        }
        merged.disregardHosts(except: hosts.map(\.name))
        if let applied = origins.applied {
            if applied.name != origins.start?.name { merged.takeObjects(of: RevisionDiff(from: applied, to: new)) }
            // The layers above one that has failed are still those of the running revision.
            let starts = [applied] + [origins.running].compactMap(\.self).filter { $0.name != applied.name }
            if starts.count > 1 || merged.changes.contains(where: { $0.impact == .workloadRollout }) {
                restarts = Set(starts.flatMap { WorkloadRestarts.sentences(from: $0, to: new) }).sorted()
            }
        }
        merged.heedOrigins(in: layers)
        diff = merged
        self.warnings = warnings
        self.irreversible = irreversible
        downtime = origins.start == nil ? nil : Self.downtime(hosts: hosts, diff: diff)
    }

    /// Reads a stored plan. The hosts and their impacts are kept, the diff is computed again, and warnings are dropped.
    public init(_ record: PlanRecord, from: ClusterRevision, to: ClusterRevision) {
        clusterName = record.clusterName ?? to.clusterName
        fromRevision = record.fromRevision
        toRevision = to.name
        diff = RevisionDiff(from: from, to: to)
        diff.disregardHosts(except: record.hosts.map { $0.name })
        hosts = record.hosts
        warnings = []
        irreversible = record.irreversible
        restarts = record.restarts
        downtime = record.downtime
        steps = record.steps
    }

    /// The plan as stored in `ClusterUpdate.spec.plan`, without unchanged layers. A huge diff is abridged.
    public var record: PlanRecord {
        var record = PlanRecord()
        record.clusterName = clusterName
        if fromRevision != nil, hasChanges { record.title = title }
        record.fromRevision = fromRevision
        record.toRevision = toRevision
        record.impact = impact
        let layers = diff.changedLayers.map(withAffectedHosts(in:))
        record.layers = isFolded ? layers.map { $0.abridged(to: PlanRecord.Layer.changesLimit / layers.count) } : layers
        record.highlights = Self.bounded(highlights)
        record.restarts = Self.bounded(restarts)
        record.variables = diff.variables
        record.settings = diff.settings.map(withAffectedHosts)
        record.hosts = hosts
        record.warnings = warnings
        record.irreversible = irreversible
        record.downtime = downtime
        record.steps = steps
        return record
    }

    /// One sentence for each new container image, new privilege and deleted volume.
    public var highlights: [String] {
        Highlights.sentences(of: diff.changes + createdObjects, namesImages: fromRevision != nil)
    }

    /// The objects of a new cluster, which ``diff`` only counts.
    public var createdObjects: [PlanRecord.Change] {
        createdLayers.flatMap(\.manifests).filter(\.hookEvents.isEmpty).map {
            PlanRecord.Change("manifests/\($0.key)", from: nil, to: $0.json, FixedRule.manifest)
        }
    }

    private static func bounded(_ sentences: [String]) -> [String] {
        let limit = 200
        let more = sentences.count > limit + 1 ? ["and \(sentences.count - limit) more"] : []
        return sentences.prefix(more.isEmpty ? limit + 1 : limit).map { String($0.prefix(400)) } + more
    }

    /// The highest impact of all changes.
    public var impact: Impact { (diff.layers.map { $0.impact } + diff.settings.map { $0.impact }).max() ?? .noOp }

    /// Whether the revisions differ, even if no difference has an impact.
    public var hasChanges: Bool { !diff.isEmpty }

    /// Returns the names of the hosts that a change affects, in rollout order. Empty if the change applies to the
    /// cluster as a whole.
    public func hosts(touchedBy change: PlanRecord.Change) -> [String] {
        guard change.impact.touchesHosts else { return [] }
        guard change.hosts.isEmpty else { return change.hosts }
        return hosts.filter { $0.impact.touchesHosts && diff.applies(change, to: $0.poolID) }.map { $0.name }
    }

    private func withAffectedHosts(in layer: PlanRecord.Layer) -> PlanRecord.Layer {
        var layer = layer
        layer.changes = layer.changes.map(withAffectedHosts)
        return layer
    }

    private func withAffectedHosts(_ change: PlanRecord.Change) -> PlanRecord.Change {
        var change = change
        change.hosts = hosts(touchedBy: change)
        return change
    }

    private static func downtime(hosts: [PlannedHost], diff: RevisionDiff) -> String? {
        let controlPlane = hosts.filter { $0.role == .controlPlane }
        guard Redundancy(voters: controlPlane.count) == .single, let host = controlPlane.first else { return nil }
        let impact = diff.impact(on: host.name, in: host.poolID)
        guard impact.interruptsHosts else { return nil }
        if impact == .agentRestart {
            return "\(host.name) is the only control-plane host: the API server's endpoint is down while its agent "
                + "restarts, for seconds, or for several minutes if the new agent hangs"
        }
        return "\(host.name) is the only control-plane host: the API server is down during its \(impact.rawValue)"
            + (hosts.count == 1 && impact >= .reboot ? ", and so are all workloads" : "")
    }
}
