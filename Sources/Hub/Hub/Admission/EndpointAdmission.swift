import APIServer
import CorbelAPI
import ResourceClient

/// Prevents a cluster from using the address of one of its workers for its API server: the host that leads the site
/// would take the address over.
///
/// A control-plane host serves the API at its own address in any case. Only the site can find out what else
/// has an address on its network: hosts of other clusters may be at other sites, where the same address
/// belongs to another machine.
struct EndpointAdmission: AdmissionPlugin {
    private static let field = ["network", "controlPlaneEndpoint", "host"]

    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]
    /// Acts as the server itself.
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let (object, named) = (request.object, request.object.spec[path: Self.field])
        guard request.subresource.isEmpty, named != request.old?.spec[path: Self.field],
            let address = named?.stringValue.flatMap({ IPAddress($0) }),
            request.user.name != HubServer.systemUser.name
        else { return object }
        let cluster = EdgeCluster(object)
        let workers = Set(cluster.pools.flatMap { $0.hosts + $0.spares }.filter { !cluster.isOfControlPlane($0) })
        let owner = try await client.list(EdgeHost.self, namespace: object.namespace).first { host in
            workers.contains(host.name) && host.address.flatMap { IPAddress($0) } == address
        }
        guard let owner else { return object }
        throw StatusError.invalid(
            object.groupKind, object.name,
            [
                .invalid(
                    "spec.\(Self.field.joined(separator: "."))", named ?? .null,
                    "must be a free address, but the host \(owner.name) has it")
            ])
    }
}
