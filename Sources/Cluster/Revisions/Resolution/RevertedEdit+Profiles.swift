public import CorbelAPI

extension RevertedEdit {
    private static let lists = ["layers", "variables"]

    /// Creates the edit that has led from `earlier` to `edited`; `nil` if they have the same layers and variables.
    public init?(from earlier: ClusterProfile, to edited: ClusterProfile) {
        self.init(json: [:])
        self.profile = edited.profileName
        self.version = edited.version
        self.isInPlace = edited.version == earlier.version
        for key in Self.lists where earlier.spec[key] != edited.spec[key] {
            self.from[key] = Self.differing(edited.spec[key], from: earlier.spec[key])
            self.to[key] = Self.differing(earlier.spec[key], from: edited.spec[key])
        }
        if self.from == self.to { return nil }
    }

    /// Returns a list with only the names of the elements that `other` has too, which keep the order.
    private static func differing(_ list: JSONValue?, from other: JSONValue?) -> JSONValue {
        let same = Set(other?.arrayValue ?? [])
        return .array((list?.arrayValue ?? []).map { same.contains($0) ? ["name": $0["name"] ?? ""] : $0 })
    }

    /// Returns a profile without what it still has of the edit.
    func undone(in profile: ClusterProfile, texts: JSONValue.TextMerge) -> ClusterProfile {
        guard profile.profileName == self.profile, let own = SemanticVersion(profile.version),
            let first = SemanticVersion(self.version), first < own || first == own && self.isInPlace
        else { return profile }
        var undone = profile
        for key in Self.lists {
            // Values are written for one version of a pack, so they must not be combined with another.
            undone.spec[key] = JSONValue.merging(
                from: self.from[key], to: self.to[key], into: profile.spec[key], texts: texts
            ) {
                $0["pack"] != $1["pack"]
            }
        }
        return undone
    }
}

extension [RevertedEdit] {
    /// Returns a profile without the edits.
    public func undone(in profile: ClusterProfile, texts: JSONValue.TextMerge) -> ClusterProfile {
        reduce(profile) { $1.undone(in: $0, texts: texts) }
    }

    /// Returns a profile's layers without the edits, for their packs: their texts may still have them.
    public func layers(of profile: ClusterProfile) -> [ProfileLayer] {
        undone(in: profile) { _, _, current in current }.layers
    }
}
