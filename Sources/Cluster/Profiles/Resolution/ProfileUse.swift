public import CorbelAPI
import Revisions

extension EdgeCluster {
    /// Whether the cluster's profiles could not be resolved without this one.
    ///
    /// - Parameter profiles: All profiles in the namespace.
    public func needs(_ profile: ClusterProfile, among profiles: [ClusterProfile]) -> Bool {
        self.profiles.contains { reference in
            guard reference.profile(among: profiles)?.name == profile.name else { return false }
            // Another object may have the same version.
            return reference.profile(among: profiles.filter { $0.name != profile.name })?.version != profile.version
        }
    }

    /// Whether the cluster's profiles could not be resolved without this pack.
    ///
    /// - Parameters:
    ///   - packs: All packs in the namespace.
    ///   - profiles: All profiles in the namespace.
    public func needs(_ pack: Pack, among packs: [Pack], profiles: [ClusterProfile]) -> Bool {
        let named = self.profiles.compactMap { $0.profile(among: profiles) }
        let own = named + named.map(self.revertedEdits.undone(in:))
        return own.flatMap(\.layers).compactMap(\.pack).contains { reference in
            packs.filter { $0.matches(reference) }.map(\.name) == [pack.name]
        }
    }
}

extension Pack {
    fileprivate func matches(_ reference: PackReference) -> Bool {
        self.packName == reference.name && self.version == reference.version
            && (reference.registry == nil || self.registry == reference.registry)
    }
}
