public import CorbelAPI

extension ResolutionInput {
    /// Creates the input with only what the cluster's resolution can depend on, so that inputs are equal unless that
    /// changes.
    ///
    /// - Parameters:
    ///   - profiles: The profiles of the namespace.
    ///   - packs: The packs of the namespace.
    ///   - secret: Returns a Secret of the namespace by name.
    public init(
        of cluster: EdgeCluster, profiles: [ClusterProfile], packs: [Pack], running: ClusterRevision?,
        newestKubernetes: SemanticVersion?, secret: (String) -> Secret?
    ) {
        // Other versions are included because an error lists them.
        let names = Set(cluster.profiles.map(\.name))
        let named = profiles.filter { names.contains($0.profileName) || names.contains($0.name) }
        let layers = Self.layers(of: cluster, in: named)
        let packNames = Set(layers.compactMap { $0.pack?.name })
        // A layer that is renamed takes over the entries of its former Secret.
        let layerNames = Set(layers.map(\.name) + (running?.layers ?? []).map(\.name)).sorted()
        let secretNames = cluster.variableSecretNames + layerNames.map { ObjectName.layerSecret($0, of: cluster.name) }
        let origin = ClusterOrigin(of: cluster, find: secret)
        self.init(
            cluster: EdgeCluster(json: Self.essentials(of: origin.withFirstUID(cluster).json)),
            profiles: named.map { ClusterProfile(json: Self.essentials(of: origin.withFirstUID($0).json)) },
            packs: packs.filter { packNames.contains($0.packName) }.map { Pack(json: Self.essentials(of: $0.json)) },
            secrets: (secretNames + [origin.secret.name]).compactMap(secret),
            running: running.map { ClusterRevision(json: Self.essentials(of: $0.json)) },
            newestKubernetes: newestKubernetes)
    }

    /// The end of the key of an entry in a layer's Secret that has the time at which a certificate is to be renewed.
    public static let renewalSuffix = "-renewal"

    /// Sets ``renewalsDueBy``, and returns when the next certificate becomes due.
    @discardableResult
    public mutating func noteRenewals(at now: Timestamp) -> Timestamp? {
        let times = secrets.flatMap { secret in
            (secret.json["data"]?.objectValue?.keys ?? []).filter { $0.hasSuffix(Self.renewalSuffix) }
                .compactMap { secret.encodedData[$0].flatMap(Base64.decode) }
                .compactMap { Timestamp(rfc3339: String(repairing: $0)) }
        }
        renewalsDueBy = times.filter { $0 <= now }.max()
        return times.filter { $0 > now }.min()
    }

    /// The packs that the cluster's profiles name, and that have to be imported from a PackRegistry.
    public var missingPacks: [PackReference] {
        Self.layers(of: cluster, in: profiles).compactMap(\.pack).filter { reference in
            // Without a registry's name, a mistyped pack would come from whichever registry has one of that name.
            guard let registry = reference.registry else { return false }
            return !packs.contains {
                $0.packName == reference.name && $0.version == reference.version && $0.registry == registry
            }
        }
    }

    /// The names of the layers of the cluster's profiles.
    public var layerNames: [String] { Self.layers(of: cluster, in: profiles).map(\.name) }

    /// The profiles, packs and Secrets, and the running revision.
    public var objects: [Unstructured] {
        var all: [JSONValue] = profiles.map(\.json)
        all += packs.map(\.json)
        all += secrets.map(\.json)
        if let running { all.append(running.json) }
        return all.map { Unstructured(json: $0) }
    }

    private static func layers(of cluster: EdgeCluster, in profiles: [ClusterProfile]) -> [ProfileLayer] {
        cluster.profiles.compactMap { $0.profile(among: profiles) }.flatMap {
            cluster.revertedEdits.layers(of: $0)
        }
    }

    /// Returns an object without its status, and without the metadata that changes with every write.
    private static func essentials(of object: JSONValue) -> JSONValue {
        var reduced: JSONValue = [:]
        for key in ["apiVersion", "kind", "spec"] { reduced[key] = object[key] }
        for key in ["name", "namespace", "uid", "labels", "annotations"] {
            reduced["metadata", key] = object["metadata", key]
        }
        return reduced
    }
}
