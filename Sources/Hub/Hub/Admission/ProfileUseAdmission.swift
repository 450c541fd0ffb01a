import APIServer
import CorbelAPI
import Profiles
import ResourceClient

/// Rejects the deletion of profiles and packs that clusters use: such a cluster would keep running, but could not be
/// changed. Secrets are not protected, because tools replace them by deleting and recreating them.
struct ProfileUseAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [ClusterProfile.groupKind, Pack.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func admitDeletion(of object: Unstructured) async throws {
        let clusters = try await client.list(EdgeCluster.self, namespace: object.namespace).filter { !$0.isDeleting }
        guard !clusters.isEmpty else { return }
        let profiles = try await client.list(ClusterProfile.self, namespace: object.namespace)
        if object.groupKind == ClusterProfile.groupKind {
            let users = clusters.filter { $0.needs(ClusterProfile(object), among: profiles) }
            try requireUnused(
                ClusterProfile.definition, object.name, users,
                "name another profile or version in spec.profiles, or delete the clusters that use it first")
        } else {
            let packs = try await client.list(Pack.self, namespace: object.namespace)
            let users = clusters.filter { $0.needs(Pack(object), among: packs, profiles: profiles) }
            try requireUnused(
                Pack.definition, object.name, users,
                "name another pack or version in the profiles, or delete the clusters that use it first")
        }
    }

    private func requireUnused(
        _ definition: ResourceDefinition, _ name: String, _ users: [EdgeCluster], _ remedy: String
    ) throws {
        guard !users.isEmpty else { return }
        throw StatusError.conflict(definition.groupResource, name, "\(remedy): \(users.map(\.name).abridged)")
    }
}
