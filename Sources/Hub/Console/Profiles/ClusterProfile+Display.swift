import CorbelAPI
import WebUI

extension ClusterProfile {
    /// The name and the version, such as `shop 1.2.0`.
    var title: String { "\(profileName) \(self.version)" }

    /// The references by which a cluster can name this version.
    var references: Set<ClusterRow.Profile> {
        [ClusterRow.Profile(name: name, version: self.version), .init(name: profileName, version: self.version)]
    }

    /// Whether a cluster names this version, or follows the newest one, which may be this.
    func mayAffect(_ cluster: ClusterRow) -> Bool {
        let followed = cluster.profiles.filter { $0.version == ProfileReference.latest }.map { $0.name }
        return isUsed(by: cluster) || followed.contains(name) || followed.contains(profileName)
    }

    func isUsed(by cluster: ClusterRow) -> Bool {
        cluster.namespace == namespace && !references.isDisjoint(with: cluster.profiles)
    }
}

extension LayerStack.Layer {
    init(_ layer: ProfileLayer) {
        let count = layer.manifests.count
        let manifests = count == 0 ? nil : count == 1 ? "1 manifest" : "\(count) manifests"
        let parts = [layer.pack.map { "\($0.name) \($0.version)" }, manifests].compactMap(\.self)
        self.init(name: layer.name, type: layer.type.rawValue, detail: parts.joined(separator: ", "))
    }
}

extension PageContext {
    /// The most profiles that a page reads.
    static let profileLimit = 1000

    /// Returns the profiles of a project; with `nil`, of all of the user's projects.
    func profiles(in project: String?) async throws -> [ClusterProfile] {
        let visible = Set(projects)
        return try await list(ClusterProfile.self, in: project, limit: Self.profileLimit).filter {
            visible.contains($0.namespace)
        }
    }
}

extension [ClusterProfile] {
    /// Returns the profile with the same name and version, whatever the name of its object is.
    func sameVersion(as profile: ClusterProfile) -> ClusterProfile? { first { $0.title == profile.title } }
}
