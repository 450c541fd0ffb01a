import APIServer
import ClusterControllers
import CorbelAPI
import ResourceClient

/// Enforces `EditRules` for the Cluster API objects that the hub stores until the pivot.
struct EditAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = Set(EditRules.kinds.map(\.groupKind))
    let client: any ResourceClient

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let (object, old) = (request.object, request.old)
        guard !request.isFromHub, request.subresource != "status",
            let name = old?.label(WellKnown.clusterName) ?? object.label(WellKnown.clusterName),
            let cluster = try await client.find(EdgeCluster.self, namespace: object.namespace, name: name),
            let problem = EditRules(of: cluster).problem(of: object, over: old)
        else { return object }
        throw request.invalid([problem])
    }
}
