public import CorbelAPI
import Reports
public import ResourceClient

extension EdgeCluster {
    /// Adds profiles, or changes the versions of those that the cluster has, and sets variables.
    ///
    /// - Parameters:
    ///   - profiles: `NAME` or `NAME:VERSION`.
    ///   - secrets: The Secrets with the values of sensitive variables.
    /// - Throws: `UserFacingError` if a profile does not exist, or if it is not clear which version is meant.
    public mutating func add(
        profiles: [String], variables: [String: String], secrets: [String], with client: any ResourceClient
    ) async throws {
        let catalog = try await ProfileCatalog(in: namespace, of: client)
        for name in profiles { use(try catalog.profile(name)) }
        if !variables.isEmpty { self.variables.merge(variables.mapValues { .string($0) }) { $1 } }
        let new = secrets.filter { !variableSecretNames.contains($0) }
        self.variablesFrom += new.map { name in SecretName { $0.name = name } }
    }

    /// Removes profiles, and the values of the variables that only they declare.
    ///
    /// - Throws: `UserFacingError` if the cluster lacks one of the profiles.
    public mutating func remove(profiles names: [String], with client: any ResourceClient) async throws {
        let all = try await client.list(ClusterProfile.self, namespace: namespace)
        let used = self.profiles.map { $0.profile(among: all)?.profileName ?? $0.name }
        if let unknown = names.first(where: { !used.contains($0) }) {
            throw UserFacingError(
                "\(name) has no profile \(unknown)", hint: "its profiles are \(used.joined(separator: ", "))")
        }
        self.profiles = zip(self.profiles, used).filter { !names.contains($0.1) }.map(\.0)
        let declared = Set(self.profiles.compactMap { $0.profile(among: all) }.flatMap(\.variables).map(\.name))
        let kept = self.variables.filter { declared.contains($0.key) }
        if kept.count < self.variables.count { self.variables = kept }
    }

    /// Returns the newest version of each profile of which the cluster uses an older one.
    public func successors(among all: [ClusterProfile]) -> [ClusterProfile] {
        let available = all.filter { !$0.isDeleting }
        return self.profiles.compactMap { $0.profile(among: all) }.compactMap { used in
            guard let newest = available.newest(used.profileName), let version = SemanticVersion(newest.version),
                let own = SemanticVersion(used.version), own < version
            else { return nil }
            return newest
        }
    }

    /// Asks for the changes that reverts have kept out of the cluster.
    public mutating func includeRevertedChanges() {
        self.revert = nil
        self.revertedEdits = []
    }

    /// A profile that the cluster has already keeps its position, and the values that the cluster overrides.
    public mutating func use(_ profile: ClusterProfile) {
        let index = self.profiles.firstIndex { $0.name == profile.profileName || $0.name == profile.name }
        var reference = index.map { self.profiles[$0] } ?? ProfileReference()
        (reference.name, reference.version) = (profile.profileName, profile.version)
        if let index { self.profiles[index] = reference } else { self.profiles.append(reference) }
    }
}
