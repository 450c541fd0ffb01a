import APIServer
import ControlLoop
import CorbelAPI
import HostRegistration
import ClusterControllers
import ResourceClient

/// The hub's endpoint for a pivot, which only serves the control-plane hosts of the cluster.
///
///     GET  /pivot/v1alpha1/<namespace>/<cluster>   {"cluster": EdgeCluster, "bundle": {…}}
///     POST                                         {"epoch", "importedDigest"} or {"epoch", "released": true}
///
/// The hosts pull, because the hub cannot reach them. The endpoint serves what `PivotReconciler` has sealed. It
/// writes the reports of the hosts into the status of the EdgeCluster, and the reconciler decides what follows.
struct PivotHandler: RequestHandler {
    static let pathPrefix = "/pivot/v1alpha1/"

    /// Acts as the server itself.
    let client: any ResourceClient
    /// Limits the writes of a host, which may keep its pivot open for as long as it wants.
    let budget: HostWriteBudget

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let cluster = try await cluster(of: request)
            switch request.method {
            case "GET": return try await bundle(of: cluster)
            case "POST": return try await take(request, from: cluster)
            default: throw StatusError(.methodNotAllowed, "a pivot accepts only GET and POST")
            }
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    /// Returns the cluster in the path, if the requesting host serves its control plane, is approved and not revoked,
    /// and has a certificate of its own.
    private func cluster(of request: APIRequest) async throws -> EdgeCluster {
        let parts = request.path.dropFirst(Self.pathPrefix.count).split(separator: "/").map(String.init)
        guard parts.count == 2, let host = HostIdentity(request.user), host.namespace == parts[0] else {
            throw StatusError(.forbidden, "only the control-plane hosts of a cluster have access to its pivot")
        }
        guard let edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name),
            edgeHost.isAuthorized(as: request.user)
        else { throw StatusError(.forbidden, "the EdgeHost \(host.namespace)/\(host.name) is not approved") }
        let cluster = try await client.find(EdgeCluster.self, namespace: parts[0], name: parts[1])
        guard let cluster, edgeHost.consumerCluster == cluster.name,
            cluster.controlPlanePool?.hosts.contains(host.name) == true
                || cluster.controlPlaneMembers.contains(host.name)
        else { throw StatusError(.forbidden, "the host \(host.name) does not serve the control plane of \(parts[1])") }
        return cluster
    }

    private func bundle(of cluster: EdgeCluster) async throws -> APIResponse {
        guard let status = PivotStatus(of: cluster) else {
            throw StatusError(.notFound, "the pivot of \(cluster.name) has not begun")
        }
        let bundle = PivotBundle(of: cluster, in: try await snapshot(of: cluster))
        let answer: JSONValue = ["cluster": cluster.json, "bundle": bundle.json(status)]
        return .document(.init(body: answer.encoded))
    }

    /// Returns what the bundle of a cluster is made from, and nothing of the other clusters in the project, which may
    /// have gigabytes of revisions.
    private func snapshot(of cluster: EdgeCluster) async throws -> Snapshot {
        var snapshot = Snapshot([Unstructured(cluster)])
        let own = ListOptions(namespace: cluster.namespace, ofCluster: cluster.name)
        for kind in PivotBundle.movedKinds + [ClusterRevision.groupKind] {
            for object in try await client.list(kind, own).items { snapshot.insert(object) }
        }
        // These belong to the bundle whatever their labels.
        let named =
            [Cluster.key(namespace: cluster.namespace, name: cluster.name)]
            + cluster.copiedSecretNames.map { Secret.key(namespace: cluster.namespace, name: $0) }
        for key in named {
            if let object = try await client.find(key) { snapshot.insert(object) }
        }
        return snapshot
    }

    private func take(_ request: APIRequest, from cluster: EdgeCluster) async throws -> APIResponse {
        let report: JSONValue
        do {
            report = try JSONValue(parsing: request.body)
        } catch {
            throw StatusError(.badRequest, "the body is not a JSON document: \(error)")
        }
        guard var status = PivotStatus(of: cluster), let epoch = report["epoch"]?.intValue else {
            throw StatusError(.badRequest, "epoch: is required, and the pivot must have begun")
        }
        if report["released"]?.boolValue == true {
            try status.takeRelease(epoch: epoch)
        } else if let digest = report["importedDigest"]?.stringValue {
            try status.take(importedDigest: digest, epoch: epoch)
        } else {
            throw StatusError(.badRequest, "importedDigest or released: one of the two is required")
        }
        var updated = cluster
        updated.json["status", "pivot"] = status.json
        try budget.spend(on: updated.json, by: request.user.name)
        _ = try await client.updateStatus(updated, by: "pivot")
        return .document(.init(body: JSONValue.object(["pivot": status.json]).encoded))
    }
}
