public import CorbelAPI
import Digests

extension SpecRevision {
    /// Creates the current text of a profile or of a cluster's own values, without edits; `nil` if there is none.
    public init?(of owner: some Resource) {
        let data = owner.groupKind == EdgeCluster.groupKind ? EdgeCluster(json: owner.json).ownValues : owner.spec
        guard data != [:] else { return nil }
        let digest = SHA256Digest.hexadecimal(of: Array(owner.uid.utf8) + data.encoded).prefix(12)
        self.init(namespace: owner.namespace, name: "\(owner.name.prefix(200))-\(digest)")
        self.data = data
        labels = [Self.ownerLabel: owner.uid]
        ownerReferences = [OwnerReference(to: owner, isController: false)]
    }
}

extension EdgeCluster {
    /// The parts of the spec that a revision has only the effect of, since they may be secret.
    public var ownValues: JSONValue {
        get {
            var values: JSONValue = [:]
            for profile in self.profiles where !profile.overrides.isEmpty {
                values["profiles", profile.name] = profile.json["layers"]
            }
            for pool in self.pools where !pool.overrides.isEmpty { values["pools", pool.name] = pool.json["layers"] }
            values["revertedEdits"] = spec["revertedEdits"]
            return values
        }
        set {
            for index in self.profiles.indices {
                self.profiles[index].json["layers"] = newValue["profiles", self.profiles[index].name]
            }
            for index in self.pools.indices {
                self.pools[index].json["layers"] = newValue["pools", self.pools[index].name]
            }
            spec["revertedEdits"] = newValue["revertedEdits"]
        }
    }
}

extension ClusterRevision {
    private static let sourcesAnnotation = "corbel.dev/spec-revisions"

    /// The names of the SpecRevisions that the revision was resolved from, by the name of the profile, and that of the
    /// cluster's own values by the empty name; `nil` if an earlier release has created it.
    public var sources: [String: String]? {
        annotation(Self.sourcesAnnotation).flatMap { try? JSONValue(parsing: Array($0.utf8)) }?.stringMap
    }

    /// Records the texts from which the revision was resolved.
    public mutating func recordSources(_ cluster: EdgeCluster, _ profiles: [ClusterProfile]) {
        var names: [String: String] = [:]
        names[""] = SpecRevision(of: cluster)?.name
        for profile in profiles { names[profile.profileName] = SpecRevision(of: profile)?.name }
        annotations[Self.sourcesAnnotation] = JSONValue(names).encodedText
    }
}
