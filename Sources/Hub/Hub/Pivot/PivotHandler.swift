import APIServer
import ControlLoop
import CorbelAPI
import HostRegistration
import HubSync
import ResourceClient

/// The hub's pivot endpoint, which is open only to the cluster's control-plane hosts.
///
///     GET  /pivot/v1alpha1/<namespace>/<cluster>   {"cluster": EdgeCluster, "bundle": {…}}
///     POST                                         {"epoch", "importedDigest"} or {"epoch", "released": true}
///
/// Hosts pull, because the hub cannot dial them. GET serves the bundle that `PivotReconciler` has sealed. POST records
/// a host's report in `status.pivot`, and `PivotReconciler` takes the next step.
struct PivotHandler: RequestHandler {
    static let pathPrefix = "/pivot/v1alpha1/"

    let client: any ResourceClient
    /// Limits a host's writes, since the host could keep its pivot open indefinitely.
    let budget: HostWriteBudget

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            let cluster = try await cluster(of: request)
            switch request.method {
            case "GET": return try await bundle(of: cluster)
            case "POST": return try await recordReport(request, from: cluster)
            default: throw StatusError(.methodNotAllowed, "a pivot accepts only GET and POST")
            }
        } catch let error as StatusError {
            return .failure(error)
        } catch {
            return .failure(StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    /// Returns the cluster in the path, if the client is one of its approved control-plane hosts.
    private func cluster(of request: APIRequest) async throws -> EdgeCluster {
        let parts = request.path.dropFirst(Self.pathPrefix.count).split(separator: "/").map(String.init)
        guard parts.count == 2, let host = HostIdentity(request.user), host.namespace == parts[0] else {
            throw StatusError(.forbidden, "only the control-plane hosts of a cluster have access to its pivot")
        }
        guard let edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name),
            edgeHost.isAuthorized(as: request.user)
        else { throw StatusError(.forbidden, "the EdgeHost \(host.namespace)/\(host.name) is not approved") }
        let cluster = try await client.find(EdgeCluster.self, namespace: parts[0], name: parts[1])
        guard let cluster, edgeHost.consumerCluster == cluster.name, !cluster.isFenced(host.name),
            cluster.controlPlanePool?.hosts.contains(host.name) == true
                || cluster.controlPlaneMembers.contains(host.name)
        else { throw StatusError(.forbidden, "\(host.name) is not a control-plane host of \(parts[1])") }
        return cluster
    }

    private func bundle(of cluster: EdgeCluster) async throws -> APIResponse {
        guard let status = PivotStatus(of: cluster) else {
            throw StatusError(.notFound, "the pivot of \(cluster.name) has not started")
        }
        let bundle = PivotBundle(of: cluster, in: try await snapshot(of: cluster))
        let body: JSONValue = ["cluster": cluster.json, "bundle": bundle.json(status)]
        return .document(.init(body: body.encoded))
    }

    /// Returns the objects that the bundle is built from. Other clusters' objects are not read: they may include
    /// gigabytes of revisions.
    private func snapshot(of cluster: EdgeCluster) async throws -> Snapshot {
        var snapshot = Snapshot([Unstructured(cluster)])
        let options = ListOptions(namespace: cluster.namespace, ofCluster: cluster.name)
        for kind in PivotBundle.movedKinds + [ClusterRevision.groupKind] {
            for object in try await client.list(kind, options).items { snapshot.insert(object) }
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

    private func recordReport(_ request: APIRequest, from cluster: EdgeCluster) async throws -> APIResponse {
        let report: JSONValue
        do {
            report = try JSONValue(parsing: request.body)
        } catch {
            throw StatusError(.badRequest, "the body is not a JSON document: \(error)")
        }
        guard var status = PivotStatus(of: cluster), let epoch = report["epoch"]?.intValue else {
            throw StatusError(.badRequest, "epoch: is required, and the pivot must have started")
        }
        if report["released"]?.boolValue == true {
            try status.recordRelease(epoch: epoch)
        } else if let digest = report["importedDigest"]?.stringValue {
            try status.recordImport(digest: digest, epoch: epoch)
        } else {
            throw StatusError(.badRequest, "importedDigest or released: one of the two is required")
        }
        var updated = cluster
        updated.pivot = status
        try budget.spend(on: updated.json, by: request.user.name)
        _ = try await client.updateStatus(updated, by: "pivot")
        return .document(.init(body: JSONValue.object(["pivot": status.json]).encoded))
    }
}
