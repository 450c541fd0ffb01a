import APIServer
import ClusterControllers
import CorbelAPI
import HubSync
import ResourceClient

/// Guards the state of a move, and rejects changes that the other hub would not get.
struct MoveAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind, EdgeHost.groupKind]
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        guard request.subresource.isEmpty, !request.isFromHub else { return request.object }
        if request.object.hasKind(EdgeCluster.groupKind) {
            try await check(EdgeCluster(request.object), over: request.old.map { EdgeCluster($0) }, request)
        } else if let old = request.old.map({ EdgeHost($0) }), let move = old.move, move.phase == .left,
            old.consumerCluster != nil, old.spec != request.object.spec
        {
            throw request.invalid([.forbidden("spec", "the host has moved to \(move.hub.url): change it there")])
        }
        return request.object
    }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        guard object.hasKind(EdgeCluster.groupKind), let move = EdgeCluster(object).move, move.phase != .left else {
            return
        }
        throw StatusError.conflict(EdgeCluster.definition.groupResource, object.name, move.refusal)
    }

    private func check(_ new: EdgeCluster, over old: EdgeCluster?, _ request: AdmissionRequest) async throws {
        if let old, let move = old.move {
            let detaches = new.annotation(Annotation.forceDetach) != old.annotation(Annotation.forceDetach)
            if new.spec != old.spec { throw request.invalid([.forbidden("spec", move.refusal)]) }
            if detaches || (move.phase == .left && new.move != move) {
                throw request.invalid([.forbidden("metadata.annotations", move.refusal)])
            }
        }
        if new.move != old?.move { try await authorizer.require(request.user, mayMoveIn: new.namespace) }
    }
}

/// Skips a plugin for the history that arrives with a cluster, which otherwise only the hub and the site create.
struct ArrivalExemption: AdmissionPlugin {
    let plugin: any AdmissionPlugin
    let client: any ResourceClient
    let authorizer: any Authorizer

    var kinds: Set<GroupKind>? { plugin.kinds }

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let object = request.object
        guard request.old == nil, !request.isFromHub, let name = object.spec["clusterName"]?.stringValue, !name.isEmpty,
            let move = try await client.find(EdgeCluster.self, namespace: object.namespace, name: name)?.move
        else { return try await plugin.admit(request) }
        guard move.phase == .arriving else { throw request.invalid([.forbidden("spec.clusterName", move.refusal)]) }
        try await authorizer.require(request.user, mayMoveIn: object.namespace)
        return object
    }

    func warnings(_ request: AdmissionRequest) -> [String] { plugin.warnings(request) }

    func admitDeletion(of object: Unstructured, by user: UserInfo) async throws {
        try await plugin.admitDeletion(of: object, by: user)
    }
}

extension MoveState {
    fileprivate var refusal: String {
        self.phase == .left
            ? "the cluster has moved to \(self.hub.url): use that hub"
            : "the cluster is moving to \(self.hub.url): finish `corbel cluster move`, or run it with --abort"
    }
}

extension Authorizer {
    /// Throws `forbidden` unless the user may write the status of all clusters of a project, as a move does.
    func require(_ user: UserInfo, mayMoveIn namespace: String) async throws {
        let attributes = RequestAttributes(
            user: user, verb: "update", resource: EdgeCluster.definition.groupResource, subresource: "status",
            namespace: namespace)
        guard await allows(attributes) else { throw attributes.forbiddenError }
    }
}
