extension ProfileReference {
    /// The version with which a cluster follows the newest version of a profile.
    public static let latest = "latest"

    /// Returns the profile that the reference stands for; `nil` if there is none. ``latest`` skips pre-releases.
    ///
    /// - Parameter profiles: Profiles of the cluster's namespace, with all versions of this one.
    public func profile(among profiles: [ClusterProfile]) -> ClusterProfile? {
        let named = profiles.filter { $0.profileName == self.name || $0.name == self.name }
        guard self.version == Self.latest else { return named.first { $0.version == self.version } }
        let newest = named.compactMap { SemanticVersion($0.version) }.filter { $0.prerelease.isEmpty }.max()
        return named.first { $0.version == newest?.description }
    }
}

extension [ClusterProfile] {
    /// Returns the highest version of a profile. A pre-release counts only if there is no release.
    public func newest(_ name: String) -> ClusterProfile? {
        let all = filter { $0.profileName == name || $0.name == name }.compactMap { profile in
            SemanticVersion(profile.version).map { (profile: profile, version: $0) }
        }
        let releases = all.filter { $0.version.prerelease.isEmpty }
        return (releases.isEmpty ? all : releases).max { $0.version < $1.version }?.profile
    }
}
