/// A name that an object refers to, by which the hub's field selectors find it, as in
/// `kubectl get edgehosts --field-selector cluster=shop-1`.
///
/// Unlike a selectable field, it has no single path, and may have several values.
public enum ComputedField: String, CaseIterable, Sendable {
    /// The cluster that has claimed an EdgeHost; empty if none has.
    case cluster
    /// The hosts in an EdgeCluster's pools.
    case host
    /// The pairing codes of an EdgeHost's approved and current key, without hyphens.
    case pairingCode
    /// The Secrets that an EdgeCluster or an EdgeHost is resolved from, or that its site gets.
    case secret

    /// The kinds that have the field.
    public var kinds: [GroupKind] {
        switch self {
        case .cluster, .pairingCode: [EdgeHost.groupKind]
        case .host: [EdgeCluster.groupKind]
        case .secret: [EdgeCluster.groupKind, EdgeHost.groupKind]
        }
    }

    /// Returns the values in an object of one of ``kinds``.
    public func values(in object: Unstructured) -> [String] {
        let host = EdgeHost(json: object.json)
        let cluster = EdgeCluster(json: object.json)
        switch self {
        case .cluster: return [host.consumerCluster ?? ""]
        case .host: return cluster.listedHostKeys.map(\.name) + cluster.provisionedHosts
        case .pairingCode:
            let keys: [String?] = [host.signingRequestDigest, host.publicKeyDigest]
            return keys.compactMap { key in key.map { PairingCode(ofKey: $0).digits } }
        case .secret where object.hasKind(EdgeHost.groupKind): return [host.site.secretName].compactMap(\.self)
        case .secret:
            return cluster.referencedSecretNames + cluster.copiedSecretNames + [ObjectName.origin(cluster.name)]
        }
    }
}
