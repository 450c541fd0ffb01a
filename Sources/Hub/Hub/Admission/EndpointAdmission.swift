import APIServer
import CorbelAPI
import ResourceClient

/// Rejects a control-plane endpoint that is the address of one of the cluster's workers, because the site's leader
/// would take that address over.
///
/// The plan judges the address of a control-plane host, which suits only a single one. Hosts of other clusters are
/// not checked: at another site, the same address belongs to another machine.
struct EndpointAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let cluster = EdgeCluster(request.object)
        let old = request.old.map { EdgeCluster($0) }
        guard request.subresource.isEmpty, !request.isFromHub else { return request.object }
        if let old, old.phase != .pending { try await requireAgents(changing: old, to: cluster, request) }
        guard let endpoint = cluster.network?.controlPlaneEndpoint?.host,
            endpoint != old?.network?.controlPlaneEndpoint?.host, let address = IPAddress(endpoint)
        else { return request.object }
        let workers = Set(cluster.pools.flatMap { $0.hosts + $0.spares }.filter { !cluster.isOfControlPlane($0) })
        let hosts = try await client.find(EdgeHost.self, namespace: cluster.namespace, names: workers.sorted())
        let worker = hosts.first { host in host.address.flatMap { IPAddress($0) } == address }
        guard let worker else { return request.object }
        let detail = "must be a free address, but \(worker.name) uses it"
        throw request.invalid([.invalid("spec.network.controlPlaneEndpoint.host", .string(endpoint), detail)])
    }

    /// An earlier agent would move the virtual IP without an update, and before the certificates have the address.
    private func requireAgents(changing old: EdgeCluster, to new: EdgeCluster, _ request: AdmissionRequest) async throws
    {
        let endpoint = (new.network ?? NetworkSpec()).endpoint
        guard endpoint != (old.network ?? NetworkSpec()).endpoint else { return }
        let names = new.pools.flatMap { $0.hosts + $0.spares }.sorted()
        let hosts = try await client.find(EdgeHost.self, namespace: new.namespace, names: names)
        guard let outdated = hosts.first(where: { $0.agent?.has(.renumbering) == false }) else { return }
        let detail = "the agent of \(outdated.name) cannot change it; update the agents first"
        throw request.invalid([.invalid("spec.network.controlPlaneEndpoint", endpoint.json, detail)])
    }
}
