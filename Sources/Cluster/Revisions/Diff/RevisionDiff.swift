public import CorbelAPI

/// A difference between two revisions, and its impact.
public struct RevisionChange: Sendable, Hashable {
    public var layer: String
    public var layerType: LayerType
    /// A path of values; or `version`, `pack`, `layer`, `values`, `readyToProceed`, `installPriority`; or
    /// `manifests/<kind> <namespace>/<name>`.
    public var path: String
    /// `nil` if there was nothing. A sensitive value shows as ``RevisionDiff/mask``.
    public var from: JSONValue?
    public var to: JSONValue?
    /// The rule that decided the impact.
    public var rule: ImpactRule

    public var impact: Impact { rule.impact }
}

/// The differences in one layer.
public struct LayerDiff: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable {
        case added = "Added"
        case removed = "Removed"
        case changed = "Changed"
        case unchanged = "Unchanged"
    }

    public var kind: Kind
    public var profile: String
    public var layer: String
    public var type: LayerType
    /// `<pack> <version>`; `nil` if the layer did not exist or has no pack.
    public var from: String?
    public var to: String?
    public var changes: [RevisionChange]

    public var impact: Impact { changes.map(\.impact).max() ?? .noOp }
}

/// A variable whose value differs. Its impact shows in the values that use it.
public struct VariableChange: Sendable, Hashable {
    public var profile: String
    public var name: String
    public var from: JSONValue?
    public var to: JSONValue?
}

/// The difference between two revisions, layer by layer in the order of installation, with removed layers last.
public struct RevisionDiff: Sendable, Hashable {
    /// The text shown in place of a sensitive value.
    public static let mask = "(sensitive)"

    public var layers: [LayerDiff]
    public var variables: [VariableChange]

    public var changes: [RevisionChange] { layers.flatMap(\.changes) }
    public var isEmpty: Bool { changes.isEmpty && variables.isEmpty }

    /// The highest impact of the changes on a host.
    public var hostImpact: Impact { changes.map(\.impact).filter(\.touchesHosts).max() ?? .noOp }

    /// - Parameter old: The revision that the cluster runs; `nil` for a cluster that does not exist yet.
    public init(from old: ClusterRevision?, to new: ClusterRevision) {
        variables = VariableDiff.changes(from: old, to: new)
        guard let old else {
            layers = new.layers.map(LayerDiff.init(creating:))
            return
        }
        let comparison = LayerComparison(from: old, to: new)
        let oldLayers = old.layers
        let newLayers = new.layers
        layers = newLayers.map { layer in
            comparison.diff(from: oldLayers.first { $0.identity == layer.identity }, to: layer)
        }
        let kept = Set(newLayers.map(\.identity))
        layers += oldLayers.filter { !kept.contains($0.identity) }.map(LayerDiff.init(removing:))
    }

    /// Adds the differences from another revision that hosts run. Of two changes of the same path, the one with the
    /// greater impact stays: one host may have the new system already, and another still has to write it.
    mutating func add(_ other: RevisionDiff) {
        for layer in other.layers {
            let own = layers.firstIndex {
                $0.layer == layer.layer && $0.profile == layer.profile && $0.type == layer.type
            }
            guard let own else {
                layers.append(layer)
                continue
            }
            let known = Dictionary(layers[own].changes.enumerated().map { ($1.path, $0) }) { first, _ in first }
            for change in layer.changes {
                guard let index = known[change.path] else {
                    layers[own].changes.append(change)
                    continue
                }
                if layers[own].changes[index].impact < change.impact { layers[own].changes[index] = change }
            }
            if layers[own].kind == .unchanged { layers[own].kind = layer.kind }
        }
        for variable in other.variables
        where !variables.contains(where: { $0.profile == variable.profile && $0.name == variable.name }) {
            variables.append(variable)
        }
    }
}

extension RevisionLayer {
    /// The key by which layers are matched: a cluster has one of each infrastructure layer, and no pack twice.
    fileprivate var identity: String {
        if type.isInfrastructure { return type.rawValue }
        return pack.map { "pack/\($0)" } ?? "layer/\(name)"
    }

    var packTitle: String? { pack.map { "\($0) \(packVersion ?? "")" } }
}

extension LayerDiff {
    fileprivate init(creating layer: RevisionLayer) {
        let rule = layer.type == .os || layer.type == .k8s ? FixedRule.created : FixedRule.layerAdded
        self.init(
            .added, layer, from: nil, to: layer.packTitle, [layer.change("layer", from: nil, to: layer.packTitle, rule)]
        )
    }

    fileprivate init(removing layer: RevisionLayer) {
        let change = layer.change("layer", from: layer.packTitle ?? layer.name, to: nil, FixedRule.layerRemoved)
        self.init(.removed, layer, from: layer.packTitle, to: nil, [change])
    }

    init(_ kind: Kind, _ layer: RevisionLayer, from: String?, to: String?, _ changes: [RevisionChange]) {
        self.init(
            kind: kind, profile: layer.profile, layer: layer.name, type: layer.type, from: from, to: to,
            changes: changes)
    }
}

extension RevisionLayer {
    func change(_ path: String, from: String?, to: String?, _ rule: ImpactRule) -> RevisionChange {
        change(path, from: from.map { .string($0) }, to: to.map { .string($0) }, rule)
    }

    func change(_ path: String, from: JSONValue?, to: JSONValue?, _ rule: ImpactRule) -> RevisionChange {
        RevisionChange(layer: name, layerType: type, path: path, from: from?.masked, to: to?.masked, rule: rule)
    }
}

extension JSONValue {
    /// The value, with the mask in place of every text that contains a sensitive variable.
    fileprivate var masked: JSONValue {
        switch self {
        case .string: SecretPlaceholder.variables(in: self).isEmpty ? self : .string(RevisionDiff.mask)
        case .array(let elements): .array(elements.map(\.masked))
        case .object(let object): .object(JSONObject(object.map { ($0.key, $0.value.masked) }) { $1 })
        case .null, .bool, .integer, .double: self
        }
    }
}
