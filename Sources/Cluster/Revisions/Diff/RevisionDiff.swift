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

    /// The changes of all layers. Their `hosts` are not set: only an ``UpdatePlan`` knows the hosts.
    public var changes: [PlanRecord.Change] { layers.flatMap { $0.changes } }
    public var changedLayers: [PlanRecord.Layer] { layers.filter { $0.change != .unchanged } }
    public var isEmpty: Bool { changes.isEmpty && variables.isEmpty && settings.isEmpty }

    /// The highest impact of the changes on any host.
    public var hostImpact: Impact { Self.hostImpact(of: changes + settings) }

    /// Returns the highest impact of the changes on one host.
    public func impact(on host: String) -> Impact {
        Self.hostImpact(of: changes + settings.filter { $0.hosts.isEmpty || $0.hosts.contains(host) })
    }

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
    }

    /// Merges the diff of hosts that run another revision into this one.
    mutating func merge(_ other: RevisionDiff) {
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
