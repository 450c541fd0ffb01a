import CorbelAPI

extension ClusterProfile {
    /// Whether a reference names some version of this profile.
    func isNamed(by reference: ProfileReference) -> Bool { [profileName, name].contains(reference.name) }
}

extension [ClusterProfile] {
    /// Returns the version that a reference names.
    func profile(for reference: ProfileReference) -> ClusterProfile? { reference.profile(among: self) }

    /// Returns the profiles that a cluster uses, in its order.
    func used(by cluster: EdgeCluster) -> [ClusterProfile] { cluster.profiles.compactMap { profile(for: $0) } }

    /// The variables of all profiles. Profiles that declare the same name share its value.
    var declaredVariables: [ProfileVariable] {
        var seen: Set<String> = []
        return flatMap { $0.variables }.filter { seen.insert($0.name).inserted }
    }
}
