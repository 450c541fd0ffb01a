import APIServer
import CorbelAPI
import Effects
import HostRegistration
import OCI
import Registry
import ResourceClient
import Snapshots

/// The hub's end of ``HubSnapshots``. Only the control-plane hosts of a cluster may call it, for that cluster.
///
/// Hosts have no permission to write EtcdSnapshots or to push to the registry: they must not change a snapshot that is
/// stored, and must not call a blob theirs that they have not sent.
struct SnapshotHandler: RequestHandler {
    private static let manager = "snapshots"
    /// What one cluster may upload in a day. Deleted archives stay until blobs are collected.
    private static let bytesPerDay = 8 * Double(EtcdSnapshot.sizeLimit)

    private let client: any ResourceClient
    private let registry: Registry
    private let hostBudget: HostWriteBudget
    private let uploads: RateLimiter

    init(client: any ResourceClient, registry: Registry, budget: HostWriteBudget, time: any TimeSource) {
        self.client = client
        self.registry = registry
        hostBudget = budget
        uploads = RateLimiter(Self.bytesPerDay, perSecond: Self.bytesPerDay / 86_400, userLimit: 100_000, time: time)
    }

    /// Whether the audit log leaves out a request: the parts of an upload before the last.
    static func isRoutine(_ request: APIRequest, code: Int) -> Bool {
        request.path.hasPrefix(HubSnapshots.pathPrefix) && request.method == "PATCH" && code == 202
    }

    func handle(_ request: APIRequest) async -> APIResponse {
        do {
            guard let offset = try await perform(request) else { return .document(.init(body: Array("{}".utf8))) }
            let json: JSONValue = ["offset": .integer(offset)]
            return .document(.init(status: 202, body: json.encoded))
        } catch {
            return .failure(error as? StatusError ?? StatusError(.internalError, "unexpected error: \(error)"))
        }
    }

    /// Returns the offset from which the hub needs the archive.
    private func perform(_ request: APIRequest) async throws -> Int64? {
        let cluster = try await cluster(of: request.user)
        let name = String(request.path.dropFirst(HubSnapshots.pathPrefix.count))
        guard name.hasPrefix(ObjectName.snapshot("", of: cluster.name)) else {
            throw StatusError(.forbidden, "\(name) is not a snapshot of the cluster \(cluster.name)")
        }
        let stored = try await client.find(EtcdSnapshot.self, namespace: cluster.namespace, name: name)
        switch request.method {
        case "PUT":
            guard var json = try? JSONValue(parsing: request.body), json.objectValue != nil else {
                throw StatusError(.badRequest, "the body must be an EtcdSnapshot in JSON")
            }
            try hostBudget.spend(on: json, by: request.user.name)
            json["metadata"] = EtcdSnapshot(namespace: cluster.namespace, name: name).json["metadata"]
            let reported = EtcdSnapshot(json: json)
            let snapshot = try await record(reported, over: stored, of: cluster)
            return reported.failure == nil ? try await receive([], at: 0, of: snapshot, cluster) : nil
        case "PATCH":
            guard let stored, let offset = request.parameter("offset").flatMap({ Int64($0) }) else {
                throw StatusError(.badRequest, "an upload needs an offset, and a snapshot that was reported")
            }
            return try await receive(request.body, at: offset, of: stored, cluster)
        case "DELETE":
            guard var stored, stored.isDeleting else { return nil }
            stored.finalizers.removeAll { $0 == EtcdSnapshot.finalizer }
            _ = try await client.update(stored, by: Self.manager)
            return nil
        default: throw StatusError(.methodNotAllowed, "the method must be PUT, PATCH or DELETE")
        }
    }

    private func cluster(of user: UserInfo) async throws -> EdgeCluster {
        guard let identity = HostIdentity(user),
            let host = try await client.find(EdgeHost.self, namespace: identity.namespace, name: identity.name),
            host.isAuthorized(as: user), let name = host.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: identity.namespace, name: name),
            cluster.isOfControlPlane(identity.name)
        else { throw StatusError(.forbidden, "only the control-plane hosts of a cluster report its snapshots") }
        if cluster.isMoving { throw StatusError(.serviceUnavailable, "the cluster is moving between hubs") }
        return cluster
    }

    private func record(
        _ reported: EtcdSnapshot, over stored: EtcdSnapshot?, of cluster: EdgeCluster
    ) async throws -> EtcdSnapshot {
        var wanted = try reported.accepted(over: stored, of: cluster)
        if wanted.images.isEmpty, let name = wanted.clusterRevision,
            ObjectName.cluster(ofRevision: name) == cluster.name,
            let revision = try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name)
        {
            wanted.recordImages(of: revision)
        }
        if stored == nil {
            let status = wanted.status
            wanted = try await client.create(wanted, by: Self.manager)
            wanted.status = status
        }
        return wanted == stored ? wanted : try await client.updateStatus(wanted, by: Self.manager)
    }

    /// Appends to the upload of a snapshot that is taken, and returns the next offset; `nil` once it is stored.
    private func receive(
        _ bytes: [UInt8], at offset: Int64, of snapshot: EtcdSnapshot, _ cluster: EdgeCluster
    ) async throws -> Int64? {
        guard snapshot.phase == .taken, let blob = snapshot.blob else { return nil }
        guard cluster.currentBackup.bucket == nil, !snapshot.isDeleting else {
            throw StatusError(
                .conflict, "\(snapshot.name) is being deleted, or belongs in the bucket of spec.backup.s3")
        }
        if let delay = uploads.tryAcquire(Double(bytes.count), of: "\(cluster.key)") {
            throw StatusError(.tooManyRequests, "the cluster has reached its daily limit of uploads", retryAfter: delay)
        }
        let size = try await registry.append(
            bytes, at: offset, toUpload: snapshot.uid, of: blob, in: .content(of: snapshot.namespace))
        guard size == blob.size else { return size }
        var stored = snapshot
        stored.phase = .stored
        stored.failure = nil
        _ = try await client.updateStatus(stored, by: Self.manager)
        return nil
    }
}

extension EtcdSnapshot {
    /// Returns the hub's object after a host has reported this one. An attacker who controls the host can report
    /// anything, including a bucket to which others would then send credentials.
    fileprivate func accepted(over stored: EtcdSnapshot?, of cluster: EdgeCluster) throws -> EtcdSnapshot {
        if let stored, stored.digest != nil, stored.digest != self.digest || stored.bytes != self.bytes {
            throw StatusError(.alreadyExists, "the hub has another snapshot named \(name): delete one of the two")
        }
        if let stored, stored.phase == .stored { return stored }
        guard self.digest == nil || (1...Self.sizeLimit).contains(self.bytes ?? 0) else {
            throw StatusError(.requestEntityTooLarge, "status.bytes: an archive has 1 to \(Self.sizeLimit) bytes")
        }
        guard self.bucket == nil || self.bucket == cluster.currentBackup.bucket else {
            throw StatusError(.conflict, "status.s3: is not the bucket in spec.backup.s3 of \(cluster.name)")
        }
        var accepted = stored ?? EtcdSnapshot(namespace: namespace, name: name)
        if stored == nil {
            accepted.clusterName = cluster.name
            accepted.trigger = self.trigger
            accepted.reason = self.reason
        }
        accepted.status = status
        accepted.images = stored?.images ?? []
        accepted.phase = self.blob == nil ? .pending : self.bucket == nil ? .taken : .stored
        // The failure of an upload stays visible during the next attempt.
        if accepted.phase == .taken, stored?.phase == .taken { accepted.failure = self.failure ?? stored?.failure }
        return accepted
    }
}
