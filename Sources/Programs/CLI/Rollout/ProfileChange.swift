import CorbelAPI

/// Another version of a profile, for the clusters that use it.
struct ProfileChange: Sendable {
    /// The name by which clusters refer to the profile.
    let profile: String
    let version: String

    /// - Parameter profiles: All profiles in the namespace.
    /// - Throws: ``CommandFailure`` if the version does not exist.
    func check(among profiles: [ClusterProfile], in namespace: String) throws {
        let versions = profiles.filter { $0.profileName == profile || $0.name == profile }.map(\.version).sorted()
        guard !versions.contains(version) else { return }
        throw CommandFailure(
            versions.isEmpty
                ? "there is no profile \"\(profile)\" in the namespace \(namespace)"
                : "the profile \(profile) has no version \"\(version)\", only \(versions.joined(separator: ", "))",
            hint: "apply that version first; `corbel get clusterprofiles -n \(namespace)` lists those that exist")
    }

    /// Returns the merge patch that sets the version; `nil` for a cluster that has it already or does not use the
    /// profile.
    func patch(_ cluster: EdgeCluster) -> JSONValue? {
        // A merge patch replaces the whole list.
        var profiles = cluster.json["spec", "profiles"]?.arrayValue ?? []
        guard let index = profiles.firstIndex(where: { $0["name"]?.stringValue == profile }),
            profiles[index]["version"]?.stringValue != version
        else { return nil }
        profiles[index]["version"] = .string(version)
        return ["spec": ["profiles": .array(profiles)]]
    }

    /// Returns what the change does to the clusters: a line for each version that they have now.
    func preview(_ clusters: [EdgeCluster]) -> [String] {
        let groups = Dictionary(grouping: clusters) { cluster in
            cluster.profiles.first { $0.name == profile }?.version ?? ""
        }
        return groups.sorted { $0.key < $1.key }.map { present, members in
            let title =
                switch present {
                case "": "without \(profile)"
                case version: "\(profile) \(version) already"
                default: "\(profile) \(present) -> \(version)"
                }
            return "\(title): \(members.map(\.name).joined(separator: ", "))"
        }
    }
}
