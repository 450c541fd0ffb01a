import APIServer
import CorbelAPI
import HostRegistration
import ClusterControllers
import ResourceClient
import Revisions

/// Decides who may download an image of the operating system. Images may contain a customer's software, and their
/// digests are not secret.
///
/// A user needs the verb `get` for the image's path. As in Kubernetes, only a ClusterRoleBinding grants access to
/// paths. A host may download the images of its own cluster, and no role gives it any other.
struct ImageAccess: Sendable {
    /// Acts as the server itself.
    let client: any ResourceClient
    let authorizer: any Authorizer

    /// - Throws: `forbidden` if the user may not download the image with this digest.
    func authorize(_ request: APIRequest, for digest: String) async throws {
        let attributes = PathAttributes(request)
        guard try await allows(attributes, digest) else { throw attributes.refusal }
    }

    private func allows(_ attributes: PathAttributes, _ digest: String) async throws -> Bool {
        guard let host = HostIdentity(attributes.user) else { return await authorizer.decide(attributes).isAllowed }
        guard let edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name),
            edgeHost.isAuthorized(as: attributes.user), let consumer = edgeHost.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: consumer)
        else { return false }
        // The site may be in the middle of an update that the backup does not know.
        if cluster.isRestored { return true }
        // Before the pivot, a host completes its task even if the intent has changed since.
        let machine = try await client.find(
            HostMachine.self, namespace: host.namespace, name: ObjectName.machine(host.name, of: cluster.name))
        if let machine, machine.hostName == host.name, machine.task?.target?.osDigest == digest { return true }
        return try await history(of: cluster, has: digest)
    }

    /// Returns whether an image is that of a revision that the cluster may be updated to, runs or has run.
    ///
    /// The site decides which of these a host needs, and the hub may not know why: after an aborted update, a host
    /// that joins starts with what the control plane runs by then. To list the revisions would mean to read those of
    /// the whole project, so this follows their names, newest first.
    private func history(of cluster: EdgeCluster, has digest: String) async throws -> Bool {
        var names = ([cluster.latestRevision, cluster.currentRevision].compactMap(\.self) + cluster.openUpdates)[...]
        var seen: Set<String> = []
        while let name = names.popFirst() {
            guard !name.isEmpty, seen.insert(name).inserted,
                let revision = try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name),
                // The site reports what it runs, and a stolen host could report another cluster's revision.
                revision.clusterName == cluster.name
            else { continue }
            if ImageDigest.of(reference: revision.osImage) == digest { return true }
            // An update has the name of the revision that it leads to.
            let update = try await client.find(ClusterUpdate.self, namespace: cluster.namespace, name: name)
            if let update { names += [update.fromRevision] + update.plannedHosts.compactMap(\.from) }
        }
        return false
    }
}
