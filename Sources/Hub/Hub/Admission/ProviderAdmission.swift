import APIServer
import ClusterControllers
import CorbelAPI
import ResourceClient

/// Keeps a cluster at the provider that has its machines, and reserves the names of these machines.
struct ProviderAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, EdgeHost.groupKind]
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty else { return request.object }
        if request.object.hasKind(EdgeCluster.groupKind) {
            try checkInfrastructure(request)
        } else if request.old == nil {
            try await checkName(request)
        }
        return request.object
    }

    /// Another endpoint would also get credentials that the user may not be allowed to read.
    private func checkInfrastructure(_ request: AdmissionRequest) throws {
        guard let old = request.old.flatMap({ EdgeCluster($0).infrastructure }) else { return }
        let new = EdgeCluster(request.object).infrastructure
        guard new?.provider != old.provider || new?.endpoint != old.endpoint else { return }
        let detail =
            "cannot be removed or get another provider or endpoint, which would leave its machines behind; create "
            + "another cluster"
        throw request.invalid([.forbidden("spec.infrastructure", detail)])
    }

    /// A site accepts every certificate of the hub for the name of one of its hosts.
    private func checkName(_ request: AdmissionRequest) async throws {
        let (namespace, name) = (request.object.namespace, request.object.name)
        let position = EdgeCluster.position(of: name)
        guard position.last?.isNumber == true else { return }
        let candidates = ObjectName.owners(ofMachine: position).dropLast().map { $0.cluster }.filter { !$0.isEmpty }
        let clusters = try await client.find(EdgeCluster.self, namespace: namespace, names: candidates)
        let owner = clusters.first { $0.provisionedHosts.map(EdgeCluster.position).contains(position) }
        guard let cluster = owner else { return }
        // Anyone can write the annotation, and the hub also creates the EdgeHosts of machines that register by token.
        if request.object.annotation(Annotation.instance) != nil, request.isFromHub || cluster.isMoving { return }
        let detail = "is reserved for a machine of the EdgeCluster \(cluster.name); choose another name"
        throw request.invalid([.invalid("metadata.name", .string(name), detail)])
    }
}
