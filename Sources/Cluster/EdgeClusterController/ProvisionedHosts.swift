import ClusterControllers
import ControlLoop
import CorbelAPI

/// Keeps an approved and claimed EdgeHost for each instance that has used its token, and for no other.
///
/// The site's report is not trusted with any name but those that the cluster's pools reserve.
enum ProvisionedHosts {
    static func mutations(for cluster: EdgeCluster, in snapshot: Snapshot) -> [Mutation] {
        guard cluster.infrastructure != nil, !cluster.isMoving else { return [] }
        let isGone = cluster.isDeleting && !cluster.finalizers.contains(Finalizer.instances)
        let records = isGone ? [] : cluster.instances
        var decision = Decision()
        for host in snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name) {
            guard let instance = host.annotation(Annotation.instance) else { continue }
            let record = records.first { $0.host == host.name }
            if record?.name != instance { decision.delete(host) }
        }
        let reserved = Set(cluster.provisionedHosts)
        for record in records where record.publicKeyDigest != nil && reserved.contains(record.host) {
            var host = EdgeHost(namespace: cluster.namespace, name: record.host)
            guard snapshot[host.key] == nil else { continue }
            host.annotations = [Annotation.instance: record.name]
            host.isApproved = true
            host.signingRequestDigest = record.publicKeyDigest
            host.consumerCluster = cluster.name
            decision.create(host)
        }
        return decision.mutations
    }
}
