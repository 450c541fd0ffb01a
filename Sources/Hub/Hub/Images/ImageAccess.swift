import APIServer
import ClusterControllers
import CorbelAPI
import HostRegistration
import ResourceClient
import Revisions

/// Authorizes downloads of system images. Images may contain a customer's software, and their digests are not secret.
///
/// A user needs the verb `get` on the image's non-resource URL, which only a ClusterRoleBinding can grant. A host may
/// download only the images of its own cluster, whatever its roles.
struct ImageAccess: Sendable {
    let client: any ResourceClient
    let authorizer: any Authorizer

    /// - Throws: `forbidden` if the user may not download the image with this digest.
    func authorize(_ request: APIRequest, for digest: String) async throws {
        let attributes = PathAttributes(request)
        guard try await allows(attributes, digest) else { throw attributes.forbiddenError }
    }

    private func allows(_ attributes: PathAttributes, _ digest: String) async throws -> Bool {
        guard let host = HostIdentity(attributes.user) else { return await authorizer.decide(attributes).isAllowed }
        guard let edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name),
            edgeHost.isAuthorized(as: attributes.user), let consumer = edgeHost.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: consumer)
        else { return false }
        // The site may be running an update that was created after the backup.
        if cluster.isRestored { return true }
        // Before the pivot, a host completes its task even if the cluster's spec has changed since.
        let machine = try await client.find(
            HostMachine.self, namespace: host.namespace, name: ObjectName.machine(host.name, of: cluster.name))
        if let machine, machine.hostName == host.name, machine.task?.target?.osDigest == digest { return true }
        return try await history(of: cluster, has: digest)
    }

    /// Whether the image belongs to a past, current or pending revision of the cluster.
    ///
    /// The hub cannot tell which of these a host needs: after an aborted update, a joining host starts with the
    /// revision that the control plane runs. Listing revisions would read those of the whole namespace, so this walks
    /// the chain of updates by name, newest first.
    private func history(of cluster: EdgeCluster, has digest: String) async throws -> Bool {
        var names = ([cluster.latestRevision, cluster.currentRevision].compactMap(\.self) + cluster.openUpdates)[...]
        var seen: Set<String> = []
        while let name = names.popFirst() {
            guard !name.isEmpty, seen.insert(name).inserted,
                let revision = try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name),
                // A compromised host could report another cluster's revision as `currentRevision`.
                revision.clusterName == cluster.name
            else { continue }
            if ImageDigest.of(reference: revision.osImage) == digest { return true }
            // An update has the name of the revision that it leads to.
            let update = try await client.find(ClusterUpdate.self, namespace: cluster.namespace, name: name)
            if let update { names += [update.fromRevision] + update.plan.hosts.compactMap(\.fromRevision) }
        }
        return false
    }
}
