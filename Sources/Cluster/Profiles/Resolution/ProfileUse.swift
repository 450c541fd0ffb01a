public import CorbelAPI

extension EdgeCluster {
    /// Whether the cluster's profiles could not be resolved without this one.
    ///
    /// - Parameter profiles: All profiles in the namespace.
    public func needs(_ profile: ClusterProfile, among profiles: [ClusterProfile]) -> Bool {
        self.profiles.contains { reference in
            profiles.filter { $0.matches(reference) }.map(\.name) == [profile.name]
        }
    }

    /// Whether the cluster's profiles could not be resolved without this pack.
    ///
    /// - Parameters:
    ///   - packs: All packs in the namespace.
    ///   - profiles: All profiles in the namespace.
    public func needs(_ pack: Pack, among packs: [Pack], profiles: [ClusterProfile]) -> Bool {
        let own = self.profiles.compactMap { reference in profiles.first { $0.matches(reference) } }
        return own.flatMap(\.layers).compactMap(\.pack).contains { reference in
            packs.filter { $0.matches(reference) }.map(\.name) == [pack.name]
        }
    }
}

extension ClusterProfile {
    fileprivate func matches(_ reference: ProfileReference) -> Bool {
        (profileName == reference.name || name == reference.name) && self.version == reference.version
    }
}

extension Pack {
    fileprivate func matches(_ reference: PackReference) -> Bool {
        self.packName == reference.name && self.version == reference.version
            && (reference.registry == nil || self.registry == reference.registry)
    }
}
