public import CorbelAPI

/// The differences between two revisions.
public struct RevisionDiff: Sendable, Hashable {
    /// The text shown in place of a sensitive value.
    public static let mask = "(sensitive)"
    /// The same for a value of an object that differs from the one before.
    static let changedMask = "(sensitive, changed)"

    /// All layers, including unchanged ones, in installation order. Removed layers come last.
    public var layers: [PlanRecord.Layer]
    public var variables: [PlanRecord.Variable]
    /// The changes of the settings. Those that concern a single host name it in `hosts`.
    public var settings: [PlanRecord.Change] = []
    /// The changes of the layers as they reach each pool that has values of its own. Those that the cluster as a whole
    /// does not have are among `settings` too.
    private var pools: [PoolID: [PlanRecord.Change]] = [:]
    private static let poolPrefix = "pool/"

    /// The changes of all layers. Their `hosts` are not set: only an ``UpdatePlan`` knows the hosts.
    public var changes: [PlanRecord.Change] { layers.flatMap { $0.changes } }
    public var changedLayers: [PlanRecord.Layer] { layers.filter { $0.change != .unchanged } }
    public var isEmpty: Bool { changes.isEmpty && variables.isEmpty && settings.isEmpty }

    /// The highest impact of the changes on any host.
    public var hostImpact: Impact { Self.hostImpact(of: changes + settings) }

    /// Returns the highest impact of the changes on one host.
    public func impact(on host: String, in pool: PoolID) -> Impact {
        Self.hostImpact(
            of: (pools[pool] ?? changes) + sharedSettings.filter { $0.hosts.isEmpty || $0.hosts.contains(host) })
    }

    /// Whether one of the changes reaches the hosts of a pool.
    func applies(_ change: PlanRecord.Change, to pool: PoolID) -> Bool {
        guard let own = pools[pool] else { return !change.path.hasPrefix(Self.poolPrefix) }
        return (own + sharedSettings).contains { $0.path == change.path && $0.to == change.to }
    }

    private var sharedSettings: [PlanRecord.Change] { settings.filter { !$0.path.hasPrefix(Self.poolPrefix) } }

    private static func hostImpact(of changes: [PlanRecord.Change]) -> Impact {
        changes.map { $0.impact }.filter(\.touchesHosts).max() ?? .noOp
    }

    /// - Parameter old: The revision that the cluster runs; `nil` for a new cluster.
    public init(from old: ClusterRevision?, to new: ClusterRevision) {
        variables = VariableDiff.changes(from: old, to: new)
        guard let old else {
            layers = new.layers.map { PlanRecord.Layer(creating: $0) }
            return
        }
        settings = SettingsDiff.changes(from: old.settings, to: new.settings)
        let comparison = LayerComparison(from: old, to: new)
        let oldLayers = old.layers
        let newLayers = new.layers
        // A layer that is renamed is recognized by its pack, unless another use of the pack still has its name.
        var unmatched = oldLayers.filter { old in
            !newLayers.contains { $0.identity == old.identity && $0.name == old.name }
        }
        layers = newLayers.map { layer in
            let former =
                oldLayers.first { $0.identity == layer.identity && $0.name == layer.name }
                ?? unmatched.firstIndex { $0.identity == layer.identity }.map { unmatched.remove(at: $0) }
            return comparison.diff(from: former, to: layer)
        }
        layers += unmatched.map { comparison.diff(removing: $0) }
        for case let pool? in new.distinctPools(after: old) {
            add(pool, from: old.forPool(pool), to: new.forPool(pool))
        }
    }

    private mutating func add(_ pool: PoolID, from old: ClusterRevision, to new: ClusterRevision) {
        let comparison = LayerComparison(from: old, to: new)
        let name = if case .workers(let name) = pool { name } else { HostPool.Role.controlPlane.rawValue }
        let shared = changes
        var own: [PlanRecord.Change] = []
        for layer in new.layers where layer.type <= .k8s {
            for var change in comparison.diff(from: old.layer(layer.type), to: layer).changes {
                if !shared.contains(change) {
                    // The layer's own change, which does nothing to this pool.
                    if !change.impact.touchesHosts, ["pack", "version", "values"].contains(change.path) { continue }
                    change.path = "\(Self.poolPrefix)\(name) \(change.path)"
                    settings.append(change)
                }
                own.append(change)
            }
        }
        pools[pool] = own
    }

    /// Merges the diff of hosts that run another revision into this one.
    mutating func merge(_ other: RevisionDiff) {
        for pool in Set(pools.keys).union(other.pools.keys) {
            pools[pool] = (pools[pool] ?? changes) + (other.pools[pool] ?? other.changes)
        }
        for layer in other.layers {
            let index = layers.firstIndex {
                $0.name == layer.name && $0.profile == layer.profile && $0.type == layer.type
            }
            if let index { layers[index].merge(layer) } else { layers.append(layer) }
        }
        for variable in other.variables
        where !variables.contains(where: { $0.profile == variable.profile && $0.name == variable.name }) {
            variables.append(variable)
        }
        let paths = Set(settings.map { $0.path })
        settings += other.settings.filter { !paths.contains($0.path) }
    }

    /// Replaces the changes of all layers that no host reads with those of `other`.
    mutating func takeObjects(of other: RevisionDiff) {
        layers = layers.filter { $0.type <= .k8s } + other.layers.filter { $0.type > .k8s }
    }

    /// Corrects what becomes of dropped objects by what the site reports about their origin.
    mutating func heedOrigins(in reports: [LayerStatus]) {
        let amended = Set(reports.flatMap { $0.amended }.map { "manifests/\($0)" })
        let unknown = Set(reports.flatMap { $0.unknownOrigin }.map { "manifests/\($0)" })
        let predicted = [FixedRule.objectDeleted.id, FixedRule.objectAmended.id]
        for index in layers.indices where layers[index].changes.contains(where: { predicted.contains($0.ruleID) }) {
            let report = reports.first { $0.name == layers[index].name }
            let isComplete = report.map { max($0.amended.count, $0.unknownOrigin.count) < LayerStatus.listLimit }
            layers[index].changes = layers[index].changes.map { change in
                guard predicted.contains(change.ruleID) else { return change }
                if amended.contains(change.path) {
                    return PlanRecord.Change(change.path, from: "in the layer", to: "restored", FixedRule.objectAmended)
                }
                guard unknown.contains(change.path) else {
                    guard isComplete == true, change.ruleID == FixedRule.objectAmended.id else { return change }
                    return PlanRecord.Change(change.path, from: "in the layer", to: "deleted", FixedRule.addOnDeleted)
                }
                return PlanRecord.Change(change.path, from: "in the layer", to: "left behind", FixedRule.originUnknown)
            }
        }
    }

    /// Takes the impact from the settings of hosts that are not among `members`.
    mutating func disregardHosts(except members: [String]) {
        settings = settings.map { change in
            guard let host = change.hosts.first, !members.contains(host) else { return change }
            return PlanRecord.Change(change.path, from: change.from, to: change.to, SettingsRule.formerHost)
        }
    }
}

extension RevisionLayer {
    /// The key by which layers are matched: a cluster has one of each infrastructure layer.
    fileprivate var identity: String {
        if self.type.isInfrastructure { return self.type.rawValue }
        return self.pack.map { "pack/\($0)" } ?? "layer/\(self.name)"
    }

    var packTitle: String? { self.pack.map { "\($0) \(self.packVersion ?? "")" } }
}
